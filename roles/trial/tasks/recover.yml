# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Recover the node (__trial_active_node) that the failover test has rebooted, crashed, stopped, hung or terminated. Included by fault.yml.
# __trial_step[0] is the name of the fault, and __trial_wanted holds the validated role variables.
- name: Check whether fencing has stopped the instance
  amazon.aws.ec2_instance_info:
    instance_ids: ["{{ __trial_active_instance_id }}"]
  register: __trial_failed
  when: __trial_step[0] not in ['stop', 'terminate']
  vars: &controller
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"

- name: Start the stopped instance
  ansible.builtin.include_tasks: start_stopped.yml
  when: __trial_step[0] == 'stop' or __trial_failed.instances[0].state.name | default('') in ['stopping', 'stopped']
  vars: *controller

- name: Wait for the replacement
  ansible.builtin.include_tasks: wait_for_replacement.yml
  when: __trial_step[0] == 'terminate'
  vars: *controller

- name: Wait until the node is reachable
  ansible.builtin.wait_for_connection:
    timeout: "{{ __trial_wanted.timeout + (__trial_wanted.hang_seconds if __trial_step[0] == 'hang' else 0) }}"
  delegate_to: "{{ __trial_active_node }}"

# Auto Scaling may also have replaced a hung instance that failed its status checks.
- name: Update the instance IDs
  ansible.builtin.include_tasks: describe.yml
  when: __trial_step[0] in ['hang', 'terminate']
  vars: *controller
