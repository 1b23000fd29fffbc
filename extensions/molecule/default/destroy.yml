# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove the lab
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Remove the account and all that is in it
      ansible.builtin.command:
        argv: ["{{ playbook_dir }}/../../../lab/up", --name, molecule, --down]
        removes: /run/evernat-lab/molecule
      register: lab_down

    - name: Show where the journals are
      ansible.builtin.debug:
        msg: "{{ lab_down.stdout }}"
