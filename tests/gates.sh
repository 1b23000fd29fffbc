#!/usr/bin/env bash
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# tests/gates.sh lint     reuse, ruff, mypy, shellcheck, import-linter, ansible-lint (profile production)
# tests/gates.sh docs     the website of modules and roles, antsibull-changelog, antsibull-docs, galaxy-importer
# tests/gates.sh sanity   ansible-test sanity, on every Python that is found
# tests/gates.sh units    ansible-test units, on the oldest Python that is found: `tests/run python` has this one
# tests/gates.sh cores    with each other ansible-core that is supported: what may differ of both, and the playbooks against an emulated AWS
#
# ansible-test and ansible-lint want the path ansible_collections/NAMESPACE/NAME: they work on a copy of what is shipped
# (ansible-test with its unit tests), with amazon.aws beside it, and with a HOME of their own for each gate, which keeps ansible-test's virtualenvs.
set -eu
cd "$(dirname "$0")/.."
. lab/bootstrap.sh

# From the lowest that meta/runtime.yml allows.
CORES="2.18 2.19 2.20 2.21 2.22"
# What asks ansible-core itself. Other sanity tests read our files alone, and the agents never meet it: once is enough.
UNITS_OF_CORE=tests/unit/plugins/
ASKS_CORE=(--test ansible-doc --test compile --test import --test runtime-metadata --test validate-modules)
# A pair made, applied again and removed, of each kind; for the oldest ansible-core with the release of `ansible` that has amazon.aws 11.3.0.
USES_AMAZON=(tests/roles/test_lifecycle.py tests/roles/test_services.py)
OLDEST_BUNDLE=14.0.0
OF_ANSIBLE_TEST=(tests/unit tests/sanity tests/config.yml)

# make_tree [PATH...]: with these paths beside what is shipped.
make_tree() {
  tree=$(mktemp -d)
  trap 'rm -rf "$tree"' EXIT
  collection=$tree/ansible_collections/evernat/aws
  copy_collection "$tree" "$@"
  export HOME=$EVERNAT_CACHE/gates-home-$gate ANSIBLE_COLLECTIONS_PATH=$tree
  mkdir -p "$HOME"
  exec 8>"$HOME/lock"
  flock 8 # two runs at once would make the same virtualenv of ansible-test's at once
  cd "$collection"
  # Galaxy and its linter want the address at which a release is published. Who publishes one puts it in; until then there is none.
  grep -q '^repository:' galaxy.yml || echo 'repository: https://example.com/evernat.aws' >>galaxy.yml
}

# ansible-test fetches get-pip.py from a server of its own. In its cache it takes any: the pip that Python brings along will do.
put_get_pip() {
  local requirements versions version
  requirements=$("$VENV/bin/python" -c 'import ansible_test; print(list(ansible_test.__path__)[0])')/_internal/python_requirements.py
  mkdir -p "$HOME/.ansible/test/cache"
  versions=$(grep -oP "pip='\K[0-9.]+" "$requirements" | sort -u)
  [ -n "$versions" ] || die "no pip version found in $requirements: ansible-test has changed, look into put_get_pip of tests/gates.sh."
  for version in $versions; do
    printf 'import ensurepip\n\nensurepip.bootstrap()\n' >"$HOME/.ansible/test/cache/get_pip_${version//./_}.py"
  done
}

# Other Pythons, installed side by side. pyenv's shims must not be found: they exit with 127 for a version that is not chosen.
find_pythons() {
  local own=$1 version found path=$VENV/bin
  for version in 3.9 3.10 3.11 3.12 3.13 3.14; do
    for found in "$own"/.pyenv/versions/"$version".*/bin /opt/python/"$version"*/bin; do
      if [ -x "$found/python$version" ]; then path=$path:$found; break; fi
    done
  done
  export PATH=$path:/usr/local/bin:/usr/bin:/bin
}

this_python() { "$VENV/bin/python" -c 'import sys; print("%d.%d" % sys.version_info[:2])'; }

oldest_python() {
  local version
  for version in 3.9 3.10 3.11; do
    if command -v "python$version" >/dev/null && "python$version" -c 'import ensurepip' 2>/dev/null; then echo "$version"; return; fi
  done
  this_python
}

say_licences() { "$VENV/bin/reuse" lint --lines && echo "every file says whose it is and under which licence"; }

# What Galaxy does with an upload. It ends with 0 whatever it finds, so a warning is an error here. The gate lint runs ansible-lint.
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
  # It sets its own path of collections: amazon.aws is found as a part of Python's.
  (cd "$tree" && GALAXY_IMPORTER_CONFIG=$tree/importer.cfg PYTHONPATH=$VENV/collections \
    "$VENV/bin/python" -m galaxy_importer.main evernat-aws-*.tar.gz) >"$tree/importer.log" 2>&1 || true
  if grep -q '^Importer processing completed successfully' "$tree/importer.log" && ! grep -qE '^(WARNING|ERROR|CRITICAL)' "$tree/importer.log"; then
    echo "accepted, nothing to remark"
  else
    cat "$tree/importer.log"
    return 1
  fi
}

# check NAME COMMAND...: the gate goes on after a check that fails, and names it at its end.
check() {
  printf '%s: ' "$1"
  "${@:2}" || failed+=("$1")
}

gate_lint() {
  need_packages shellcheck
  local scripts agent=agent/evernat
  check reuse say_licences
  check ruff "$VENV/bin/ruff" check --no-cache --output-format concise .
  check mypy "$VENV/bin/mypy" --cache-dir "$VENV/mypy/controller" plugins/module_utils lab release
  # On a node, _evernat_core is a top-level package beside evernat.
  check mypy-agent env "MYPYPATH=plugins/module_utils:agent" "$VENV/bin/mypy" --cache-dir "$VENV/mypy/hosts" "$agent"
  # On an instance of the Terraform module, signature.py is beside bucket.py.
  check mypy-terraform env "MYPYPATH=terraform/host:$agent/aws:agent:plugins/module_utils" "$VENV/bin/mypy" --cache-dir "$VENV/mypy/terraform" terraform/host
  scripts=$(git ls-files ':!*.j2' | while IFS= read -r file; do
    if [ -f "$file" ] && head -n 1 "$file" | grep -Eq '^#!.*(bash|/sh)( |$)'; then echo "$file"; fi
  done)
  # shellcheck disable=SC2086 # one name a line, none with a space
  check shellcheck shellcheck -x $scripts
  make_tree
  check import-linter env "PYTHONPATH=agent:$tree" "$VENV/bin/lint-imports" --no-cache
  check ansible-lint "$VENV/bin/ansible-lint" --offline --strict --nocolor
}

gate_docs() {
  check docsite docs/docsite/build lab/out/docsite
  make_tree
  check antsibull-changelog "$VENV/bin/antsibull-changelog" lint
  check antsibull-docs "$VENV/bin/antsibull-docs" lint-collection-docs --plugin-docs --validate-collection-refs=all .
  check galaxy-importer import_to_galaxy
}

gate_sanity() {
  find_pythons "$HOME"
  make_tree "${OF_ANSIBLE_TEST[@]}"
  put_get_pip
  "$VENV/bin/ansible-test" sanity --color no
}

gate_units() {
  find_pythons "$HOME"
  make_tree "${OF_ANSIBLE_TEST[@]}"
  put_get_pip
  "$VENV/bin/ansible-test" units --color no --venv --python "$(oldest_python)"
}

# The Pythons that a line of ansible-core runs on, newest first.
pythons_of() {
  case $1 in
    2.18 | 2.19) echo 3.13 3.12 3.11 ;;
    2.20 | 2.21) echo 3.14 3.13 3.12 ;;
    *) echo 3.14 3.13 ;;
  esac
}

# Each has a virtualenv of its own. The oldest one has the oldest amazon.aws that galaxy.yml allows, too.
gate_cores() {
  local line python own missing=()
  own=$("$VENV/bin/python" -c 'import ansible.release; print(ansible.release.__version__.rpartition(".")[0])')
  find_pythons "$HOME"
  make_tree "${OF_ANSIBLE_TEST[@]}"
  for line in $CORES; do
    [ "$line" != "$own" ] || continue
    for python in $(pythons_of "$line") none; do
      if command -v "python$python" >/dev/null && "python$python" -c 'import ensurepip' 2>/dev/null; then break; fi
    done
    if [ "$python" = none ]; then missing+=("$line"); continue; fi
    printf '\nansible-core %s on Python %s\n' "$line" "$python"
    (
      [ "$line" != "${CORES%% *}" ] || ANSIBLE_BUNDLE=$OLDEST_BUNDLE
      ANSIBLE_CORE=$line PYTHON=$(command -v "python$python") bootstrap tests
      ln -sfn "$VENV/collections/ansible_collections/amazon" "$tree/ansible_collections/amazon"
      put_get_pip && ansible-test sanity --color no "${ASKS_CORE[@]}" &&
        ansible-test units --color no --venv --python "$python" "$UNITS_OF_CORE" &&
        cd "$EVERNAT_ROOT" && "$VENV/bin/python" -m pytest -q -p no:cacheprovider "${USES_AMAZON[@]}"
    ) || return
  done
  [ ${#missing[@]} -eq 0 ] || die "left out: ansible-core ${missing[*]}. No Python is here that they run on: install python$(pythons_of "${missing[-1]}" | cut -d ' ' -f 1)."
}

case "${1:-}" in
  lint | docs) bootstrap tools ;;
  sanity | units | cores) bootstrap tests ;;
  *) die "usage: tests/gates.sh lint|docs|sanity|units|cores" ;;
esac
gate=$1 failed=()
"gate_$gate"
[ ${#failed[@]} -eq 0 ] || die "$gate failed: ${failed[*]}"
