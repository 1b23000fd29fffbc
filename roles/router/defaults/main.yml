# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# meta/argument_specs.yml describes each of these.
router_firewall: iptables
router_fast_path: 1  # true, unless there are other firewall rules: evernat-router.sh.j2 tells this from a user's own true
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
