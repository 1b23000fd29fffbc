# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Default entry point of the provision role, for a user's playbook: create or update a NAT cluster's AWS resources, and wait for its instances.
- name: Create the AWS resources
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/resources.yml"
  vars:
    __provision_in_user_playbook: true

# The next play may gather facts or run the user's tasks at once. The role router reports a node that stays unreachable, and goes on with its peer.
- name: Wait for new instances
  evernat.aws.nat_host_ready:
    timeout: 120
  loop: "{{ __provision_node_names }}"
  when: __provision_result is changed and not ansible_check_mode
  failed_when: false
  delegate_to: "{{ item }}"
  environment: "{{ __provision_no_credentials }}"
  vars:
    ansible_connection: "{{ __provision_node_connection }}"
    ansible_become: false
