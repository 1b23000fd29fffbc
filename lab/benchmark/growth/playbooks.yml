# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The part of evernat.aws.site that needs no node.
- name: Create the AWS resources
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Create the AWS resources
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: resources
        rolespec_validate: false
      vars:
        verify_egress_url: ""
