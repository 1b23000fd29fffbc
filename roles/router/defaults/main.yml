# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Defaults of the router role, which sets up NAT and connection replication on a node. meta/argument_specs.yml documents each variable.
router_firewall: iptables
# The fast path is an nftables flowtable for established connections. true turns it on and false turns it off.
# The default, 1, is not the same as true: evernat-router.sh.j2 then turns it on only if the node has no other firewall rules.
router_fast_path: 1
router_eni_last_ip: "{{ router_eni_ip }}"  # end of the range of source NAT addresses
router_services: []  # with Elastic IP failover: the egress IPs that this node may hold
router_hosts: []  # primary private IPs of all nodes
router_node_ids: []  # the node ID for each address in router_hosts
router_table: 100  # number of the kernel routing table for client traffic
router_rule_priority: 100  # priority of the first `ip rule` for client traffic
router_mark: 0x45  # packet mark of client traffic
router_conntrack: {}  # net.netfilter sysctl settings, such as nf_conntrack_max
router_egress: {}  # the egress filter's mode and allow lists
router_nat64: false
router_client_ipv6_cidrs: []
# conntrackd replicates connections between this node (router_sync_address) and its peer.
router_replication: true
router_sync_address: ""
router_sync_peer: ""
router_sync_port: 3780
