# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The part of evernat.aws.trial that selects an AMI, for instances launched from hosts_image.
- name: Choose the AMI of the test instances
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    __trial_wanted: {instance_type: ""}
    __trial_instances:
      instances:
        - {image_id: "{{ hosts_image }}", instance_type: t3.small}
  tasks:
    - name: Choose the AMI
      ansible.builtin.include_role:
        name: evernat.aws.trial
        tasks_from: image
        rolespec_validate: false

    - name: Say which one
      ansible.builtin.debug:
        msg: "client and server start from {{ __trial_image_id }}"
