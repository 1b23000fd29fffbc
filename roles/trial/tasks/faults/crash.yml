# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fault `crash` of the failover test, included by fault.yml: reset the active node without stopping its services.
# It boots again at once, unlike with the fault `hang`.
# fault.yml sets __trial_active_node to the active node.
- name: Reset the active node
  ansible.builtin.command: systemd-run --on-active=1 --timer-property=AccuracySec=1s systemctl reboot --force --force
  # vars/main.yml checks this result for a connection error.
  register: __trial_fault_result
  changed_when: true
  delegate_to: "{{ __trial_active_node }}"
