# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Render the router role's files for lab/benchmark/nat64.py into the directory `out`.
- name: Write the data path of a node
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Read the settings
      ansible.builtin.include_role:
        name: evernat.aws.router
        tasks_from: preflight
        public: true

    - name: Write the files
      ansible.builtin.template:
        src: "{{ templates }}/{{ item }}.j2"
        dest: "{{ out }}/{{ item }}"
        mode: "0755"
      loop: ["{{ __router_rules | basename }}", fast-path.rules, nat64.rules, sysctl.conf, tayga.conf, evernat-router.sh, evernat-nat64.sh]
