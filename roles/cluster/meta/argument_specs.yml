# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Make one cluster of two hosts, which keeps the interface on a healthy one
    description:
      - Installs Corosync, Pacemaker and the agents C(ocf:evernat:eni) and C(ocf:evernat:watch), and makes one cluster of two hosts.
        Then it writes Pacemaker's configuration, and waits until a host serves the interface.
      - Run it on both hosts in one play. A second run changes nothing. A change of settings does not move the interface.
    author:
      - evernat.aws contributors
    options:
      cluster_name:
        type: str
        required: true
        description: Name of the cluster.
      cluster_nodes:
        type: list
        elements: dict
        required: true
        description: The two hosts. With a host per zone there may be more, and each one stands in for the one before it.
        options:
          name:
            type: str
            required: true
            description: Name of the host in the inventory and in the cluster.
          address:
            type: str
            required: true
            description: Private IPv4 address of its primary interface.
          second_address:
            type: str
            default: ""
            description: >-
              IPv4 address of the host for a second Corosync link. You attach and configure the network interface for it, and open UDP 5406
              between the hosts. Set it for both hosts or for none.
          instance_id:
            type: str
            default: ""
            description: Id of the instance. Needed with O(evernat.aws.cluster#role:main:cluster_fencing=aws). The role provision sets it.
          zone:
            type: str
            default: ""
            description: Its availability zone, which C(evernat status) names. The role provision sets it.
          node_id:
            type: int
            description:
              - The node's ID in Corosync, from 1 to 32. By default its position in the list. It also determines the node's tunnel address and packet mark.
              - Set it for all nodes or for none, and never change it. The Terraform module sets it, so that removing a node does not renumber the others.
          interface_id:
            type: str
            description:
              - Id of the host's interface for the clients. This option and the next ones are for the playbook C(configure) and a host per zone.
              - The playbook works out O(cluster_services) and the other variables of the host from them.
          mac_address:
            type: str
            description: MAC address of that interface.
          private_ips:
            type: list
            elements: str
            description: >-
              Private IPv4 addresses of that interface. It needs one for its own clients, and one for those of the host before it in the list.
          subnet_cidr:
            type: str
            description: CIDR of that interface's subnet.
          public_ip:
            type: str
            description: Elastic IP of the host's own clients. A host without clients has none of this and the next options.
          allocation_id:
            type: str
            description: Allocation id of that Elastic IP.
          route_table_ids:
            type: list
            elements: str
            description: Ids of these clients' route tables. Empty or omitted if the Elastic IP has no clients yet.
          client_cidrs:
            type: list
            elements: str
            description: CIDRs of these clients. Empty or omitted if the Elastic IP has no clients yet.
      cluster_region:
        type: str
        required: true
        description: AWS region.
      cluster_eni_id:
        type: str
        required: true
        description: Id of the interface.
      cluster_eni_mac:
        type: str
        required: true
        description: MAC address of the interface.
      cluster_eni_ip:
        type: str
        required: true
        description: Private IPv4 address of the interface.
      cluster_subnet_cidr:
        type: str
        required: true
        description: CIDR of the interface's subnet.
      cluster_services:
        type: list
        elements: dict
        default: []
        description:
          - The services of a pair with a host per zone, in place of one interface that moves. The role provision sets them.
        options:
          name:
            type: str
            required: true
            description: The host in whose zone its clients are.
          home:
            type: str
            description: The host that serves it where both could. By default, the one after which it is called.
          public_ip:
            type: str
            required: true
            description: Its Elastic IP.
          allocation_id:
            type: str
            required: true
            description: Allocation id of the Elastic IP.
          route_table_ids:
            type: list
            elements: str
            required: true
            description: Ids of its clients' route tables. May be empty.
          mark:
            type: int
            required: true
            description: Mark of its clients' packets.
          client_cidrs:
            type: list
            elements: str
            description: CIDRs of its clients, for the role router.
          hosts:
            type: dict
            required: true
            description: >-
              For each host C(interface_id), C(mac_address), C(private_ip), C(peer_ip) and C(subnet) of its interface for the clients.
      cluster_hosts_replaced:
        type: bool
        default: false
        description:
          - Whether each host is in an Auto Scaling group of its own, which starts a new instance if the host is lost. The playbook C(site) sets it.
          - A host that a person stops then tells its group that it is to stay.
      cluster_managed_by:
        type: str
        choices: [site, configure, terraform]
        default: site
        description:
          - The tool that built the cluster. C(evernat status) suggests only fixes that apply to it.
          - The playbook C(configure) sets V(configure) unless the inventory sets a value. The Terraform module sets V(terraform).
          - With V(terraform), the instances replace default routes but never create one, so they do not need C(ec2:CreateRoute).
      cluster_home_after:
        type: int
        default: 300
        description:
          - Seconds for which a host that has come back must be able to serve, until the service of its own clients returns to it by a planned move.
            V(0) means that only the playbook C(evernat.aws.switchover) brings it back.
          - Only for a pair with a host per zone.
      cluster_authkey:
        type: str
        no_log: true
        default: ""
        description:
          - Corosync's key, exactly 256 printable ASCII characters. Keep it in a vault.
          - When empty, the hosts use the key that one of them has. If none has one, a key is created.
      cluster_token:
        type: int
        default: 1000
        description:
          - Milliseconds without a sign of a host, after which Corosync suspects a failure.
          - Together with O(cluster_consensus) it is the detection time. A host that pauses for longer may lose the interface.
          - C(docs/settings.md) of the collection says when to change it, and why.
      cluster_consensus:
        type: int
        default: 500
        description: >-
          Milliseconds after O(cluster_token) until Corosync declares a silent host lost. V(0) means Corosync's own default, 1.2 times the token.
      cluster_knet_ping:
        type: dict
        default: {interval: 200, timeout: 1000, pong_count: 2}
        description: >-
          Heartbeat of each Corosync link. When empty, Corosync derives it from O(cluster_token), which must then be 1000 or more. Corosync checks
          the heartbeat every 200 ms, so a shorter timeout can take a healthy link down.
        options:
          interval:
            type: int
            description: Milliseconds between two pings.
          timeout:
            type: int
            description: Milliseconds until a link is down.
          pong_count:
            type: int
            description: Answers until a link is up.
      cluster_wait_for_all:
        type: bool
        default: true
        description:
          - Whether a host that boots alone waits for the other one, if EC2 says that this one has the interface and runs.
          - If nobody has the interface, or a host that is off, the host serves alone after some seconds. With fencing, it always waits.
          - With a host per zone, no host waits.
      cluster_device_index:
        type: int
        default: 1
        description: Device index at which the interface is attached. If it is in use, the next free one is taken.
      cluster_endpoint:
        type: str
        default: ""
        description: URL of the EC2 API. When empty, the region's own.
      cluster_detach_grace:
        type: int
        default: 5
        description: Seconds that a detach may take before it is forced.
      cluster_holddown:
        type: int
        default: 10
        description: Seconds for which a host does not end a new attachment to the other host.
      cluster_route_table:
        type: int
        default: 100
        description: Number of the interface's routing table, as in the role router.
      cluster_rule_priority:
        type: int
        default: 100
        description: Priority of the interface's routing rules, as in the role router.
      cluster_start_timeout:
        type: int
        default: 180
        description: Seconds that a host may take until it serves the interface.
      cluster_stop_timeout:
        type: int
        default: 60
        description: Seconds that a host may take to give up the interface.
      cluster_monitor_interval:
        type: int
        default: 5
        description: Seconds between two checks of the interface. They read the host's own kernel, and call no API.
      cluster_data_path:
        type: str
        default: /usr/local/sbin/evernat-router
        description: >-
          Command that checks and restores the host's rules and kernel switches. The default is installed by the role router. C(check) lists what is
          missing and exits with 1, C(apply) restores it. When empty, only IP forwarding and a SNAT rule are checked.
      cluster_repair:
        type: bool
        default: true
        description:
          - Whether a host restores rules, kernel switches, addresses and routes that something has removed. It does so within one
            O(cluster_monitor_interval), and the interface does not move.
          - With V(false) each of these is a failure, and the interface is restarted or moved.
      cluster_check_interval:
        type: int
        default: 300
        description:
          - Seconds between two checks of what only the EC2 API can show. V(0) turns them off.
          - The active host checks the source/dest check, C(DeleteOnTermination), the Elastic IP, the security groups, the targets of the routes,
            and to which instance the interface is attached. Each check takes two API calls, and comes up to a fifth later, so that pairs do not
            call at the same time.
          - Differences are logged, and C(crm_mon) shows them as the reason of a degraded monitor. They never move the interface.
      cluster_repair_drift:
        type: list
        elements: str
        choices: [source_dest_check, delete_on_termination, elastic_ip, route]
        default: []
        description:
          - What the hosts may correct in AWS, if the checks of O(cluster_check_interval) find it changed.
          - V(elastic_ip) puts the Elastic IP back only if the interface has none and the address is not in use elsewhere.
            V(route) overwrites a default route that leads elsewhere.
          - The hosts' IAM role needs rights for it. The role provision gives them if it sees this variable, as it does with C(-e).
      cluster_eip_allocation_id:
        type: str
        default: ""
        description: Allocation id of the interface's Elastic IP, which the hosts check. The role provision sets it.
      cluster_security_group_ids:
        type: list
        elements: str
        default: []
        description: Ids of the interface's security groups, which the hosts check. The role provision sets them.
      cluster_route_table_ids:
        type: list
        elements: str
        default: []
        description: >-
          Ids of the route tables whose 0.0.0.0/0 leads to the interface. The hosts check these routes. The role provision sets the ids.
      cluster_path_targets:
        type: list
        elements: str
        default: []
        description:
          - Servers on the internet, as NAME:PORT, by which the hosts test their internet connection. When empty, they do not test it.
          - Both hosts open a TCP connection to each server every 2 seconds. The active host uses the interface's address, the standby its primary
            network interface.
          - An active host that has lost all servers for 10 seconds gives the interface up once, if the standby reaches one of them. If both hosts
            have lost them, or the state of the standby is unknown, nothing moves.
          - Name at least two servers that do not fail together and that allow so many connections. Do not name the EC2 API if the VPC has an
            endpoint for it, because that answers without the internet.
      cluster_path_holddown:
        type: int
        default: 600
        description: >-
          For this many seconds after taking the interface, a host keeps it even if no server of O(cluster_path_targets) answers.
      cluster_stickiness:
        type: int
        default: 1000
        description: >-
          Pacemaker's score for leaving the interface where it is. It must be above 0. Otherwise the interface would go back when a host returns.
      cluster_replication:
        type: bool
        description:
          - Whether connections are replicated to the standby. The default is the value of O(evernat.aws.router#role:main:router_replication).
      cluster_migration_threshold:
        type: int
        default: 3
        description:
          - After this many failed monitors of the interface, a host may not have it until O(cluster_failure_timeout) is over. V(0) means no limit.
          - A failed start excludes no host. The next start follows at once, on the other host if that one could take the interface.
      cluster_failure_timeout:
        type: int
        default: 60
        description: Seconds after which Pacemaker forgets a failure.
      cluster_timeout:
        type: int
        default: 240
        description: >-
          Seconds that the role waits until the hosts have formed a cluster, and then until a host serves the interface. It waits a quarter of this
          time for the replica to be complete.
      cluster_fencing:
        type: str
        choices: [none, aws]
        default: none
        description:
          - With V(aws), EC2 stops a lost host before the other one takes the interface. C(docs/how-it-works.md) of the collection says what
            this gives, and what it costs.
          - The hosts' IAM role needs more rights. The role provision gives them if it sees this variable, as it does with C(-e).
          - Debian's C(fence_aws) must resolve the name of the EC2 API, so the hosts' name servers must not depend on this NAT.
          - While another availability zone of the region is disrupted, C(fence_aws) may fail to fence a host, because EC2 may not answer its
            filtered query.
      cluster_fencing_delay:
        type: int
        default: 5
        description:
          - Seconds by which one host fences earlier than the other, so that never both are stopped. A failover from a lost host waits for two or
            three times as long.
      cluster_fencing_timeout:
        type: int
        default: 300
        description: >-
          Seconds that EC2 may take to stop a host. After that it is asked again. Until the host is stopped, nobody takes the interface.
  check_settings:
    short_description: Check the settings of a cluster
    description:
      - Checks what can be checked without a host. The playbook C(evernat.aws.site) does so before it creates anything.
      - It takes the variables of C(main).
    options: {}
  input:
    short_description: The former name of check_settings
    description: Use C(check_settings) in new playbooks.
    options: {}
  verify:
    short_description: Verify a running cluster
    description:
      - Changes nothing. It fails for each trouble that C(evernat status) shows on this host.
      - It also asks EC2, as a dry run, whether this host may attach and detach the interface, and whether it may read what the hosts check in AWS.
      - It verifies that the internet sees the Elastic IP, and compares the loaded rules, routes and kernel switches with their files.
      - It takes the variables of C(main).
    options:
      cluster_egress_url:
        type: str
        default: ""
        description:
          - URL that answers with the caller's address. The active host asks it from the interface's address.
          - The playbooks take it from C(verify_egress_url), which is V(https://checkip.amazonaws.com) unless you set it.
          - When empty, the address that the internet sees is not verified.
      cluster_egress_ip:
        type: str
        default: ""
        description: The Elastic IP that the internet should see. Needed with O(cluster_egress_url). C(evernat status) shows it.
  switchover:
    short_description: Move the interface to the standby
    description:
      - Makes a planned move. If the standby fails to take the interface, the former active host may take it back. Run it again to move back.
      - Refuses, before anything is changed, if the standby could not take the interface.
      - The playbook C(evernat.aws.switchover) verifies the whole pair before and afterwards. This entry point refuses if a host did not pass.
      - It takes the variables of C(main).
    options:
      cluster_switchover_from:
        type: str
        default: ""
        description:
          - A host that is to serve nobody. All that it serves goes to the other one.
          - The playbook takes it from C(switchover_from). When it and O(cluster_switchover_service) are empty, the interface goes to the other
            host, and each service goes home.
      cluster_switchover_service:
        type: str
        default: ""
        description: One service to be moved to the other host, by the name of its home. The playbook takes it from C(switchover_service).
  group_by_service:
    short_description: Group the hosts that have something to upgrade
    description:
      - Puts each host that has something to upgrade into the group C(evernat_standbys) or, if it is the active host, C(evernat_holders).
      - If all hosts serve, no two that stand in for each other are in one group. An odd number of hosts needs a third group, C(evernat_remaining).
      - Refuses if a host is missing, or if the standby could not take the interface.
      - It takes the variables of C(main).
    options:
      cluster_boot:
        type: str
        choices: [needed, always, never]
        default: needed
        description: When to reboot a host after its upgrade. V(needed) means for a new kernel, or if Debian requires it.
  look_for_upgrades:
    short_description: Look for packages to upgrade
    description:
      - Changes nothing. It finds out whether a host has packages to upgrade, or needs a reboot.
      - It takes the variables of C(main).
    options: {}
  sort:
    short_description: Group all hosts into standby and active host
    description:
      - Puts the standby into the group C(evernat_standbys), and the active host into C(evernat_holders).
      - Fails if a host is missing, or if none serves.
      - It takes the variables of C(main).
    options: {}
  upgrade:
    short_description: Upgrade Debian on the standby
    description:
      - Upgrades the packages, reboots the host if O(group_by_service:cluster_boot) requires it, and waits until it could take the interface again.
      - Refuses on the active host.
      - The playbook C(evernat.aws.upgrade) runs it on one host after the other, with a planned move in between. It does not change agents and
        settings. C(evernat.aws.site) does.
      - It takes the variables of C(main).
    options:
      cluster_boot_timeout:
        type: int
        default: 600
        description: Seconds that a host may take to reboot.
