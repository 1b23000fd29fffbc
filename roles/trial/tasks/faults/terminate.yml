# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fault `terminate` of the failover test, included by fault.yml: terminate the active node through the EC2 API, from the control node.
# __trial_active_instance_id (vars/main.yml) is that node's instance ID.
- name: Terminate the active instance
  amazon.aws.ec2_instance:
    instance_ids: ["{{ __trial_active_instance_id }}"]
    state: terminated
    wait: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
