# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Launch the failover test's temporary public server. Included by run.yml.
# vars/main.yml defines its name, tags and instance type. The other inputs are:
#   __trial_wanted     the validated role variables; `pair` is the cluster's name
#   __trial_found      the cluster's AWS resources (from find.yml)
#   __trial_instances  the NAT instances (from find.yml)

# Clients and server share a security group. It admits test traffic from the cluster's Elastic IPs, and lets the nodes fetch the clients' measurements.
- name: Create the security group
  amazon.aws.ec2_security_group:
    name: "{{ __trial_group_name }}"
    description: Client and server of a trial of {{ __trial_wanted.pair }}
    vpc_id: "{{ __trial_instances.instances[0].vpc_id }}"
    rules:
      - proto: udp
        ports: [7, 9]
        cidr_ip: "{{ __trial_sources }}"
      - proto: tcp
        ports: [7, 19, 20, 80]
        cidr_ip: "{{ __trial_sources }}"
      - proto: tcp
        ports: ["{{ __trial_record_port }}"]
        cidr_ip: "{{ __trial_found.hosts | map(attribute='private_ip') | map('regex_replace', '$', '/32') | list }}"
    tags: "{{ __trial_launch.group_tags }}"
  register: __trial_group
  # The module fails if its first read of the new group is stale.
  until: __trial_group is succeeded
  retries: 3
  delay: 5
  vars:
    __trial_sources: "{{ __trial_found.addresses | map(attribute='public_ip') | select | map('regex_replace', '$', '/32') | list }}"

- name: Start the server
  # checkov:skip=CKV_AWS_135:Current instance types are always EBS-optimized.
  # checkov:skip=CKV_AWS_88:The server stands for the internet, and exists only during the test.
  amazon.aws.ec2_instance:
    name: "{{ __trial_wanted.pair }}-trial-server"
    state: running
    image_id: "{{ __trial_image_id }}"
    instance_type: "{{ __trial_type }}"
    cpu_credit_specification: "{{ 'unlimited' if __trial_launch.is_burstable else omit }}"
    instance_initiated_shutdown_behavior: terminate
    user_data: "{{ lookup('ansible.builtin.template', 'server.sh.j2') }}"
    vpc_subnet_id: "{{ __trial_instances.instances[0].subnet_id }}"
    network_interfaces:
      - assign_public_ip: true
        delete_on_termination: true
        device_index: 0
        subnet_id: "{{ __trial_instances.instances[0].subnet_id }}"
        groups: ["{{ __trial_group.group_id }}"]
    metadata_options: {http_tokens: required}  # the module also disables the metadata tags, so every tag key works
    tags: "{{ __trial_tags }}"
    wait: true
    wait_timeout: "{{ __trial_wanted.timeout }}"
  register: __trial_server
