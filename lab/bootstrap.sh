# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
#
# Dependency setup, sourced by the scripts in lab/ and tests/.
#   bootstrap KIND        create a cached virtualenv in $VENV, with amazon.aws in $VENV/collections. REQUIREMENTS lists the kinds
#                         ANSIBLE_BUNDLE, ANSIBLE_CORE: select a release other than the latest, in a separate virtualenv
#                         PYTHON: select another interpreter than that of .python-version
#   copy_collection TREE [PATH...]  copy the shipped files and each PATH into TREE as a collection, next to amazon.aws (after bootstrap)
#   need_packages NAME... install missing Debian packages (as root), or report those that cannot be installed

EVERNAT_ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
if [ "$(id -u)" -eq 0 ]; then
  EVERNAT_CACHE=${EVERNAT_CACHE:-/var/cache/evernat-lab}
else
  EVERNAT_CACHE=${EVERNAT_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/evernat-lab}
fi
export EVERNAT_ROOT EVERNAT_CACHE

# PyPI has no package for amazon.aws alone, so it is extracted from the package `ansible`, which bundles it.
ANSIBLE_BUNDLE=${ANSIBLE_BUNDLE:-15.1.0} # has amazon.aws 12.1.0
ANSIBLE_CORE=${ANSIBLE_CORE:-} # an ansible-core series, such as 2.18; the newest that Python can run by default
declare -gA REQUIREMENTS=([lab]=lab/requirements.txt [tests]=tests/requirements.txt [tools]=tests/requirements-tools.txt)

say() { printf '%s\n' "$*" >&2; }
die() { say "evernat: $*"; exit 1; }

need_packages() {
  local missing=() name
  for name in "$@"; do
    dpkg-query -W -f '${Status}' "$name" 2>/dev/null | grep -q '^install ok installed$' || missing+=("$name")
  done
  [ ${#missing[@]} -eq 0 ] && return 0
  [ "$(id -u)" -eq 0 ] || die "these Debian packages are missing: ${missing[*]}. Install them, or run this command as root."
  say "installing Debian packages: ${missing[*]}"
  # Take a lock, because apt does not wait for another apt process that updates its lists.
  { flock 9 && apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}"; } \
    9>"$EVERNAT_CACHE/apt.lock" >"$EVERNAT_CACHE/apt.log" 2>&1 || die "apt-get could not install: ${missing[*]} (see $EVERNAT_CACHE/apt.log)"
}

is_supported() { "$1" -S -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; }

# Print the Python of .python-version if it is installed, and otherwise Debian's. With pyenv, python3 would fail without that version.
default_python() {
  local python
  for python in "python$(<"$EVERNAT_ROOT/.python-version")" /usr/bin/python3; do
    if is_supported "$python"; then echo "$python" && return; fi
  done
  echo python3
}

# make_once FOLDER WHAT COMMAND...: run the command that fills this cache directory, unless an earlier run has completed it.
make_once() {
  local folder=$1 what=$2
  [ ! -e "$folder/complete" ] || return 0
  (
    flock --nonblock 9 || { say "waiting for another run, which is creating $what" && flock 9; }
    [ -e "$folder/complete" ] && exit 0
    say "creating $what (half a minute, once)"
    rm -rf "$folder" && "${@:3}" >"$folder.log" 2>&1 && touch "$folder/complete"
  ) 9>"$folder.lock" || die "$what could not be created: $(tail -n 3 "$folder.log") (see $folder.log)"
}

bootstrap() {
  local kind=$1 python=${PYTHON:-} list=$EVERNAT_ROOT/${REQUIREMENTS[$1]} key
  [ -n "$python" ] || python=$(default_python)
  command -v "$python" >/dev/null || die "no python3 found. Python 3.11 or later is needed."
  is_supported "$python" || die "$("$python" -V) found, Python 3.11 or later is needed."
  mkdir -p "$EVERNAT_CACHE" || die "cannot create the cache directory $EVERNAT_CACHE. Set EVERNAT_CACHE to a writable directory."
  # With base_prefix, a command that runs inside the virtualenv gets the same key, and creates no second virtualenv.
  key=$({ "$python" -S -c 'import sys; print(sys.version, sys.base_prefix)'; echo "$ANSIBLE_BUNDLE $ANSIBLE_CORE"
          cat "$EVERNAT_ROOT"/lab/requirements.txt "$list" "$EVERNAT_ROOT"/lab/{bundle,zipcache}.py; } | sha256sum | cut -c1-12)
  VENV=$EVERNAT_CACHE/venv-$kind-$key
  export VENV
  [ -e "$VENV/complete" ] || "$python" -c 'import venv, ensurepip' 2>/dev/null || need_packages python3-venv
  make_once "$VENV" "the virtualenv $VENV" make_virtualenv "$python" "$list"
  export PATH="$VENV/bin:$PATH" PYTHONPATH="$EVERNAT_ROOT${PYTHONPATH:+:$PYTHONPATH}"
}

# Skip pip's bytecode compilation, which takes longer than all other steps. Python compiles the few modules that are used.
make_virtualenv() {
  local python=$1 list=$2 amazon
  amazon=$EVERNAT_CACHE/amazon-aws-of-$ANSIBLE_BUNDLE-$(sha256sum <"$EVERNAT_ROOT/lab/bundle.py" | cut -c1-12)
  "$python" -m venv "$VENV" &&
    "$VENV/bin/pip" install -q --disable-pip-version-check --no-compile -r "$list" ${ANSIBLE_CORE:+"ansible-core==$ANSIBLE_CORE.*"} &&
    make_once "$amazon" "the collection amazon.aws" bundle_amazon_aws "$amazon" &&
    cp -a "$amazon/bundle" "$amazon/collections" "$VENV/" &&
    install_zipcache
}

# bundle_amazon_aws FOLDER: store amazon.aws as a tarball, which the lab installs as a user would, and unpacked, for linters and unit tests.
bundle_amazon_aws() {
  local work=$1/bundle collections=$1/collections
  mkdir -p "$work" "$collections" &&
    "$VENV/bin/pip" download -q --disable-pip-version-check --no-deps --only-binary :all: --python-version 3.13 \
      -d "$work" "ansible==$ANSIBLE_BUNDLE" &&
    "$VENV/bin/python" -P "$EVERNAT_ROOT/lab/bundle.py" "$work"/ansible-*.whl "$collections" &&
    rm -f "$work"/ansible-*.whl &&
    "$VENV/bin/ansible-galaxy" collection build --output-path "$work" "$collections/ansible_collections/amazon/aws"
}

# ansible-test, ansible-lint and antsibull-docs require the path TREE/ansible_collections/NAMESPACE/NAME.
copy_collection() {
  local tree=$1 collection=$1/ansible_collections/evernat/aws
  shift
  mkdir -p "$collection"
  { git ls-files -z ':!.ci' ':!.github' ':!lab' ':!release' ':!tests' ':!tools'; [ $# -eq 0 ] || git ls-files -z "$@"; } | while IFS= read -r -d '' file; do
    if [ -e "$file" ]; then printf '%s\0' "$file"; fi
  done | tar -c --null -T - | tar -x -C "$collection"
  ln -s "$VENV/collections/ansible_collections/amazon" "$tree/ansible_collections/amazon"
}

# Install lab/zipcache.py, so that Ansible's modules are compiled once instead of for each task.
install_zipcache() {
  local site
  site=$("$VENV/bin/python" -c 'import sysconfig; print(sysconfig.get_path("purelib"))') &&
    cp "$EVERNAT_ROOT/lab/zipcache.py" "$site/" && echo 'import zipcache' >"$site/zipcache.pth"
}

# The packages that the lab needs on this machine. Everything else is in the hosts' images.
need_lab_packages() {
  need_packages mmdebstrap debian-archive-keyring iproute2 nftables util-linux procps openssh-client
}

# The additional packages for the QEMU VMs.
need_pc_packages() { need_packages qemu-system-x86 e2fsprogs kmod socat; }
