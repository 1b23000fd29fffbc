# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Every setting of the hosts with another value, on a pair that serves with the defaults. tests/packaging compares the list with the roles.
router_firewall: nftables
router_table: 150
router_rule_priority: 150
router_mark: 0x46
router_fast_path: false
router_conntrack: {nf_conntrack_udp_timeout_stream: 100}
router_egress: {mode: monitor, allow: [checkip.amazonaws.com, 0.0.0.0/0 udp/123]}
router_replication: false
cluster_authkey: "{{ 'Molecule' * 32 }}"
cluster_token: 1500
cluster_consensus: 800
cluster_knet_ping: {interval: 250, timeout: 1250, pong_count: 3}
cluster_wait_for_all: false
cluster_endpoint: https://ec2.eu-west-1.amazonaws.com
cluster_device_index: 2
cluster_detach_grace: 4
cluster_holddown: 8
cluster_route_table: 150
cluster_rule_priority: 150
cluster_start_timeout: 170
cluster_stop_timeout: 50
cluster_monitor_interval: 4
cluster_repair: false
cluster_check_interval: 120
cluster_repair_drift: [source_dest_check, delete_on_termination, elastic_ip, route]
cluster_path_targets: ["checkip.amazonaws.com:443"]
cluster_path_holddown: 300
cluster_path_failover: false
cluster_stickiness: 500
cluster_migration_threshold: 2
cluster_failure_timeout: 50
cluster_timeout: 200
