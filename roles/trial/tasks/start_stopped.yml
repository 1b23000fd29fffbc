# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Start the NAT instance that the failover test has stopped, and update its address in the inventory. Included by recover.yml.
# Inputs:
#   __trial_active_node, __trial_active_instance_id: the inventory name and the instance ID of the stopped instance.
#   __trial_address_of: the EC2 field with the address that Ansible connects to, either public_ip_address or private_ip_address.
#   __trial_wanted: the validated role variables.
- name: Wait until the instance is stopped
  amazon.aws.ec2_instance_info:
    instance_ids: ["{{ __trial_active_instance_id }}"]
  register: __trial_stopped
  until: __trial_stopped.instances[0].state.name == 'stopped'
  retries: "{{ __trial_wanted.timeout }}"
  delay: 1

- name: Start the instance
  amazon.aws.ec2_instance:
    instance_ids: ["{{ __trial_active_instance_id }}"]
    state: started
    wait: false

# An instance without an Elastic IP gets a new public address at each start.
- name: Wait until the instance is running and has an address
  amazon.aws.ec2_instance_info:
    instance_ids: ["{{ __trial_active_instance_id }}"]
  register: __trial_started
  until: __trial_started.instances[0].state.name == 'running' and __trial_started.instances[0][__trial_address_of] | default('', true) != ''
  retries: "{{ __trial_wanted.timeout }}"
  delay: 1

- name: Update the node's address in the inventory
  ansible.builtin.add_host:
    name: "{{ __trial_active_node }}"
    ansible_host: "{{ __trial_started.instances[0][__trial_address_of] }}"
  changed_when: false
