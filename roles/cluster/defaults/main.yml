# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Defaults of the cluster role, which sets up Corosync and Pacemaker for NAT failover. meta/argument_specs.yml documents each variable.
cluster_authkey: ""
cluster_token: 1000
cluster_consensus: 500
cluster_knet_ping: {interval: 200, timeout: 1000, pong_count: 2}
cluster_wait_for_all: true
cluster_device_index: 1
cluster_endpoint: ""
cluster_detach_grace: 5
cluster_holddown: 10
cluster_route_table: 100
cluster_rule_priority: 100
cluster_start_timeout: 180
cluster_stop_timeout: 60
cluster_monitor_interval: 5
cluster_data_path: /usr/local/sbin/evernat-router
cluster_repair: true
cluster_check_interval: 300
cluster_repair_drift: []
cluster_eip_allocation_id: ""
cluster_security_group_ids: []
cluster_route_table_ids: []
cluster_path_targets: []
cluster_path_holddown: 600
cluster_stickiness: 1000
cluster_replication: "{{ router_replication | default(true) }}"
cluster_migration_threshold: 3
cluster_failure_timeout: 60
cluster_timeout: 240
cluster_services: []
cluster_hosts_replaced: false
cluster_managed_by: site
cluster_home_after: 300
cluster_switchover_from: ""
cluster_switchover_service: ""
cluster_fencing: none
cluster_fencing_delay: 5
cluster_fencing_timeout: 300
cluster_boot: needed
cluster_boot_timeout: 600
cluster_egress_url: ""
cluster_egress_ip: ""
