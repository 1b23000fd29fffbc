# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry points and variables of the router role, for validation, ansible-doc and the README. The NAT ENI is the interface for client traffic.
argument_specs:
  main:
    short_description: Set up an instance to forward the clients' packets
    description:
      - Installs sysctl settings, firewall rules and policy routing as files, and checks them before it uses them. The unit C(evernat-router.service)
        loads them at boot, before the network is up.
      - The rules are in iptables chains whose names begin with C(evernat-), or in the nftables table C(ip evernat). Other rules stay. The role's rules
        protect the NAT ENI's address, and leave the instance's own addresses open. Only clients' packets are forwarded.
      - Makes systemd-networkd, NetworkManager, cloud-init and amazon-ec2-net-utils leave the NAT ENI alone, because the cluster configures it.
    author:
      - evernat.aws contributors
    options:
      router_eni_ip:
        type: str
        required: true
        description: Private IPv4 address of the NAT ENI. Clients' packets leave with it as their source.
      router_eni_last_ip:
        type: str
        description:
          - Last private address of the NAT ENI, if it has several consecutive addresses. By default, O(router_eni_ip) is the only one.
          - The clients' packets leave with any of these addresses as their source. Each client keeps the same one.
      router_eni_mac:
        type: str
        required: true
        description: MAC address of the NAT ENI. It stays the same when the NAT ENI moves.
      router_client_cidrs:
        type: list
        elements: str
        required: true
        description:
          - CIDRs of the clients, whose packets are forwarded.
          - With O(router_services) or O(router_nat64), it may be empty. Clients that no service lists use an egress IP that is active on this instance.
      router_nat64:
        type: bool
        default: false
        description:
          - Whether IPv6 clients reach IPv4 servers through the prefix C(64:ff9b::/96). The C(provision) role sets this.
          - V(true) installs the package C(tayga), and runs it as C(evernat-nat64.service). Changing it back to V(false) removes both.
      router_client_ipv6_cidrs:
        type: list
        elements: str
        default: []
        description: IPv6 CIDRs of the clients that may use O(router_nat64). Clients that no service lists use an egress IP that is active on this instance.
      router_services:
        type: list
        elements: dict
        default: []
        description:
          - With Elastic IP failover, one entry for each egress IP (a "service") that this instance can hold. The C(provision) role sets this.
          - If set, the role uses nftables regardless of O(router_firewall).
        options:
          public_ip:
            type: str
            required: true
            description: The Elastic IP.
          address:
            type: str
            required: true
            description: This instance's private address for it.
          mark:
            type: int
            required: true
            description: Mark of its clients' packets.
          client_cidrs:
            type: list
            elements: str
            required: true
            description: CIDRs of its clients. Empty if it has none yet. A CIDR that several services list uses one that is active on this instance.
          client_ipv6_cidrs:
            type: list
            elements: str
            description: IPv6 CIDRs of its clients, for O(router_nat64).
          peer:
            type: str
            description: Private IPv4 address of the other instance that may serve them. By default, O(router_sync_peer).
          link:
            type: int
            description: >-
              Which conntrackd of this instance replicates its connections: V(1) for C(conntrackd.service), or V(2) for C(conntrackd-2.service). The
              default is V(1).
          port_offset:
            type: int
            description: Offset added to O(router_sync_port) for its connections. The default is V(0).
      router_hosts:
        type: list
        elements: str
        default: []
        description: >-
          Private IPv4 addresses of all instances' primary network interfaces, in one order on all instances. Needed with more than two instances. The
          role provision sets them.
      router_node_ids:
        type: list
        elements: int
        default: []
        description: >-
          The node ID for each address of O(router_hosts), by default its position. The playbook C(configure) takes the IDs from C(cluster_nodes).
      router_firewall:
        type: str
        choices: [iptables, nftables]
        default: iptables
        description:
          - Whether the rules are written for iptables or nftables. Both do the same. After a change, the role removes the rules that it loaded before.
          - Your own C(DROP) and C(REJECT) rules in C(FORWARD) apply to the clients. A C(DROP) policy blocks them only with V(nftables).
      router_fast_path:
        type: bool
        default: true
        description:
          - Whether the packets of established TCP and UDP connections skip the instance's rules (nftables' flowtable).
          - A packet then costs the kernel a tenth of the work, or a fifth with Elastic IP failover.
          - If packets arrive and none leave, the instance turns the fast path off, and C(evernat status) reports it.
          - If the variable is unset, the fast path is automatic. It is on, except while your own chains have rules for forwarded packets.
          - An explicit V(true) differs from leaving it unset, because established connections then bypass your rules. A new rule does not block a
            connection until it has been idle for 30 seconds.
          - It has no effect where the kernel has no flowtables.
      router_egress:
        type: dict
        default: {}
        description:
          - Restricts clients to listed domain names and networks. Set the same value for all instances.
          - C(mode) is V(off), V(monitor) (only log) or V(enforce).
          - Only an explicit C(mode) ends an enforcing filter. A run in which the variable is unset or empty stops, except with Terraform.
          - C(allow) lists the destinations of all clients, such as V(example.com), V(*.example.com:8443), V(github.com tcp/22) or V(192.0.2.0/24 tcp/22).
          - C(groups) maps a name to C(clients), a list of IPv4 or IPv6 CIDRs, and C(allow), their additional destinations.
          - C(verify) is V(certificate) (default) to accept a name's address by DNS or by the server's certificate, or V(dns) for DNS only.
          - Enforce mode is refused beside a route that takes IPv6 around the filter, such as C(::/0). Set C(ipv6) to V(unfiltered) to accept that.
      router_table:
        type: int
        default: 100
        description: >-
          Number of the NAT ENI's routing table. O(evernat.aws.cluster#role:main:cluster_route_table) must have the same value.
          Elastic IP failover also uses the next number, or the next three with three or more nodes.
      router_rule_priority:
        type: int
        default: 100
        description: >-
          Priority of the NAT ENI's first routing rule. The others have the next two numbers.
          Give O(evernat.aws.cluster#role:main:cluster_rule_priority) the same value.
      router_mark:
        type: int
        default: 0x45
        description: Mark of the packets that are forwarded through the NAT ENI, from 1 to 255. The other bits of the mark stay as they are.
      router_conntrack:
        type: dict
        default: {}
        description:
          - Values of C(net.netfilter) to set, for example C(nf_conntrack_max) or C(net.netfilter.nf_conntrack_max).
          - An unknown name or an invalid value is an error before any change. If a kernel lacks a setting, the instance skips it and logs a warning.
          - By default, C(nf_conntrack_max) and C(nf_conntrack_buckets) follow the instance's memory. They are the greatest power of two that is at most
            192 for each MiB, between 65536 and 1048576. An instance with 2 GiB tracks 262144 connections.
          - A full table takes about a tenth of the memory. During a failover it takes up to a fifth, if both caches of conntrackd are full as well.
          - By default, C(nf_conntrack_tcp_timeout_time_wait) is 120, and 55 while an instance tracks 16000 connections or more. So after a failover,
            connections that were closed before it do not keep too many ports.
          - By default, C(nf_conntrack_udp_timeout) and C(nf_conntrack_udp_timeout_stream) are 350. For DNS (port 53), they are at most 30 and 120.
          - By default, C(nf_conntrack_tcp_be_liberal) is 1. So a connection survives although this instance did not see its last packets.
          - By default, C(nf_conntrack_acct) is 1. So C(evernat top) can show what each connection carries.
      router_replication:
        type: bool
        default: true
        description:
          - Whether conntrackd replicates the clients' connections to the standby, so that they survive a failover.
          - V(false) stops a conntrackd that this role has set up before. Set it for both instances. On a running cluster, a change restarts the NAT ENI
            on its instance, which takes as long as a switchover.
      router_sync_address:
        type: str
        default: ""
        description: Private IPv4 address of this instance's primary network interface. Needed with O(router_replication). The role provision sets it.
      router_sync_peer:
        type: str
        default: ""
        description: >-
          Private IPv4 address of the other instance's primary network interface. Needed with O(router_replication). The role provision sets it.
      router_sync_port:
        type: int
        default: 3780
        description: UDP port of the replication. Its traffic is neither encrypted nor authenticated, so only the other instance can reach it.
  verify:
    short_description: Verify the data path of an instance
    description:
      - Changes nothing. It fails if the loaded rules, routes or sysctl settings differ from the files that C(main) wrote.
      - It takes the variables of C(main).
    options: {}
