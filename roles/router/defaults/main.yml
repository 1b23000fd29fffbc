# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Defaults of the router role, which sets up NAT and connection replication on a node. meta/argument_specs.yml documents each variable.
router_firewall: iptables
router_fast_path: 1  # automatic: on unless other firewall rules exist. evernat-router.sh.j2 distinguishes 1 from an explicit true
router_eni_last_ip: "{{ router_eni_ip }}"
router_services: []
router_hosts: []
router_node_ids: []
router_table: 100
router_rule_priority: 100
router_mark: 0x45
router_conntrack: {}
router_replication: true
router_sync_address: ""
router_sync_peer: ""
router_sync_port: 3780
