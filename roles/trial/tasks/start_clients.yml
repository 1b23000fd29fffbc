# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Launch the failover test's temporary clients, which reach the server of start.yml through the NAT. Included by run.yml.
# __trial_places lists their subnets (from find.yml).
- name: Start a client in each of the subnets
  # checkov:skip=CKV_AWS_135:Current instance types are always EBS-optimized.
  # checkov:skip=CKV_AWS_88:The clients get no public address: they test the NAT.
  amazon.aws.ec2_instance:
    name: "{{ __trial_wanted.pair }}-trial-client{{ '-of-' ~ item.home if item.home else '' }}"
    state: running
    image_id: "{{ __trial_image_id }}"
    instance_type: "{{ __trial_type }}"
    cpu_credit_specification: "{{ 'unlimited' if __trial_launch.is_burstable else omit }}"
    instance_initiated_shutdown_behavior: terminate
    user_data: "{{ lookup('ansible.builtin.template', 'client.sh.j2') }}"
    vpc_subnet_id: "{{ item.subnet_id }}"
    network_interfaces:
      - assign_public_ip: false
        delete_on_termination: true
        device_index: 0
        subnet_id: "{{ item.subnet_id }}"
        groups: ["{{ __trial_group.group_id }}"]
    metadata_options: {http_tokens: required}  # the module also disables the metadata tags, so every tag key works
    tags: "{{ __trial_tags }}"
    wait: true
    wait_timeout: "{{ __trial_wanted.timeout }}"
  loop: "{{ __trial_places }}"
  loop_control:
    label: "{{ item.subnet_id }}"
  register: __trial_clients
