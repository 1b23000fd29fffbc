# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Recover the node (__trial_active_node) that the failover test has rebooted, crashed or stopped. Included by fault.yml.
# __trial_step[0] is the name of the fault, and __trial_wanted holds the validated role variables.
- name: Start the stopped instance
  ansible.builtin.include_tasks: start_stopped.yml
  when: __trial_step[0] == 'stop'
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"

- name: Wait until the node is reachable
  ansible.builtin.wait_for_connection:
    timeout: "{{ __trial_wanted.timeout }}"
  delegate_to: "{{ __trial_active_node }}"
