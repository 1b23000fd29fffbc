# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fault `reboot` of the failover test, included by fault.yml: reboot the active node cleanly.
- name: Reboot the active node
  ansible.builtin.command: systemd-run --on-active=1 systemctl reboot
  register: __trial_made
  changed_when: true
  delegate_to: "{{ __trial_from }}"
