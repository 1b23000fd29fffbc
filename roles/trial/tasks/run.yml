# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run the failover test: start the test instances, inject each fault, and time the EC2 API calls. Included by main.yml.
# Even after an error, the test instances are removed. The error is left in __trial_failure.
# The inputs are:
#   __trial_plan       the faults to inject, each as [fault name, run number] (from vars/main.yml)
#   __trial_error      the reason why a task has failed (from vars/main.yml)
#   __trial_instances  the NAT instances (from find.yml)
- name: Run the failover test
  # Without ignore_unreachable, an unreachable node would end the play immediately and leave the test instances running.
  ignore_unreachable: true
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  vars:
    ansible_connection: "{{ hostvars[groups.evernat_hosts[0]].ansible_connection | default('ssh') }}"
    ansible_become: true
    ansible_python_interpreter: "{{ hostvars[groups.evernat_hosts[0]].ansible_python_interpreter | default('/usr/bin/python3') }}"
  block:
    - name: Start the test server
      ansible.builtin.include_tasks: start.yml
      vars: &controller
        ansible_connection: local
        ansible_become: false
        ansible_python_interpreter: "{{ ansible_playbook_python }}"

    # The clients connect as soon as they boot, before their addresses are known. fault.yml narrows the exemption to them.
    - name: Exempt the test server from the egress filter
      ansible.builtin.include_tasks: exempt.yml
      when: __trial_has_filter
      vars:
        __trial_exemption: [1800, "{{ __trial_server.instances[0].public_ip_address }}", 0.0.0.0/0]

    - name: Start the test clients
      ansible.builtin.include_tasks: start_clients.yml
      vars: *controller

    - name: Inject a fault and measure the downtime
      ansible.builtin.include_tasks: fault.yml
      loop: "{{ __trial_plan }}"
      loop_control:
        loop_var: __trial_step
        index_var: __trial_turn
        label: "{{ __trial_step | join(' ') }}"

    - name: Measure EC2's share of the failover time
      ansible.builtin.include_tasks: measure.yml

    - name: Probe undocumented EC2 behavior
      evernat.aws.trial_questions:
        subnet_id: "{{ __trial_instances.instances[0].subnet_id }}"
        tags: "{{ __trial_tags }}"
        wait_timeout: 180
      register: __trial_api_probes
      vars: *controller
  rescue:
    - name: Record the error
      ansible.builtin.set_fact:
        __trial_failure: "{{ ansible_failed_task.name }}: {{ __trial_error }}"
  always:
    - name: End the exemption from the egress filter
      ansible.builtin.include_tasks: exempt.yml
      when: __trial_has_filter
      vars:
        __trial_exemption: []

    - name: Remove the test instances
      ansible.builtin.include_tasks: remove.yml
      vars: *controller
