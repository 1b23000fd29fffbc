# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Refuse an upgrade after which the user's rules in FORWARD would block the clients (files/check_forward.py).
# The playbooks run this before they change any node. Check mode skips it, because the test needs temporary rules.
- name: Test your rules in FORWARD with a simulated client
  ansible.builtin.command:
    argv: [/usr/bin/python3, -I, "-", /usr/local/bin/evernat, "{{ __router_command }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'check_forward.py') }}"
  register: __router_forward
  changed_when: false
  failed_when: false
  when: not ansible_check_mode

# Nothing may stop Terraform's hand_over. The playbook configure leaves this node's rules as they are instead.
- name: Refuse an upgrade that would block the clients
  ansible.builtin.fail:
    msg: "{{ __router_forward.stdout or 'Your rules in FORWARD could not be tested: ' ~ __router_forward.stderr }}"
  any_errors_fatal: true
  when: __router_forward.rc | default(0) != 0 and not __router_hands_over
