# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A test begins from nothing: what an earlier run has left may hide a mistake. With shared_state, Molecule skips a
# `destroy` within a sequence, so `cleanup` removes the lab, and `dependency` starts a new one.
ansible:
  playbooks:
    cleanup: destroy.yml
scenario:
  test_sequence:
    - cleanup
    - dependency
    - create
    - converge
    - idempotence
    - verify
    - destroy
  destroy_sequence:
    - destroy
