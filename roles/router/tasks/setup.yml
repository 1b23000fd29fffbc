# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# After preflight.yml, or with __router_wanted.
- name: Set up the data path
  evernat.aws.host_state:
    packages: >-
      {{ [__router_firewall, 'iproute2', 'procps'] + (['nftables'] if __router_has_fast_path else [])
      + (['conntrackd', 'conntrack'] if __router_replicates else []) }}
    files: "{{ __router_other_tools + __router_data_path + __router_other_rules + __router_replication }}"
    services:
      - name: evernat-router.service
        restart_for: "{{ __router_data_path | map(attribute='path') | list }}"
        check: "{{ __router_command }} check"
      # A conntrackd of the user's own is left alone.
      - name: conntrackd.service
        started: "{{ __router_replicates }}"
        restart_for: ["{{ __router_conntrackd_unit }}", "{{ __router_conntrackd_conf }}"]
        if_exists: "{{ '/' if __router_replicates else __router_conntrackd_unit }}"
      - name: conntrackd-2.service
        started: "{{ __router_second != {} }}"
        restart_for: ["{{ __router_second_unit }}", /etc/conntrackd/conntrackd-2.conf]
        if_exists: "{{ '/' if __router_second else __router_second_unit }}"
      # Not where a time of the user's own is set.
      - name: evernat-ports.service
        started: "{{ __router_replicates and 'nf_conntrack_tcp_timeout_time_wait' not in __router_conntrack }}"
        restart_for: ["{{ __router_ports_unit }}", "{{ __router_ports_program }}"]
  vars:
    __router_replicates: "{{ __router_wanted.replication | bool }}"
    __router_second: "{{ (__router_plan.neighbours[1] | default({})) if __router_replicates else {} }}"
    __router_second_unit: /etc/systemd/system/conntrackd-2.service
    __router_other_tools:
      # cloud-init's answer to each interface that comes or goes: a second of CPU time in the middle of a takeover. It may still be at work on one that
      # came before, and would bring that one up again.
      - path: /etc/udev/rules.d/90-cloud-init-hook-hotplug.rules
        state: absent
        then: sh -c 'udevadm control --reload; {{ __router_hotplug_ends }}'
      # networkd reads this again at once, and what networkd.conf.d says at its next start, at the latest with the next boot: it is not restarted under
      # the host's own address.
      - path: "{{ __router_network }}"
        content: "{{ lookup('ansible.builtin.template', 'other_tools/05-evernat.network.j2') }}"
        then: sh -c '! systemctl --quiet is-active systemd-networkd.service || networkctl reload; {{ __router_clears_links }}'
      # It sorts after netplan's 10-netplan.conf.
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
        if_exists: /etc/NetworkManager/conf.d  # other packages leave folders beside it
      - path: /etc/cloud/cloud.cfg.d/99-evernat.cfg
        content: "{{ lookup('ansible.builtin.template', 'other_tools/cloud.cfg.j2') }}"
        if_exists: /etc/cloud/cloud.cfg.d
    __router_data_path:
      - path: "{{ __router_sysctl }}"
        content: "{{ lookup('ansible.builtin.template', 'sysctl.conf.j2') }}"
      - path: "{{ __router_rules }}"
        content: "{{ lookup('ansible.builtin.template', ('services' if __router_wanted.services else __router_firewall) ~ '.rules.j2') }}"
        validate: "{{ __router_validate_rules[__router_firewall] }}"
      - path: "{{ __router_fast_path }}"
        content: "{{ lookup('ansible.builtin.template', 'fast-path.rules.j2') }}"
        state: "{{ 'file' if __router_has_fast_path else 'absent' }}"
      - path: "{{ __router_command }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-router.sh.j2') }}"
        mode: "0755"
        validate: sh -n %s
      - path: /etc/systemd/system/evernat-router.service
        content: "{{ lookup('ansible.builtin.template', 'evernat-router.service.j2') }}"
    # Debian's services that load rules of the user's own flush all others first. Either may be installed or enabled later, so this is here before.
    __router_other_rules:
      - path: "{{ __router_around }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-around.sh.j2') }}"
        mode: "0755"
        validate: sh -n %s
      - path: /etc/systemd/system/nftables.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_rules.service.conf.j2', template_vars={'item': 'nftables'}) }}"
      - path: /etc/systemd/system/netfilter-persistent.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'other_rules.service.conf.j2', template_vars={'item': 'netfilter-persistent'}) }}"
    __router_replication:
      # For `evernat status`. With three or more nodes, each has its own port.
      - path: /etc/evernat/sync_ports
        content: "{{ __router_plan.sync_ports }}\n"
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
        when: "{{ __router_replicates }}"  # otherwise it may be a user's own
      # Of three hosts or more, each has two that share services with it, and a conntrackd has one other end.
      - path: /etc/conntrackd/conntrackd-2.conf
        content: "{{ lookup('ansible.builtin.template', 'conntrackd.conf.j2', template_vars={'neighbour': __router_second}) if __router_second else '' }}"
        state: "{{ 'file' if __router_second else 'absent' }}"
      - path: "{{ __router_second_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'conntrackd-2.service.j2') if __router_second else '' }}"
        state: "{{ 'file' if __router_second else 'absent' }}"
