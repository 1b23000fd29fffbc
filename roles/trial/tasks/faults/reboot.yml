# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fault `reboot` of the failover test, included by fault.yml: reboot the active node cleanly.
# fault.yml sets __trial_from to the active node.
- name: Reboot the active node
  ansible.builtin.command: systemd-run --on-active=1 systemctl reboot
  # vars/main.yml checks this result for a connection error.
  register: __trial_made
  changed_when: true
  delegate_to: "{{ __trial_from }}"
