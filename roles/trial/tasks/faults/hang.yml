# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fault `hang` of the failover test, included by fault.yml: the active node (__trial_active_node) stays dead while EC2 reports it as running.
# files/hang.sh runs in a slice of its own, because it may freeze the system's. __trial_wanted holds the validated role variables.
- name: Hang the active node
  ansible.builtin.shell:
    cmd: >-
      cat >/run/evernat-hang.sh &&
      systemd-run --on-active=1 --timer-property=AccuracySec=1s --slice=trial sh /run/evernat-hang.sh {{ __trial_wanted.hang_seconds }}
    stdin: "{{ lookup('ansible.builtin.file', 'hang.sh') | regex_replace('\\r') }}"  # a copy from Windows may have CRLF
  # vars/main.yml checks this result for a connection error.
  register: __trial_fault_result
  changed_when: true
  delegate_to: "{{ __trial_active_node }}"
