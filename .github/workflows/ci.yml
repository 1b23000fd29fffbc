# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    name: ${{ matrix.name }}
    # Together, the jobs run all of `./tests/run ci`, and the slow tests that need no cluster of their own.
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: Static checks and unit tests
            suites: lint docs docsite sanity units unit packaging snapshots simulation debian harness/faults harness/mutants harness/runner
          - name: Ansible against the emulator
            suites: emulator/ansible emulator/plugins cores
          - name: Terraform against the emulator
            suites: emulator/terraform
          - name: Network namespaces and the lab
            suites: netns harness/lab
          - name: Faults
            suites: eip eip-ci pair pair-ci zones-ci
          - name: End to end
            suites: e2e-ci readme
          - name: The default tests with Debian's own Python
            suites: default
            debian_python: true
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The lab needs Debian, and creates namespaces, cgroups and overlay mounts. An overlay cannot be stored on the container's own overlay.
    container:
      image: debian:13
      options: --privileged --init --cgroupns=host
      volumes:
        - /var/cache/evernat-lab
    steps:
      - name: Install the prerequisites
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git python3

      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the upgrade tests extract earlier releases
          persist-credentials: false

      - name: Let root use the checkout
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - name: Install micromamba, with which the tests install OpenTofu and Terraform
        uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none

      - name: Install the Python of .python-version
        if: ${{ !matrix.debian_python }}
        run: |
          version=$(cat .python-version)
          micromamba create --yes --quiet --prefix "/opt/python/$version" --channel conda-forge "python=$version"
          echo "PYTHON=/opt/python/$version/bin/python" >>"$GITHUB_ENV"

      - name: Run the tests
        run: .ci/run ${{ matrix.suites }}

      - name: Keep the lab's logs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: lab-out-${{ strategy.job-index }}
          path: lab/out
          retention-days: 7
