# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Failover test: reboot the active node cleanly. Included by fault.yml, which sets __trial_active_node to the name of that node.
- name: Reboot the active node
  ansible.builtin.command: systemd-run --on-active=1 --timer-property=AccuracySec=1s systemctl reboot
  # Keep the result, so that the role can detect that the node was unreachable (see vars/main.yml).
  register: __trial_fault_result
  changed_when: true
  delegate_to: "{{ __trial_active_node }}"
