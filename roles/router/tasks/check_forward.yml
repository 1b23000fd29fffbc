# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Refuse an upgrade after which the user's rules in FORWARD would block the clients (files/check_forward.py), and a run that would remove an
# enforcing egress filter because router_egress is unset. Also find the installed features and the test clients.
# The playbooks run this before they change any node.
- name: Check the node's firewall
  evernat.aws.nat_host_firewall:
    argv: [/usr/bin/python3, -I, "-", /usr/local/bin/evernat, "{{ __router_command }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'check_forward.py') }}"
    # Nothing may stop Terraform's hand_over. The playbook configure leaves this node's rules as they are instead.
    may_refuse: "{{ not __router_hands_over }}"
    find: "{{ __router_feature_files }}"
    list_clients: "{ cat {{ __router_probe_record }}; echo; {{ __router_command }} clients; {{ __router_nat64_command }} clients; } 2>/dev/null"
    services: "{{ __router_wanted.services }}"
    address: "{{ __router_wanted.sync_address }}"
    # The rules have a copy of the policy, which is the newer one after an interrupted change.
    policy_files: "{{ [__router_egress_policy, __router_egress_rules] if __router_keeps_filter else omit }}"
  register: __router_forward
  any_errors_fatal: true
