# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Use the entry points of roles that only a user's own playbook has
  hosts: evernat_hosts
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    - name: Verify the data path
      ansible.builtin.import_role:
        name: evernat.aws.router
        tasks_from: verify
        rolespec_validate: false

    - name: Group the nodes into active and standby
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: sort
        rolespec_validate: false
