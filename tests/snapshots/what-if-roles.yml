# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Role branches that no scene covers. expressions.py describes the case format.

# --- router
several addresses, and no replication:
  role: router
  with: {router_eni_last_ip: 10.0.1.102, router_replication: false}
  shows: [iptables.rules.j2]
another port for the replication, and other marks and tables:
  role: router
  with: &others {router_sync_port: 4000, router_mark: 96, router_table: 7, router_rule_priority: 900}
  shows: [iptables.rules.j2, nftables.rules.j2, fast-path.rules.j2]
the same with a host per zone:
  role: router
  zones: true
  with: *others
  shows: [services.rules.j2, evernat-router.sh.j2]
a host per zone without replication:
  role: router
  zones: true
  with: {router_replication: false}
  shows: [services.rules.j2, evernat-router.sh.j2]
the egress filter in monitor mode, in multi-AZ:
  role: router
  zones: true
  with: {router_egress: "mode=monitor"}
  shows: [fast-path.rules.j2, __router_egress]
an egress filter that is off but has a list:
  role: router
  with: {router_egress: {mode: "off", allow: [a.example]}}
  shows: [fast-path.rules.j2, evernat-router.sh.j2, __router_has_egress]
a host with little memory:
  role: router
  with: {ansible_facts: {memtotal_mb: 200, ens5: {device: ens5, ipv4: {address: 10.0.1.11}}}}
  shows: &sizes [__router_flows, __router_sync_entries, __router_sync_hash, __router_sync_burst, __router_sync_link]
a host with much memory, and a small table of the user's:
  role: router
  with: {ansible_facts: {memtotal_mb: 65000, ens5: {device: ens5, ipv4: {address: 10.0.1.11}}}, router_conntrack: {nf_conntrack_max: 16384}}
  shows: *sizes
a large table of the user's:
  role: router
  with: {router_conntrack: {nf_conntrack_max: 4194304}}
  shows: *sizes
the rules are not as the files say:
  role: router
  with: {__router_check: {rc: 1, stdout: "a rule is missing\nforwarding is off"}}
  shows: [verify.yml: Check the data path]
the command that checks the rules fails by itself:
  role: router
  with: {__router_check: {rc: 2, stdout: "", stderr: nft is missing}}
  shows: [verify.yml: Check the data path]

# --- cluster: settings
Corosync's and Pacemaker's own values:
  role: cluster
  with: {cluster_consensus: 0, cluster_knet_ping: {}, cluster_migration_threshold: 0}
  shows: [corosync.conf.j2, constraints.xml.j2]
second links:
  role: cluster
  with:
    cluster_nodes: &linked [{name: nat-a, address: 10.0.1.11, second_address: 10.0.7.11}, {name: nat-b, address: 10.0.1.12, second_address: 10.0.7.12}]
    __cluster_initial_state: &other_link
      stdout: |
        cluster_name: nat
        installed
        key 1234
        nodelist.node.0.ring0_addr (str) = 10.0.1.11
        nodelist.node.0.ring1_addr (str) = 10.0.7.11
        nodelist.node.1.ring1_addr (str) = 10.0.7.99
  shows: [corosync.conf.j2, __cluster_old_addresses, &prepare {configure/all_steps.yml: Prepare the existing installation}]
second links are to go:
  role: cluster
  with: {__cluster_initial_state: *other_link}
  shows: [__cluster_old_addresses, *prepare]
Corosync is to forget a host:
  role: cluster
  with: {cluster_nodes: *linked, __cluster_left_out: [nat-b], __cluster_second_addresses: []}
  shows: [corosync.conf.j2]
two zones:
  role: cluster
  zones: true
  shows: &quorum [__cluster_needs_no_quorum, __cluster_may_serve_alone, __cluster_attaches, __cluster_hands_over, __cluster_packages]
two zones that run, and whose hosts nobody replaces:
  role: cluster
  zones: true
  with: {__cluster_initial_state: {stdout: "cluster_name: nat\nkey 1234\nstarted"}}
  shows: [configure/corosync.yml: Configure and start Corosync and Pacemaker]
NAT64 with Elastic IP failover:
  role: cluster
  zones: true
  with: {cluster_nat64: true, __cluster_initial_state: {stdout: "cluster_name: nat\nkey 1234\nstarted"}}
  shows: [configure/corosync.yml: Configure and start Corosync and Pacemaker]
two zones with fencing, on Debian 12:
  role: cluster
  zones: true
  with:
    cluster_fencing: aws
    cluster_nodes: &fenced
      - {name: nat-a, address: 10.0.1.11, instance_id: i-0000000000000000a}
      - {name: nat-b, address: 10.0.3.11, instance_id: i-0000000000000000b}
    ansible_facts: {distribution_major_version: "12"}
  shows: *quorum
fencing with other times, on Ubuntu 24.04:
  role: cluster
  with: {cluster_fencing: aws, cluster_nodes: *fenced, cluster_fencing_delay: 7, cluster_fencing_timeout: 111, ansible_facts: {distribution_major_version: "24"}}
  shows: [__cluster_packages, __cluster_fence_devices, properties.xml.j2, pacemaker.service.conf.j2, corosync.service.conf.j2]

# --- cluster: existing node state
both hosts have the key that is wanted:
  role: cluster
  with:
    cluster_authkey: &key "\
      0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\
      0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
    __cluster_initial_state: {stdout: "key 2f8ab27c794db6afcc4f795f819f1d1c0d90fe357d0584cb0c38710838013aa5  -"}  # checkov:skip=CKV_SECRET_6:The hash of the example above.
  shows: [__cluster_has_key]
both hosts have another key than is wanted:
  role: cluster
  with: {cluster_authkey: *key, __cluster_initial_state: {stdout: key 1234}}
  shows: [__cluster_has_key]
the hosts have different keys, and only the second one's is whole:
  role: cluster
  with: {__cluster_authkey_length: 4, __cluster_initial_state: {stdout: "new none\nkey 1234"}, __cluster_slurped: {content: b2xkMQo=}}
  peer: {__cluster_initial_state: {stdout: key 5678}, __cluster_slurped: {content: b2xkMg==}}
  shows: [__cluster_has_key, __cluster_key]
the nodes have different keys, none is active, and the first one's is newer:
  role: cluster
  with: &newer_key {__cluster_authkey_length: 4, __cluster_initial_state: {stdout: "key 1234\nwritten 100"}, __cluster_slurped: {content: b2xkMQ==}}
  peer: {__cluster_initial_state: {stdout: "key 5678\nwritten 99"}, __cluster_slurped: {content: b2xkMg==}}
  shows: [__cluster_key]
the nodes have different keys, and the second one is active:
  role: cluster
  with: *newer_key
  peer: {__cluster_initial_state: {stdout: "key 5678\nwritten 99\nserves"}, __cluster_slurped: {content: b2xkMg==}}
  shows: [__cluster_key]
no node has a key:
  role: cluster
  with: &no_key {__cluster_initial_state: {stdout: new 1234}}
  shows: [__cluster_key]
no node in the run has a key, and one is absent:
  role: cluster
  with: {<<: *no_key, ansible_play_hosts: [nat-a]}
  shows: [__cluster_key]
a node without clients is alone with an old key:
  role: cluster
  with: &isolated
    __cluster_initial_state: {stdout: "running\nmembers nat-a"}
    __cluster_state: {files: [/etc/corosync/authkey]}
    __cluster_status: {stdout: {hosts: [{name: nat-a, serves: false}, {name: nat-b, serves: false}], under_way: null}}
  shows: &rejoin
    - configure/all_steps.yml: Rejoin nodes that have different keys
    - configure/rejoin.yml: Restart an isolated node
    - configure/rejoin.yml: Change the key of the other nodes
    - configure/all_steps.yml: Change the key of the running cluster
a node with an old key is alone, and has taken over during the run:
  role: cluster
  with: {<<: *isolated, __cluster_status: {stdout: {hosts: [{name: nat-a, serves: true}, {name: nat-b, serves: false}]}}}
  shows: *rejoin
an active node is alone with an old key:
  role: cluster
  with: {__cluster_initial_state: {stdout: "running\nmembers nat-a\nserves"}, __cluster_state: {files: [/etc/corosync/authkey]}}
  shows: *rejoin
an earlier run has written the key, and ended:
  role: cluster
  with: {__cluster_initial_state: {stdout: "running\nolder than its key\nmembers nat-a nat-b"}, __cluster_state: {files: []}}
  shows: &unread [__cluster_runs_with_old_key, __cluster_has_unread_conf, configure/all_steps.yml: Change the key of the running cluster]
an earlier run has written the settings, and ended:
  role: cluster
  with: {__cluster_initial_state: {stdout: "running\nolder than its settings"}, __cluster_state: {files: []}}
  shows: *unread
this run would write the key:
  role: cluster
  with: {__cluster_initial_state: {stdout: "running\nmembers nat-a nat-b"}, __cluster_state: {files: [/etc/corosync/authkey]}, ansible_check_mode: true}
  shows: *unread
this run has written the settings:
  role: cluster
  with: {__cluster_initial_state: {stdout: running}, __cluster_state: {files: [/etc/corosync/corosync.conf]}}
  shows: *unread
both nodes have their configuration and key:
  role: cluster
  with: &steady {__cluster_initial_state: {stdout: "cluster_name: nat\nkey 1\nmembers nat-a nat-b"}}
  peer: *steady
  shows: [__cluster_is_steady]
only the peer has yet to load its key:
  role: cluster
  with: *steady
  peer: {__cluster_initial_state: {stdout: "cluster_name: nat\nkey 1\nolder than its key\nmembers nat-a nat-b"}}
  shows: [__cluster_is_steady]
only the peer has an old address of this node:
  role: cluster
  with: *steady
  peer: {__cluster_initial_state: {stdout: "cluster_name: nat\nkey 1\nnodelist.node.0.ring0_addr (str) = 10.0.1.99\nmembers nat-a nat-b"}}
  shows: [__cluster_is_steady]
Corosync runs, and neither it nor Pacemaker is enabled:
  role: cluster
  with: {__cluster_initial_state: {stdout: "installed\nrunning\nmembers nat-b nat-a\nknown nat-d nat-a nat-c"}}
  shows: [__cluster_was_installed, __cluster_was_started, __cluster_had_members, __cluster_removed_nodes]
a third host joins:
  role: cluster
  with:
    __cluster_is_ring: true
    __cluster_initial_state: {stdout: "cluster_name: nat\ninstalled\nkey 1234\nmembers nat-a\nknown nat-a nat-d"}
  shows: [__cluster_grows, __cluster_removed_nodes, *prepare]
all three hosts are members:
  role: cluster
  with: {__cluster_is_ring: true, __cluster_initial_state: {stdout: members nat-b nat-a}}
  shows: [__cluster_grows]
the one of three hosts that joins:
  role: cluster
  with: {__cluster_is_ring: true, __cluster_initial_state: {stdout: installed}}
  shows: [__cluster_grows]
a replaced host is still a member, in check mode:
  role: cluster
  with:
    ansible_check_mode: true
    __cluster_initial_state: {stdout: "ring0_addr (str) = 10.0.1.11\nring0_addr (str) = 10.0.1.99"}
    __cluster_partition: {stdout: nat-a nat-b}
  shows:
    - configure/prepare.yml: Remove the old addresses from Corosync
    - configure/replaced_host.yml: Check that the replaced node has left the cluster

# --- cluster: switchovers and upgrades
the first host has failed earlier in the run:
  role: cluster
  with: {ansible_play_hosts: [nat-b], __cluster_status: {stdout: {holder: nat-b}}}
  shows:
    - __cluster_is_coordinator
    - __cluster_new_host
    - check_switchover.yml: Check that the standby can take over
    - switchover.yml: Run the switchover
    - &whole {sort.yml: Check that all nodes are present and one is active}
the second host serves:
  role: cluster
  with: {__cluster_status: {stdout: {holder: nat-b}}, __cluster_upgrades: {unfinished: []}}
  shows: [__cluster_new_host, __cluster_upgrade_group]
the active host has an unfinished installation:
  role: cluster
  with: {__cluster_status: {stdout: {holder: nat-a, hosts: [{name: nat-a, serves: true}]}}, __cluster_upgrades: {unfinished: [nftables]}}
  shows: [__cluster_upgrade_group]
the host that is named does not serve:
  role: cluster
  with: {cluster_switchover_from: nat-a, __cluster_status: {stdout: {holder: nat-b}}}
  shows: [__cluster_new_host]
two of three hosts have failed earlier in the run:
  role: cluster
  with: {__cluster_absent: [nat-b, nat-c]}
  shows: [__cluster_absent_line]
the host does not answer:
  role: cluster
  with: {__cluster_status: {stdout: ""}}
  shows: [__cluster_members, __cluster_new_host, *whole]
the host knows nothing of the cluster:
  role: cluster
  with: {__cluster_status: &nothing {stdout: {served: null, holder: null, hosts: null, services: null, troubles: null}}}
  shows: [__cluster_members, __cluster_serving, __cluster_active_node, __cluster_new_host]
one host has all services, and the other one is offline:
  role: cluster
  with:
    __cluster_status:
      stdout:
        served: true
        services: [{holder: nat-a}, {holder: nat-a}]
        hosts: [{name: nat-a, online: true, serves: true}, {name: nat-b, online: false, serves: false}]
  shows: [__cluster_active_node, __cluster_members]
a host has only services to restart:
  role: cluster
  with: {__cluster_upgrades: {<<: &current {packages: [], unfinished: [], restarts: [], reboot_reasons: []}, restarts: [corosync.service]}}
  shows: [__cluster_has_upgrades, __cluster_wants_boot]
a host only needs a reboot:
  role: cluster
  with: {__cluster_upgrades: {<<: *current, reboot_reasons: [its kernel is old]}}
  shows: [__cluster_has_upgrades, __cluster_wants_boot]
a host has nothing to upgrade:
  role: cluster
  with: {__cluster_upgrades: *current}
  shows: &upgrades [__cluster_has_upgrades, __cluster_wants_boot, playbooks/upgrade.yml: Report pending upgrades]
a host has nothing to upgrade, and is always to boot:
  role: cluster
  with: {__cluster_upgrades: *current, cluster_boot: always}
  shows: *upgrades
a host needs a reboot, and is never to boot:
  role: cluster
  with: {__cluster_upgrades: {<<: *current, packages: [libc6], reboot_reasons: [its kernel is old]}, cluster_boot: never}
  shows: *upgrades
both hosts have an unfinished installation:
  role: cluster
  with: {groups: {evernat_hosts: [nat-a, nat-b], evernat_unfinished_active: [nat-a], evernat_unfinished_standbys: [nat-b]}}
  shows: [playbooks/upgrade.yml: Repair unfinished installations]
only the host that serves has something to upgrade:
  role: cluster
  with: {groups: {evernat_hosts: [nat-a, nat-b], evernat_upgrades: [nat-a], evernat_holders: [nat-a]}}
  shows: &plays [playbooks/upgrade.yml: Upgrade the standby, playbooks/upgrade.yml: Upgrade the active node]
only the standby has something to upgrade:
  role: cluster
  with: {groups: {evernat_hosts: [nat-a, nat-b], evernat_upgrades: [nat-a], evernat_standbys: [nat-a]}}
  shows: *plays

# --- monitoring
a topic alone:
  role: monitoring
  with: {monitoring_topic_arn: "arn:aws:sns:eu-west-1:123456789012:nat"}
  shows: &watched [setup.yml: Set up metrics and events]
the node exporter alone:
  role: monitoring
  with: {monitoring_exporters: [node]}
  shows: *watched
the cluster's exporter and CloudWatch alone:
  role: monitoring
  with: {monitoring_exporters: [hacluster], monitoring_cloudwatch_namespace: NAT}
  shows: *watched

# --- provision
only one host was configured:
  role: provision
  with: {__provision_result: {hosts: [{name: nat-a}, {name: nat-b}], has_alarms: true}}
  peer: {__cluster_forwarding: {}, inventory_hostname: nat-b}
  shows: [__provision_configured_nodes, set_routes.yml: Point the client default routes to the cluster, alarms.yml: Select the steps for the CloudWatch alarms]
the hosts look for drift each second:
  role: provision
  with: {cluster_check_interval: 1}
  shows: [provision_drift_check]
the hosts' settings need rights:
  role: provision
  with:
    cluster_check_interval: 0
    cluster_repair_drift: [route]
    cluster_fencing: aws
    monitoring_topic_arn: arn:aws:sns:eu-west-1:123456789012:nat
    monitoring_cloudwatch_namespace: NAT
  shows: [provision_drift_check, provision_repair_drift, provision_fencing, provision_topic_arn, provision_cloudwatch_namespace]
the hosts' settings are texts, as -e gives them:
  role: provision
  with: {cluster_check_interval: "0"}
  shows: [provision_drift_check]
the hosts have Ubuntu:
  role: provision
  with: {provision_system: ubuntu-24.04}
  shows: [__provision_systems, provision_image_owner, provision_image_name, provision_ssh_user]
the owner of the VPC was asked for the routes:
  role: provision
  with: {__provision_routed: {asked_route_table_ids: [rtb-a, rtb-b]}}
  shows: [verify_resources.yml: Verify the cluster in AWS]
a node waits for a cutover:
  role: provision
  with:
    item: {name: nat-a, pair: nat-b, connection: {ansible_host: 203.0.113.8, groups: [evernat_hosts]}, variables: {cluster_name: my-nat}}
    groups: {all: []}
  peer: {__provision_result: {cutover: [rtb-a]}}
  shows: [inventory.yml: Add the instances to the inventory]
a user's own playbook puts the routes first:
  role: provision
  shows: [__provision_configured_nodes, set_routes.yml: Point the client default routes to the cluster]
only the second of two pairs has something to remove:
  role: provision
  with: {__provision_removal: {goes: []}, __provision_wait: "10"}
  peer: {__provision_removal: {goes: [an instance]}}
  shows: [teardown.yml: Pause to allow canceling]
only the first of two pairs has something to remove:
  role: provision
  with: {__provision_removal: {goes: [an instance]}, __provision_wait: 1}
  peer: {__provision_removal: {goes: []}}
  shows: [teardown.yml: Pause to allow canceling]
there is nothing to remove:
  role: provision
  with: {__provision_removal: {goes: []}, __provision_wait: 10}
  shows: [teardown.yml: List the resources to remove, teardown.yml: Pause to allow canceling]

# --- trial
a trial of spot instances, with several runs:
  role: trial
  with: {provision_spot: true, trial_instance_type: t3.nano}
  shows: [__trial_plan, __trial_minutes_all, __trial_type]
a trial of a host per zone, with a service away from home:
  role: trial
  with:
    __trial_turn: 3
    __provision_result: {hosts: [{variables: {cluster_services: [{name: nat-a, route_table_ids: [rtb-a]}, {name: nat-b, route_table_ids: [rtb-b]}]}}]}
    __trial_status: {stdout: {services: [{name: nat-a, home: nat-a, holder: nat-a}, {name: nat-b, home: nat-b, holder: nat-a}]}}
  shows:
    - __trial_service
    - __trial_service_status
    - wait_until_healthy.yml: Fail back to the preferred nodes
    - wait_until_healthy.yml: Wait until the cluster is healthy after failback
    - measure.yml: Time the EC2 calls of a failover
a trial would terminate a node that nothing replaces:
  role: trial
  with: {__trial_faults: [terminate], __trial_hosts: [nat-a, nat-b], __trial_scaling_groups: {nat-a: nat-a}}
  shows: [find.yml: Check that a terminated instance would be replaced]
nobody serves:
  role: trial
  with: {__trial_status: {stdout: {served: false, hosts: []}}}
  shows: &sound [wait_until_healthy.yml: Wait until the cluster is healthy]
the host knows nothing of the pair:
  role: trial
  with: {__trial_status: *nothing}
  shows: [__trial_service_status, __trial_is_away, __trial_troubles, wait_until_healthy.yml: Wait until the cluster is healthy]
a host is not ready:
  role: trial
  with: {__trial_status: {stdout: {served: true, hosts: [{ready: true}, {ready: false}]}}}
  shows: *sound
the pair has troubles that do not matter to a trial:
  role: trial
  with: {__trial_status: {stdout: {served: true, hosts: [], troubles: [{kind: updates}, {kind: reboot}, {kind: throttled}, {kind: rights}]}}}
  shows: *sound
the trial's traffic fails:
  role: trial
  with:
    item: [{settled: false, probes: 9}, i-client]
    __trial_found: {troubles: []}
    __trial_status: {stdout: {egress: null}}
  shows: [fault.yml: Check that the client's traffic flows]
a trial despite troubles:
  role: trial
  with:
    trial_despite_troubles: true
    __trial_runs_done: [{}]
    __trial_found: {troubles: [{text: AWS tracks the flows}]}
    __trial_status: {stdout: {served: true, hosts: [], replicated: null, troubles: [{kind: replication, text: It lags, remedy: wait}]}}
  shows:
    - wait_until_healthy.yml: Wait until the cluster is healthy
    - fault.yml: Wait until all connections of the client are open
    - __trial_causes
    - playbooks/trial.yml: Verify the cluster before starting
the user names the image:
  role: trial
  with: {__provision_wanted: {image_id: ami-mine}, __trial_new_images: {images: []}}
  shows: [image.yml: Find the AMI for new nodes]
the hosts' image was made of a host:
  role: trial
  with: {__trial_images: {images: [{image_id: ami-of-host, tags: {"evernat:pair": nat}}]}}
  shows: [image.yml: Fall back to the AMI for new nodes]
the hosts' image is there:
  role: trial
  with: {__trial_images: {images: [{image_id: ami-debian, tags: {}}]}}
  shows: [image.yml: Fall back to the AMI for new nodes]
EC2 refuses to tell of the hosts' image:
  role: trial
  with: {__trial_images: {msg: denied}}
  shows: [__trial_plain_images]
a trial in check mode, of hosts with private addresses:
  role: trial
  with: {ansible_check_mode: true, ansible_host: 10.0.1.10, __trial_active_node: nat-a, __trial_found: {hosts: [{private_ip: 10.0.1.10}]}}
  shows: [main.yml: Inject the faults, __trial_address_of]
a trial ends before its first fault:
  role: trial
  with:
    __trial_runs_done: []
    __trial_failure: "Start the server: no capacity"
    __trial_fault_result: {unreachable: true, msg: ssh has no route}
    __trial_measured: {stdout: "", stderr: "EC2 refuses.\n"}
  shows: [main.yml: Report the results, main.yml: Fail if the trial ended early, __trial_unreached, __trial_ec2]
a trial's client has no stable connection, and no ICMP error came:
  role: trial
  with:
    __trial_before: {results: [&silent {settled: false, probes: 0, moment: 0}, *silent]}
    __trial_causes: []
    __trial_has_icmp_errors: false
    item: [*silent, *silent]
  shows: [__trial_icmp, fault.yml: Check that the client's traffic flows, fault.yml: Fetch the client measurements]
an ICMP error came to a client:
  role: trial
  with: {__trial_has_icmp_errors: true}
  shows: [__trial_icmp]
a host does not answer whether the pair is sound:
  role: trial
  with: {__trial_status: {stdout: "", unreachable: true, msg: first}, __cluster_move: {unreachable: true, msg: second}}
  shows: [__trial_cluster_report, __trial_unreached]
a host does not answer for a planned move:
  role: trial
  with: {__trial_status: {unreachable: false}, __cluster_move: &lost {unreachable: true, msg: ssh has no route}}
  shows: [__trial_unreached]
a host does not answer for the clients before a fault:
  role: trial
  with: {__trial_before: {results: [{}, *lost]}}
  shows: [__trial_unreached]
a host does not answer for the clients after a fault:
  role: trial
  with: {__trial_after: {results: [{}, *lost]}}
  shows: [__trial_unreached]
a trial of a Terraform cluster without replication:
  role: trial
  with:
    __trial_owner: nat-1
    __trial_found: {troubles: [{text: AWS tracks the flows}]}
    __trial_status: {stdout: {replicated: null}}
  shows: [__trial_causes]
a pair has two troubles:
  role: trial
  with:
    __trial_found: {troubles: []}
    __trial_status: {stdout: {troubles: [{kind: drift, text: A route is gone, remedy: run site}, {kind: barred, text: It is barred, remedy: wait}]}}
  shows: [__trial_causes]
