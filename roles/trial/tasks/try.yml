# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Whatever happens, client and server go, and what was seen until then is shown.
- name: Try the pair
  # A host that cannot be reached would end the play at once, and leave them behind.
  ignore_unreachable: true
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  vars:
    ansible_connection: "{{ hostvars[groups.evernat_hosts[0]].ansible_connection | default('ssh') }}"
    ansible_become: true
    ansible_python_interpreter: "{{ hostvars[groups.evernat_hosts[0]].ansible_python_interpreter | default('/usr/bin/python3') }}"
  block:
    - name: Start client and server
      ansible.builtin.include_tasks: start.yml
      vars: &controller
        ansible_connection: local
        ansible_become: false
        ansible_python_interpreter: "{{ ansible_playbook_python }}"

    - name: Make a fault, and see what the client sees
      ansible.builtin.include_tasks: fault.yml
      loop: "{{ __trial_plan }}"
      loop_control:
        loop_var: __trial_step
        index_var: __trial_turn
        label: "{{ __trial_step | join(' ') }}"

    - name: Measure EC2 itself
      ansible.builtin.include_tasks: measure.yml

    - name: Ask EC2 what its documentation leaves open
      evernat.aws.trial_questions:
        subnet_id: "{{ __trial_instances.instances[0].subnet_id }}"
        tags: "{{ __trial_tags }}"
        wait_timeout: 180
      register: __trial_asked
      vars: *controller
  rescue:
    - name: Remember what ended the trial
      ansible.builtin.set_fact:
        __trial_failure: "{{ ansible_failed_task.name }}: {{ __trial_unreached or ansible_failed_result.msg | default('no reason was given', true) }}"
  always:
    - name: Remove client and server
      ansible.builtin.include_tasks: remove.yml
      vars: *controller

- name: Show what the client saw
  ansible.builtin.include_tasks: report.yml
  when: __trial_runs_done | length > 0

- name: Say what ended the trial
  ansible.builtin.fail:
    msg: "The trial of {{ __trial_wanted.pair }} ended early. {{ __trial_failure }}"
  when: __trial_failure is defined
