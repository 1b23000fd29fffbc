# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point verify: check that a node's loaded firewall rules, routes and sysctl settings (its "data path") match the installed files.
# `evernat status` (cluster role) checks connections, replication and the cluster itself.
# __router_command (vars/main.yml) is the script evernat-router, which this role installs.
- name: Compare the loaded data path with its files
  ansible.builtin.command: "{{ __router_command }} check"
  register: __router_check
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check the data path
  ansible.builtin.assert:
    that: __router_check.rc == 0
    success_msg: "{{ inventory_hostname }}: rules, routes and sysctl settings match their files."
    fail_msg: >-
      {{ inventory_hostname }}:
      {{ __router_check.stdout_lines | default([]) | join('; ') or __router_check.stderr | default('', true)
      or (__router_command ~ ' check: ' ~ __router_check.msg ~ ' Apply the role router again to restore it.') }}
