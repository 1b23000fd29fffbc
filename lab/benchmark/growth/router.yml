# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Render the router role's files for router.py into the directory `out`.
- name: Write the data path of a node
  hosts: all
  connection: local
  gather_facts: false
  tasks:
    - name: Read the settings
      ansible.builtin.include_role:
        name: evernat.aws.router
        tasks_from: preflight
        public: true

    - name: Write the files
      ansible.builtin.template:
        src: "{{ roles_folder }}/router/templates/{{ item }}.j2"
        dest: "{{ out }}/{{ inventory_hostname }}-{{ item }}"
        mode: "0755"
      loop: [iptables.rules, sysctl.conf, evernat-router.sh]
