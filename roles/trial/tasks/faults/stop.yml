# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop the instance of the active host
  amazon.aws.ec2_instance:
    instance_ids: ["{{ __trial_from_id }}"]
    state: stopped
    wait: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
