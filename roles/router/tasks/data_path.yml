# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install a node's NAT data path (sysctl settings, firewall rules, policy routing) and conntrackd, which replicates connections to the standby.
# Used by setup.yml and all_steps.yml. The lists of files are defined under `vars` below, and the other __router_* variables in vars/main.yml.
- name: Set up the data path
  evernat.aws.host_state:
    packages: >-
      {{ [__router_firewall, 'iproute2', 'procps', 'nftables'] | unique + (['conntrackd', 'conntrack'] if __router_replicates else []) }}
    files: "{{ __router_other_tools + __router_data_path + __router_other_rules + __router_replication + __router_digests }}"
    services:
      - name: evernat-router.service
        restart_for: "{{ __router_data_path | map(attribute='path') | list + [__router_nat64_command] }}"
        check: "{{ __router_command }} check"
      # Without replication, stop conntrackd only if this role set it up. `if_exists` skips an item unless the given path exists.
      - name: conntrackd.service
        started: "{{ __router_replicates }}"
        restart_for: ["{{ __router_conntrackd_unit }}", "{{ __router_conntrackd_conf }}"]
        if_exists: "{{ '/' if __router_replicates else __router_conntrackd_unit }}"  # '/' always exists
      # With three or more nodes, a second conntrackd replicates with the second neighbor (__router_second).
      - name: conntrackd-2.service
        started: "{{ __router_second != {} }}"
        restart_for: ["{{ __router_second_unit }}", /etc/conntrackd/conntrackd-2.conf]
        if_exists: "{{ '/' if __router_second else __router_second_unit }}"
      # Adjusts the conntrack TIME_WAIT timeout, unless the user has set one.
      - name: evernat-ports.service
        started: "{{ __router_replicates and 'nf_conntrack_tcp_timeout_time_wait' not in __router_conntrack }}"
        restart_for: ["{{ __router_ports_unit }}", "{{ __router_ports_program }}"]
    find: "{{ __router_feature_files }}"
  register: __router_installed
  vars:
    __router_replicates: "{{ __router_wanted.replication | bool }}"
    __router_second: "{{ (__router_plan.neighbours[1] | default({})) if __router_replicates else {} }}"
    __router_second_unit: /etc/systemd/system/conntrackd-2.service
    # Keep other network tools from configuring the ENI for client traffic, which the cluster manages. `then` runs after a file has changed.
    __router_other_tools:
      # Remove cloud-init's hotplug hook, which costs a second of CPU time in the middle of a failover. Then wait for a hook that is still running,
      # because it would bring a previously attached interface up again.
      - path: /etc/udev/rules.d/90-cloud-init-hook-hotplug.rules
        state: absent
        then: &end_hotplug sh -c 'udevadm control --reload; {{ __router_wait_for_hotplug }}'
      # The same rule, under the name that Debian 12's cloud-init gives it.
      - path: /etc/udev/rules.d/10-cloud-init-hook-hotplug.rules
        state: absent
        then: *end_hotplug
      # networkd reloads this file immediately, but reads networkd.conf.d only at its next start, at the latest on reboot.
      # It is not restarted here, because it manages the node's primary address.
      - path: "{{ __router_network }}"
        content: "{{ lookup('ansible.builtin.template', 'other_tools/05-evernat.network.j2') }}"
        then: >-
          sh -c '{{ __router_protect_rules }};
          ! systemctl --quiet is-active systemd-networkd.service || networkctl reload; {{ __router_flush_links }}'
      # The file name sorts after netplan's 10-netplan.conf.
      - path: /etc/systemd/system/systemd-networkd-wait-online.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_tools/wait-online.conf.j2') }}"
        when: "{{ __router_sync_link | trim != '' }}"
      - path: /etc/systemd/networkd.conf.d/60-evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_tools/networkd.conf.j2') }}"
      - path: /etc/systemd/system/policy-routes@.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_tools/net-utils.conf.j2') }}"
      - path: /etc/systemd/system/refresh-policy-routes@.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_tools/net-utils.conf.j2') }}"
      - path: /etc/NetworkManager/conf.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_tools/networkmanager.conf.j2') }}"
        if_exists: /etc/NetworkManager/conf.d  # other packages also create directories in /etc/NetworkManager
      - path: /etc/cloud/cloud.cfg.d/99-evernat.cfg
        content: "{{ lookup('ansible.builtin.template', 'other_tools/cloud.cfg.j2') }}"
        if_exists: /etc/cloud/cloud.cfg.d
    __router_data_path:
      - path: "{{ __router_connections_program }}"
        content: "{{ lookup('ansible.builtin.file', 'connections.py', rstrip=false) }}"
      - path: "{{ __router_sysctl }}"
        content: "{{ lookup('ansible.builtin.template', 'sysctl.conf.j2') }}"
      - path: "{{ __router_rules }}"
        content: "{{ lookup('ansible.builtin.template', ('services' if __router_wanted.services else __router_firewall) ~ '.rules.j2') }}"
        validate: "{{ __router_validate_rules[__router_firewall] }}"
      - path: "{{ __router_egress_rules }}"
        content: "{{ lookup('ansible.builtin.template', 'egress.rules.j2') if __router_has_egress else '' }}"
        validate: "{{ __router_validate_rules.nftables }}"
        when: "{{ __router_has_egress }}"
      - path: "{{ __router_nat64_rules }}"
        content: "{{ lookup('ansible.builtin.template', 'nat64.rules.j2') if __router_has_nat64 else '' }}"
        validate: "{{ __router_validate_rules.nftables }}"
        when: "{{ __router_has_nat64 }}"
      - path: "{{ __router_fast_path }}"
        content: "{{ lookup('ansible.builtin.template', 'fast-path.rules.j2') }}"
        state: "{{ 'file' if __router_has_fast_path else 'absent' }}"
      - path: "{{ __router_command }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-router.sh.j2') }}"
        mode: "0755"
        validate: sh -n %s
      - path: /etc/systemd/system/evernat-router.service
        content: "{{ lookup('ansible.builtin.template', 'evernat-router.service.j2') }}"
    # Debian's firewall services flush all rules before they load the user's. Install the drop-ins in advance, since either may be enabled later.
    __router_other_rules:
      - path: "{{ __router_around }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-around.sh.j2') }}"
        mode: "0755"
        validate: sh -n %s
      - path: /etc/systemd/system/nftables.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_rules.service.conf.j2', template_vars={'item': 'nftables'}) }}"
      - path: /etc/systemd/system/netfilter-persistent.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_rules.service.conf.j2', template_vars={'item': 'netfilter-persistent'}) }}"
    # The nodes compare this file's content and modification time to detect one with outdated settings.
    __router_digests:
      - path: "{{ __router_probe_record }}"
        content: "{{ __router_probe.record | to_json(sort_keys=true) }}\n"
      - path: /etc/evernat/digests
        content: "{% for address, digest in __router_plan.digests | dictsort %}{{ [digest, address] | select | join(' ') }}\n{% endfor %}"
    __router_replication:
      # For `evernat status`. With three or more nodes, each has its own port.
      - path: /etc/evernat/sync_ports
        content: "{{ __router_plan.sync_ports | string }}\n"  # jinja2_native would make it a number, without the newline
        state: "{{ 'file' if __router_replicates else 'absent' }}"
      - path: "{{ __router_conntrackd_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'conntrackd.service.conf.j2') }}"
        state: "{{ 'file' if __router_replicates else 'absent' }}"
      - path: "{{ __router_ports_program }}"
        content: "{{ lookup('ansible.builtin.file', 'ports.py', rstrip=false) }}"
        state: "{{ 'file' if __router_replicates else 'absent' }}"
      - path: "{{ __router_ports_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-ports.service.j2') }}"
        state: "{{ 'file' if __router_replicates else 'absent' }}"
      - path: "{{ __router_conntrackd_conf }}"
        content: "{{ lookup('ansible.builtin.template', 'conntrackd.conf.j2', template_vars={'neighbour': __router_plan.neighbours[0]}) }}"
        when: "{{ __router_replicates }}"  # without replication, the file may belong to the user
      # With three or more nodes, each node replicates with two neighbors, and one conntrackd supports only one peer.
      - path: /etc/conntrackd/conntrackd-2.conf
        content: "{{ lookup('ansible.builtin.template', 'conntrackd.conf.j2', template_vars={'neighbour': __router_second}) if __router_second else '' }}"
        state: "{{ 'file' if __router_second else 'absent' }}"
      - path: "{{ __router_second_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'conntrackd-2.service.j2') if __router_second else '' }}"
        state: "{{ 'file' if __router_second else 'absent' }}"
