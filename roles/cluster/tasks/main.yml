# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Default entry point of the cluster role, for a user's playbook: validate the variables, then join the NAT instances into a Corosync and Pacemaker cluster.
- name: Connect to the node
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/connect.yml"

- name: Configure all nodes, or stop at the first failure
  any_errors_fatal: true
  block:
    - name: Check the cluster's settings
      evernat.aws.nat_host_preflight:
        role: cluster
        needs_all_nodes: true
      register: __cluster_wanted

    - name: Check the ENI settings
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/check_eni.yml"

    - name: Suspend the maintenance window
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/hold_patching.yml"

    - name: Set up the cluster
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/setup.yml"

    - name: End the change
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/end_change.yml"

    - name: Resume the maintenance window
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/release_patching.yml"
