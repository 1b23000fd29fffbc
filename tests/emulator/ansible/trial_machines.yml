# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The AWS calls of evernat.aws.trial: launch the client and server, probe the EC2 API and clean up. No traffic is sent.
- name: Make and remove what a trial needs
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    __trial_wanted:
      pair: "{{ provision_name }}"
      timeout: 120
      instance_type: t3.small
      tags: "{{ provision_tags | default({}) }}"
      faults: [crash]
      runs: 1
      hang_seconds: 120
    __trial_provision: {spot: false}
    __trial_instances: {instances: [{vpc_id: "{{ provision_vpc_id }}", subnet_id: "{{ provision_subnet_id }}"}]}
    __trial_found: {hosts: [{private_ip: 10.0.1.11}], addresses: [{public_ip: 192.0.2.7}]}
    __trial_image_id: "{{ image }}"
    __trial_places: [{subnet_id: "{{ provision_subnet_id }}", home: ""}]
  tasks:
    - name: Start the test server
      ansible.builtin.include_role:
        name: evernat.aws.trial
        tasks_from: start
        rolespec_validate: false

    - name: Start the test clients
      ansible.builtin.include_role:
        name: evernat.aws.trial
        tasks_from: start_clients
        rolespec_validate: false

    - name: Probe undocumented EC2 behavior
      evernat.aws.trial_questions:
        subnet_id: "{{ provision_subnet_id }}"
        tags: "{{ __trial_wanted.tags | combine({'evernat:trial': provision_name}) }}"
        wait_timeout: 120
      register: asked
      failed_when: asked is failed or 'the probes did not finish' in asked.answers | string

    - name: Remove it all
      ansible.builtin.include_role:
        name: evernat.aws.trial
        tasks_from: remove
        rolespec_validate: false
