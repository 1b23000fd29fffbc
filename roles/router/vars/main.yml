# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Internal variables of the router role, for its tasks and templates: paths, shell snippets and conntrack sizing.
# __router_wanted holds the validated role variables.
__router_command: /usr/local/sbin/evernat-router
# Routing rules and tables, tunnels, and replication peers (plugins/plugin_utils/_router_plan.py).
__router_plan: "{{ __router_wanted | evernat.aws.router_plan }}"
__router_firewall: "{{ __router_plan.firewall }}"
__router_rules: "/etc/evernat/{{ 'iptables.chains' if __router_firewall == 'iptables' else 'nftables.rules' }}"
__router_validate_rules:
  iptables: iptables-restore --noflush --test %s
  nftables: nft --check --file %s
# The fast path is an nftables flowtable, kept in tables separate from the NAT rules. See templates/evernat-router.sh.j2.
__router_has_fast_path: "{{ __router_wanted.fast_path | bool }}"
__router_fast_path: /etc/evernat/fast-path.rules
# The egress filter. __router_wanted.egress is JSON, or empty if the filter is off. See plugins/plugin_utils/_egress/plan.py for __router_egress.
__router_has_egress: "{{ __router_wanted.egress != '' }}"
__router_egress: "{{ __router_wanted.egress | from_json | evernat.aws.egress_plan(__router_client_groups) if __router_has_egress else {} }}"
__router_client_groups: "{{ (__router_plan.assigned or __router_plan.services) + [__router_plan.shared] }}"
__router_egress_rules: /etc/evernat/egress.rules
__router_egress_policy: /etc/evernat/egress.json
__router_egress_exemption: /var/lib/evernat-egress-exemption
__router_egress_revoke: /usr/local/bin/evernat egress-revoke
__router_egress_unit: /etc/systemd/system/evernat-egress.service
# NAT64. See templates/nat64.rules.j2 for the path of a packet.
__router_has_nat64: "{{ __router_wanted.nat64 | bool }}"
__router_nat64_command: /usr/local/sbin/evernat-nat64
__router_nat64_rules: /etc/evernat/nat64.rules
__router_nat64_conf: /etc/evernat/tayga.conf
__router_nat64_program: /usr/local/lib/evernat-nat64-connections.py
__router_nat64_unit: /etc/systemd/system/evernat-nat64.service
__router_nat64_state: /run/evernat-nat64  # the common part of several file names
__router_nat64_user: evernat-nat64
__router_nat64_prefix: 64:ff9b::/96
# TAYGA refuses private IPv4 addresses in the well-known prefix, so it gets this one. Both have the same Internet checksum.
__router_nat64_inner_prefix: fd64:029b::/96
__router_nat64_icmp_source: 192.0.0.8  # reserved for ICMP errors from nodes without an address (RFC 7600)
__router_sysctl: /etc/sysctl.d/60-evernat.conf
__router_network: /etc/systemd/network/05-evernat.network
# Wait for cloud-init's hotplug hook to finish. The hook itself waits at most 30 s for EC2.
__router_wait_for_hotplug: >-
  timeout 60 sh -c "while systemctl show --property=ActiveState cloud-init-hotplugd.service | grep -qx ActiveState=activating; do sleep 0.2; done"
# When networkd reloads, it deletes routing rules that lack `protocol kernel`, as those of version 0.1.0 do. Replace each such rule of the
# NAT routing tables with a protected copy. Each line of evernat-router.added ends with a table, and `ip rule del` deletes the older of two matches.
__router_protect_rules: >-
  for table in $(grep -so "[0-9]*$" /run/evernat-router.added | sort -u);
  do ip -details rule show table $table | sed -n "s/:\(.*\) proto unspec *$/\1/p"; done |
  while read -r rule; do ip rule add priority $rule protocol kernel && ip rule del priority $rule; done
# Remove all addresses and routes from the ENI for client traffic. networkd may still be applying cloud-init's configuration and leave an address
# there, which Pacemaker would take for a half-started resource. Skipped once evernat-router.service runs, because the node may then be active.
# With Elastic IP failover, leave the link down, as after a boot, so that it receives nothing until the cluster has configured it.
__router_flush_links: >-
  systemctl --quiet is-active evernat-router.service || { sleep 2;
  for link in $(ip -oneline link | grep -iE "{{ __router_macs | join("|") }}" | cut -d : -f 2 | cut -d @ -f 1);
  do ip address flush dev $link; ip route flush dev $link;{{ ' ip link set $link down;' if __router_wanted.services else '' }} done; }
# A wrapper script that runs a command and then reloads the NAT rules. It wraps the commands of Debian's firewall services listed below.
__router_around: /usr/local/sbin/evernat-around
__router_other_services:
  nftables:
    ExecStart: /usr/sbin/nft -f /etc/nftables.conf
    ExecReload: /usr/sbin/nft -f /etc/nftables.conf
    ExecStop: /usr/sbin/nft flush ruleset
  netfilter-persistent:
    ExecStart: /usr/sbin/netfilter-persistent start
    ExecStop: /usr/sbin/netfilter-persistent stop
__router_eni_ips: "{{ __router_wanted.eni_ip ~ ('' if __router_wanted.eni_last_ip == __router_wanted.eni_ip else '-' ~ __router_wanted.eni_last_ip) }}"
# The source ports of a NAT gateway. Network ACLs usually admit replies only to these.
__router_nat_ports: 1024-65535
__router_tunnel: evernat
__router_tunnel_port: 4789
__router_macs: "{{ __router_plan.macs }}"
# Size of the conntrack table: 128 entries per MiB of the instance type's nominal memory (the kernel reports slightly less).
# It is rounded to a power of two, so that it stays the same when a new kernel reports a few MiB more or less.
__router_memory_flows: "{{ (2 ** (((ansible_facts.memtotal_mb | int * 192) | log(2)) | int)) | int }}"
__router_flows: "{{ [[__router_memory_flows | int, 65536] | max, 1048576] | min }}"
# tcp_be_liberal: after a failover, a connection is ahead of the TCP window that this kernel has recorded.
# acct: `evernat top` needs counters, which a connection has only if accounting was on when it opened.
# udp_timeout: RFC 4787 (REQ-5) recommends five minutes or more, and a NAT gateway allows 350 s. For DNS, see templates/dns-timeouts.sh.j2.
__router_conntrack: >-
  {{ {'nf_conntrack_max': __router_flows | int, 'nf_conntrack_buckets': __router_flows | int, 'nf_conntrack_tcp_be_liberal': 1, 'nf_conntrack_acct': 1,
      'nf_conntrack_udp_timeout': 350, 'nf_conntrack_udp_timeout_stream': 350}
     | combine(__router_wanted.conntrack) }}
__router_connections_program: /usr/local/lib/evernat-connections.py
__router_ports_program: /usr/local/lib/evernat-ports.py
__router_ports_unit: /etc/systemd/system/evernat-ports.service
__router_conntrackd_conf: /etc/conntrackd/conntrackd.conf
__router_conntrackd_unit: /etc/systemd/system/conntrackd.service.d/evernat.conf
# Name of the link with the primary address, for conntrackd.
__router_sync_link: >-
  {{ ansible_facts | dict2items | selectattr('value.device', 'defined') | selectattr('value.ipv4.address', 'defined')
     | selectattr('value.ipv4.address', 'equalto', __router_wanted.sync_address) | map(attribute='value.device') | first | default('') }}
# conntrackd's limits scale with the kernel's: twice as many entries, because it keeps dead ones for a while, and buffer bytes for bursts of events.
__router_sync_entries: "{{ __router_conntrack.nf_conntrack_max | int * 2 }}"
# conntrackd commits 8,192 buckets per step. After a commit of a single step, it ignores all further commits and flushes.
__router_sync_hash: "{{ [(__router_conntrack.nf_conntrack_max | int / 4) | int, 16384] | max }}"
__router_sync_burst: "{{ [[__router_conntrack.nf_conntrack_max | int * 64, 8388608] | max, 67108864] | min }}"
# The client networks, in the order that keeps the test clients at their addresses (plugins/plugin_utils/_router_probe.py).
# A new instance gets the record from its peers. With Terraform it runs alone, so the rollout passes the records from the bucket.
__router_probe_record: /etc/evernat/test-networks.json
__router_stored_records: []
__router_peer_records: >-
  {{ ansible_play_hosts | map('extract', hostvars, '__router_forward') | select('defined') | selectattr('address', 'defined')
     | selectattr('address', 'in', __router_wanted.hosts or [__router_wanted.sync_peer]) | map(attribute='test_networks') | list }}
__router_all_records: "{{ [__router_forward.test_networks] + __router_peer_records + __router_stored_records }}"
__router_has_read_records: "{{ __router_forward.test_networks is defined }}" # tasks/check_forward.yml reads them
__router_probe: "{{ __router_wanted | evernat.aws.router_probe(__router_all_records if __router_has_read_records else []) }}"
# Whether Terraform's hand_over is set. Its rollout passes the value, for tasks/check_forward.yml.
__router_hands_over: false
# Whether an enforcing egress filter stops the run. Terraform's plan has already shown that the variable is gone.
__router_keeps_filter: "{{ __router_wanted.egress_is_unset and not __router_wanted.egress_is_planned }}"
# Whether a cutover is about to bring an Elastic IP. The provision role sets __provision_cutover.
__router_changes_egress_ip: "{{ __provision_cutover | default([]) | select('match', 'eipalloc-') | list | length > 0 }}"
# The files that show an installed egress filter or NAT64.
__router_feature_files: ["{{ __router_egress_policy }}", "{{ __router_nat64_command }}"]
# Whether the node needs none of the optional steps in tasks/all_steps.yml. tasks/check_forward.yml registers __router_forward.
__router_is_plain: >-
  {{ not (__router_has_egress or __router_has_nat64 or __router_changes_egress_ip or __router_forward.found | default(true)) }}
