# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The roles in a user's own playbook, instead of site. They must build everything themselves, so this scenario starts without a cluster.
ansible:
  playbooks:
    prepare: ../../../playbooks/teardown.yml
    converge: converge.yml
scenario:
  test_sequence:
    - dependency
    - prepare
    - converge
    - idempotence
    - verify
