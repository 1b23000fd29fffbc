# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Wait until the instance is stopped
  amazon.aws.ec2_instance_info:
    instance_ids: ["{{ __trial_from_id }}"]
  register: __trial_stopped
  until: __trial_stopped.instances[0].state.name == 'stopped'
  retries: "{{ __trial_wanted.timeout }}"
  delay: 1

- name: Start the instance
  amazon.aws.ec2_instance:
    instance_ids: ["{{ __trial_from_id }}"]
    state: started
    wait: false

# Unless it has an Elastic IP, EC2 gives it another public address at each start.
- name: Wait until it runs, and has its address
  amazon.aws.ec2_instance_info:
    instance_ids: ["{{ __trial_from_id }}"]
  register: __trial_started
  until: __trial_started.instances[0].state.name == 'running' and __trial_started.instances[0][__trial_address_of] | default('', true) != ''
  retries: "{{ __trial_wanted.timeout }}"
  delay: 1

- name: Take down its new address
  ansible.builtin.add_host:
    name: "{{ __trial_from }}"
    ansible_host: "{{ __trial_started.instances[0][__trial_address_of] }}"
  changed_when: false
