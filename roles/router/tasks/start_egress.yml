# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install and start the egress filter's daemon. all_steps.yml includes this file before it loads the rules, which hold back new connections without a daemon.
- name: Install the node library, which contains the daemon
  ansible.builtin.include_role:
    name: evernat.aws.cluster
    tasks_from: configure/agents
    rolespec_validate: false

- name: Install the egress filter's packages
  evernat.aws.host_state:
    packages: [nftables, iptables, conntrack, ca-certificates]
    find: ["{{ __router_egress_policy }}"]
  register: __router_egress_before

- name: Set up the egress filter's daemon
  evernat.aws.host_state:
    files:
      - {path: "{{ __router_egress_policy | dirname }}", state: directory}  # the daemon reads it without root
      # Only the first policy is written here. evernat-router activates each later one together with its rules.
      - path: "{{ __router_egress_policy }}"
        content: "{{ __router_egress.policy_text | string }}\n"  # ansible-core 2.18 would parse the JSON
        when: "{{ __router_egress_policy not in __router_egress_before.found }}"
      - path: "{{ __router_egress_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'evernat-egress.service.j2') }}"
    services:
      # The daemon reloads its policy without a restart.
      - name: evernat-egress.service
        restart_for: ["{{ __router_egress_unit }}", /usr/lib/ocf/lib/evernat-current]
        check: sh -c 'systemctl --quiet is-active evernat-egress.service || exit 1'  # a daemon that cannot start must fail this task
