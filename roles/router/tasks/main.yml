# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Default entry point of the router role, for a user's playbook: validate the variables, then set up NAT forwarding (the "data path") and conntrack
# replication on a node. The role cluster, which follows, ends the change.
- name: Connect to the node
  ansible.builtin.import_role:
    name: evernat.aws.cluster
    tasks_from: connect
    rolespec_validate: false

- name: Configure all nodes, or stop at the first failure
  any_errors_fatal: true
  block:
    - name: Check the router's settings
      evernat.aws.nat_host_preflight:
        role: router
        needs_all_nodes: true  # as the role cluster does, whose refusal would come after this role's changes
      register: __router_wanted

    - name: Check the ENI settings
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: check_eni
        rolespec_validate: false

    - name: Check the firewall
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/check_forward.yml"

    - name: Begin the change
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: begin_change
        rolespec_validate: false

    - name: Set up the data path
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/setup.yml"
