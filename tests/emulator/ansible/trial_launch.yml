# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The part of evernat.aws.trial that launches the server and a client.
- name: Launch the test instances
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    __trial_wanted: {pair: "{{ cluster }}", instance_type: "", tags: "{{ user_tags }}", timeout: 60, runs: 1, faults: [reboot], hang_seconds: 120}
    __trial_provision: {spot: false}
    __trial_found:
      hosts: [{private_ip: 10.0.1.11}]
      addresses: [{public_ip: 198.51.100.7}]
    __trial_instances:
      instances:
        - {instance_type: "{{ node_type }}", vpc_id: "{{ vpc_id }}", subnet_id: "{{ subnet_id }}"}
    __trial_image_id: "{{ image_id }}"
    __trial_places: [{home: "", subnet_id: "{{ subnet_id }}"}]
  tasks:
    - name: Launch the server, and then the client
      ansible.builtin.include_role:
        name: evernat.aws.trial
        tasks_from: "{{ tasks_file }}"
        rolespec_validate: false
      loop: [start, start_clients]
      loop_control:
        loop_var: tasks_file
