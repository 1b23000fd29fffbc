# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Make the lab
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Make an account with a VPC, a client and an internet
      ansible.builtin.command:
        argv: ["{{ playbook_dir }}/../../../lab/up", --name, molecule, --zones, "3", --detach]
      register: lab_up
      changed_when: "'running already' not in lab_up.stdout"
