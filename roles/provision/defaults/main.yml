# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Defaults of the provision role, which creates a NAT cluster's AWS resources. meta/argument_specs.yml documents each variable.
provision_name: "{{ '' if inventory_hostname == 'localhost' else inventory_hostname }}"
provision_region: ""
provision_vpc_id: ""
provision_vpc_tags: {}
provision_subnet_id: ""
provision_subnet_tags: {}
provision_route_table_ids: []
provision_route_table_tags: {}
provision_network: {}  # a VPC to create, instead of an existing one
# provision_failover is unset: floating_eni, unless provision_hosts has route_table_ids. Ansible would reject null as none of its choices.
provision_eni_ip: ""
provision_eni_ip_count: 1
provision_elastic_ips: []
provision_client_cidrs: []
provision_shared_client_cidrs: []
provision_ignored_cidrs: []
provision_nat64: false
provision_admin_cidrs: []
provision_ssh_port:  # unset: the nodes' SSH settings determine it
provision_open_ports: []
provision_untracked_flows: true  # open the security group so that AWS does not track client connections
provision_rules_per_group: 60  # the account's quota of rules per security group
provision_hosts:
  - name: a
  - name: b
provision_instance_type: t3.small
provision_placement_group:  # unset: a new single-AZ cluster gets one, and an existing cluster stays as it is
provision_system: debian-13
# __provision_systems (vars/main.yml) has the AMI owner, AMI name and SSH user of each operating system.
provision_image_id: ""
provision_image_owner: "{{ __provision_systems[provision_system].owner }}"
provision_image_name: "{{ __provision_systems[provision_system].name }}"
provision_encrypt_volumes: true
provision_public_addresses: true
provision_use_key: true  # whether instances get an EC2 key pair
provision_key_name: ""
provision_public_key: ""
provision_ssh_user: "{{ __provision_systems[provision_system].user }}"
provision_user_data: ""
provision_managed_policies: []
provision_permissions_boundary: ""
provision_role_path: ""
provision_tags: {}
provision_timeout: 300  # seconds
provision_replace_default_routes: false
provision_delete_nat_gateway: false
provision_end_bypass: false
provision_put_routes: true  # whether to point the clients' default routes to the cluster
# Drift is a change to the cluster's AWS settings from outside, such as a deleted route. The nodes can detect and repair it.
provision_drift_check: "{{ cluster_check_interval | default(300) | int > 0 }}"
provision_repair_drift: "{{ cluster_repair_drift | default([]) }}"
provision_fencing: "{{ cluster_fencing | default('none') }}"
provision_replace_hosts: true  # whether Auto Scaling replaces failed instances
provision_other_instance_types: []  # fallbacks if EC2 has insufficient capacity
provision_spot: false
provision_monitoring_cidrs: []
provision_topic_arn: "{{ monitoring_topic_arn | default('') }}"
provision_alarm_topic_arn: "{{ monitoring_alarm_topic_arn | default('') }}"
provision_session_manager: "{{ cluster_session_manager | default(false) }}"
provision_cloudwatch_namespace: "{{ monitoring_cloudwatch_namespace | default('') }}"
