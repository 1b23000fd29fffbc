#!/usr/bin/env bash
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# tests/gates.sh lint     reuse, ruff, mypy, shellcheck, import-linter, ansible-lint (profile production)
# tests/gates.sh docs     the module and role docsite, antsibull-changelog, antsibull-docs, galaxy-importer
# tests/gates.sh sanity   ansible-test sanity, on every available Python
# tests/gates.sh units    ansible-test units; with --subset ci, only the tests of modules and module_utils
# tests/gates.sh cores    version-dependent sanity and unit tests, and playbooks against the emulator, for the oldest and the newest supported
#                         ansible-core; with --subset all, for each one; with --subset ci, only the snapshots, for the newest or Debian's
#
# ansible-test and ansible-lint require the path ansible_collections/NAMESPACE/NAME, so they run on a copy of the shipped files
# (plus the unit tests for ansible-test), next to amazon.aws. Each gate has its own HOME, which caches ansible-test's virtualenvs.
set -eu
cd "$(dirname "$0")/.."
. lab/bootstrap.sh

# Starts at the minimum version in meta/runtime.yml.
CORES="2.18 2.19 2.20 2.21 2.22"
# The version that Debian 13 packages. It runs on the Python of both Debian releases.
DEBIAN_CORE=2.19
# Tests that depend on ansible-core. Other sanity tests only read our files, and the agents do not use it, so those run once.
UNITS_OF_CORE=tests/unit/plugins/
SANITY_OF_CORE=(--test ansible-doc --test compile --test import --test runtime-metadata --test validate-modules)
# Create, reapply and remove a cluster of each topology, render the nodes' files, and refuse a profile that would prompt.
# The oldest ansible-core uses the `ansible` release with amazon.aws 11.3.0.
USES_AMAZON=(tests/emulator/ansible/test_{lifecycle,services,control_node_settings}.py
  tests/emulator/ansible/test_preflight.py::test_a_profile_that_wants_more_is_named)
OLDEST_BUNDLE=14.0.0
UNITS_OF_TARGET=(tests/unit/plugins/modules/ tests/unit/plugins/module_utils/)
SANITY_TESTS=(tests/unit tests/sanity tests/config.yml)
UNIT_TESTS=("${SANITY_TESTS[@]}" tests/__init__.py tests/conftest.py tests/support lab/__init__.py lab/benchmark/{__init__,growth/__init__,growth/large_plan}.py tools)

# make_tree [PATH...]: copy the shipped files and each PATH into a temporary collection tree.
make_tree() {
  tree=$(mktemp -d)
  trap 'rm -rf "$tree"' EXIT
  collection=$tree/ansible_collections/evernat/aws
  copy_collection "$tree" "$@"
  export HOME=$EVERNAT_CACHE/gates-home-$gate ANSIBLE_COLLECTIONS_PATH=$tree
  mkdir -p "$HOME"
  exec 8>"$HOME/lock"
  flock 8 # concurrent runs would race to create the same ansible-test virtualenv
  cd "$collection"
  # Galaxy and its linter require a repository URL. The publisher of a release sets it; use a placeholder until then.
  grep -q '^repository:' galaxy.yml || echo 'repository: https://example.com/evernat.aws' >>galaxy.yml
}

# ansible-test downloads get-pip.py from its own server unless one is cached. Cache a script that installs Python's bundled pip.
put_get_pip() {
  local requirements versions version
  requirements=$("$VENV/bin/python" -c 'import ansible_test; print(list(ansible_test.__path__)[0])')/_internal/python_requirements.py
  mkdir -p "$HOME/.ansible/test/cache"
  versions=$(grep -oP "pip='\K[0-9.]+" "$requirements" | sort -u)
  [ -n "$versions" ] || die "no pip version found in $requirements: ansible-test has changed. Update put_get_pip in tests/gates.sh."
  for version in $versions; do
    printf 'import ensurepip\n\nensurepip.bootstrap()\n' >"$HOME/.ansible/test/cache/get_pip_${version//./_}.py"
  done
}

# Add other installed Python versions to PATH. Exclude pyenv's shims, which exit with 127 for a version that is not selected.
find_pythons() {
  local own=$1 version found path=$VENV/bin
  for version in 3.11 3.12 3.13 3.14 3.15; do
    for found in "$own"/.pyenv/versions/"$version".*/bin /opt/python/"$version"*/bin; do
      if [ -x "$found/python$version" ]; then path=$path:$found; break; fi
    done
  done
  export PATH=$path:/usr/local/bin:/usr/bin:/bin
}

this_python() { "$VENV/bin/python" -c 'import sys; print("%d.%d" % sys.version_info[:2])'; }

oldest_python() {
  if python3.11 -c 'import ensurepip' 2>/dev/null; then echo 3.11; else this_python; fi
}

check_licenses() { "$VENV/bin/reuse" lint --lines && echo "every file has a copyright notice and a license"; }

# Run Galaxy's upload checks. The importer always exits with 0, so treat any warning as an error. The lint gate runs ansible-lint.
import_to_galaxy() {
  "$VENV/bin/ansible-galaxy" collection build --output-path "$tree" . >"$tree/build.log"
  cat >"$tree/importer.cfg" <<'EOF'
[galaxy-importer]
check_changelog = True
check_required_tags = True
run_ansible_doc = True
run_ansible_lint = False
run_ansible_test = False
EOF
  # The importer overrides the collections path, so provide amazon.aws through PYTHONPATH.
  (cd "$tree" && GALAXY_IMPORTER_CONFIG=$tree/importer.cfg PYTHONPATH=$VENV/collections \
    "$VENV/bin/python" -m galaxy_importer.main evernat-aws-*.tar.gz) >"$tree/importer.log" 2>&1 || true
  if grep -q '^Importer processing completed successfully' "$tree/importer.log" && ! grep -qE '^(WARNING|ERROR|CRITICAL)' "$tree/importer.log"; then
    echo "accepted without warnings"
  else
    cat "$tree/importer.log"
    return 1
  fi
}

# check NAME COMMAND...: run a check. On failure, the gate continues and reports NAME at the end.
check() {
  printf '%s: ' "$1"
  "${@:2}" || failed+=("$1")
}

# check_types CHECKOUT: run mypy on all Python source outside tests/. Each part gets the import paths that it has at run time.
check_types() {
  local checkout=$1 others
  mapfile -t others < <(git -C "$checkout" ls-files '*.py' ':!tests' ':!plugins' ':!agent' ':!terraform/host' ':!terraform/check_plan.py' ':!terraform/plan_check')
  check mypy-plugins run_mypy plugins "$tree" "$tree" --package ansible_collections.evernat.aws.plugins
  check mypy-agent run_mypy agent "$checkout" agent:plugins/module_utils agent
  check mypy-terraform run_mypy terraform "$checkout" "terraform/host:agent:plugins/module_utils:plugins:$tree" terraform/host
  check mypy-plan-check run_mypy plan-check "$checkout" terraform:plugins/module_utils terraform/check_plan.py terraform/plan_check
  check mypy-others run_mypy others "$checkout" "$tree" "${others[@]}"
}

# run_mypy CACHE DIRECTORY MYPYPATH ARGUMENT... The cache is dropped when files come or go: mypy would miss a new module of a cached package.
run_mypy() {
  local cache=$VENV/mypy/$1 files
  files=$(cd "$EVERNAT_ROOT" && find agent lab plugins release roles terraform tools -name '*.py' -not -path 'lab/out/*' | sort)
  [ "$files" = "$(cat "$cache/files" 2>/dev/null)" ] || { rm -rf "$cache" && mkdir -p "$cache" && echo "$files" >"$cache/files"; }
  (cd "$2" && MYPYPATH=$3 "$VENV/bin/mypy" --config-file "$EVERNAT_ROOT/mypy.ini" --cache-dir "$cache" "${@:4}")
}

gate_lint() {
  need_packages shellcheck
  local scripts
  check reuse check_licenses
  check ruff "$VENV/bin/ruff" check --no-cache --output-format concise .
  scripts=$(git ls-files ':!*.j2' | while IFS= read -r file; do
    if [ -f "$file" ] && head -n 1 "$file" | grep -Eq '^#!.*(bash|/sh)( |$)'; then echo "$file"; fi
  done)
  # shellcheck disable=SC2086 # one name per line, without spaces
  check shellcheck shellcheck -x $scripts
  local checkout=$PWD # has the lab, which is not shipped
  make_tree
  check_types "$checkout"
  check import-linter env "PYTHONPATH=agent:$tree:$checkout" "$VENV/bin/lint-imports" --no-cache
  check ansible-lint "$VENV/bin/ansible-lint" --offline --strict --nocolor
}

gate_docs() {
  make_tree
  check antsibull-changelog "$VENV/bin/antsibull-changelog" lint
  check antsibull-docs "$VENV/bin/antsibull-docs" lint-collection-docs --plugin-docs --validate-collection-refs=all .
  check galaxy-importer import_to_galaxy
}

ansible_test_sanity() { put_get_pip && "$VENV/bin/ansible-test" sanity --color no "$@"; }

python_for_debian_core() { python_for "$DEBIAN_CORE" || die "ansible-core $DEBIAN_CORE needs one of these Python versions: $(pythons_of "$DEBIAN_CORE")."; }

# pylint gets Debian's ansible-core, because 2.22 installs an unreleased version of one of its dependencies from GitHub.
gate_sanity() {
  local python
  find_pythons "$HOME"
  make_tree "${SANITY_TESTS[@]}"
  check sanity ansible_test_sanity --skip-test pylint
  python=$(python_for_debian_core)
  ANSIBLE_CORE=$DEBIAN_CORE PYTHON=$python bootstrap tests
  check pylint ansible_test_sanity --test pylint
}

# ansible_test_units PYTHON PATH...: run the unit tests, and fail unless each phase of the paths has run tests.
# ansible-test itself exits with 0 if pytest collects nothing, which is also the result when its workers crash during collection.
ansible_test_units() {
  local python=$1
  shift
  ansible-test units --color no --venv --python "$python" "$@" && "$VENV/bin/python" "$EVERNAT_ROOT/tests/support/unit_phases.py" "$python" "$@"
}

# Modules and module_utils run on the instances too, so they get the oldest Python. With --subset ci, they are all that runs: the suite
# `unit` has the same tests, without ansible-test's import hook.
gate_units() {
  local oldest
  find_pythons "$HOME"
  make_tree "${UNIT_TESTS[@]}"
  put_get_pip
  oldest=$(oldest_python)
  check "modules and module_utils" ansible_test_units "$oldest" "${UNITS_OF_TARGET[@]}"
  [ "$subset" = ci ] || check controller ansible_test_units "$(this_python)" "${UNITS_OF_TARGET[@]/#/--exclude=}"
}

# Print the Python versions that an ansible-core series supports, newest first.
pythons_of() {
  case $1 in
    2.18 | 2.19) echo 3.13 3.12 3.11 ;;
    2.20 | 2.21) echo 3.14 3.13 3.12 ;;
    *) echo 3.15 3.14 3.13 ;;
  esac
}

own_core() { "$VENV/bin/python" -c 'import ansible.release; print(ansible.release.__version__.rpartition(".")[0])'; }

# Print the path of the newest installed Python that an ansible-core series supports, or fail.
python_for() {
  local version
  for version in $(pythons_of "$1"); do
    if "python$version" -c 'import ensurepip' 2>/dev/null; then command -v "python$version"; return; fi
  done
  return 1
}

snapshots_with_debian_core() {
  local python
  python=$(find_pythons "$HOME" && python_for_debian_core)
  ANSIBLE_CORE=$DEBIAN_CORE PYTHON=$python tests/run snapshots
}

# Debian 12's Python is too old for the newest ansible-core.
snapshots_with_newest_core() {
  local newest=${CORES##* } version python
  version=$(pythons_of "$newest" | awk '{ print $NF }')
  if ! python=$(find_pythons "$HOME" && python_for "$newest"); then
    command -v micromamba >/dev/null || die "ansible-core $newest needs Python $version or later. Install it, or micromamba."
    python=$EVERNAT_CACHE/python-$version/bin/python
    make_once "$EVERNAT_CACHE/python-$version" "Python $version" micromamba create -y -q -p "$EVERNAT_CACHE/python-$version" -c conda-forge "python=$version"
  fi
  ANSIBLE_CORE=$newest PYTHON=$python tests/run snapshots
}

# The snapshots' helpers use ansible-core's internals, so they also run with a version that the suite `snapshots` does not use.
snapshots_with_other_core() { if [ "$(own_core)" = "${CORES##* }" ]; then snapshots_with_debian_core; else snapshots_with_newest_core; fi; }

# Each version has its own virtualenv. The oldest also uses the oldest amazon.aws that galaxy.yml allows.
gate_cores() {
  local line python own missing=()
  [ "$subset" != ci ] || { snapshots_with_other_core; return; }
  own=$(own_core)
  find_pythons "$HOME"
  make_tree "${UNIT_TESTS[@]}"
  for line in $CORES; do
    [ "$line" != "$own" ] || continue
    [ "$subset" = all ] || [ "$line" = "${CORES%% *}" ] || [ "$line" = "${CORES##* }" ] || continue
    python=$(python_for "$line") || { missing+=("$line"); continue; }
    printf '\nansible-core %s on %s\n' "$line" "$("$python" -V)"
    (
      [ "$line" != "${CORES%% *}" ] || ANSIBLE_BUNDLE=$OLDEST_BUNDLE
      ANSIBLE_CORE=$line PYTHON=$python bootstrap tests
      ln -sfn "$VENV/collections/ansible_collections/amazon" "$tree/ansible_collections/amazon"
      ansible_test_sanity "${SANITY_OF_CORE[@]}" &&
        ansible_test_units "$(this_python)" "$UNITS_OF_CORE" &&
        cd "$EVERNAT_ROOT" && "$VENV/bin/python" -m pytest -q -p no:cacheprovider "${USES_AMAZON[@]}"
    ) || return
  done
  [ ${#missing[@]} -eq 0 ] || die "skipped ansible-core ${missing[*]}, because no installed Python supports it. Install python$(pythons_of "${missing[-1]}" | cut -d ' ' -f 1)."
}

case "$*" in
  lint | docs) bootstrap tools ;;
  sanity | units | "units --subset ci" | cores | "cores --subset all" | "cores --subset ci") bootstrap tests ;;
  *) die "usage: tests/gates.sh lint | docs | sanity | units [--subset ci] | cores [--subset all | --subset ci]" ;;
esac
gate=$1 subset=${3:-} failed=()
"gate_$gate"
[ ${#failed[@]} -eq 0 ] || die "$gate failed: ${failed[*]}"
