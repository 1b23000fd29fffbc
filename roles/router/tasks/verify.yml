# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Rules and kernel switches alone. Connections, their replication and all of the cluster are judged by `evernat status` (role cluster).
- name: Compare what is loaded with the files
  ansible.builtin.command: "{{ __router_command }} check"
  register: __router_check
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check the data path
  ansible.builtin.assert:
    that: __router_check.rc == 0
    success_msg: "{{ inventory_hostname }}: rules, routes and kernel switches are as the files say."
    fail_msg: >-
      {{ inventory_hostname }}:
      {{ __router_check.stdout_lines | default([]) | join('; ') or __router_check.stderr | default('', true)
      or (__router_command ~ ' check: ' ~ __router_check.msg ~ ' Apply the role router again to restore it.') }}
