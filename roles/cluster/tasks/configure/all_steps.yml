# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Configure Corosync and Pacemaker, with the optional steps before and after. Included by setup.yml, unless __cluster_is_steady rules them all out.
# vars/main.yml derives the conditions from the node's state.

# fence_aws tries addresses in the C library's order, for 60 s each. Those of DNS64 would come first, and may have no route.
- name: Prefer IPv4 for fencing
  ansible.builtin.lineinfile:
    path: /etc/gai.conf
    regexp: '^precedence\s+::ffff:0:0/96\s'
    line: precedence ::ffff:0:0/96  100
    create: true
    mode: "0644"
  when: __cluster_wanted.fencing == 'aws'

# Runs if the packages were already installed and one of these is new: the cluster, its Corosync key, a node's address, or a node.
- name: Prepare the existing installation
  ansible.builtin.include_tasks: configure/prepare.yml
  when: __cluster_was_installed and (__cluster_is_new or not __cluster_has_key or __cluster_old_addresses | length > 0 or __cluster_grows)

- name: Configure and start Corosync and Pacemaker
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/corosync.yml"

- name: Rejoin nodes that have different keys
  ansible.builtin.include_tasks: configure/rejoin.yml
  when: __cluster_runs_with_old_key and __cluster_is_split and not ansible_check_mode

- name: Configure and start the cluster resources
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/resources.yml"

# Change the Corosync key only after the resources are configured, because the change restarts Pacemaker. It then cannot reload a running resource,
# so nat_cluster would have to suspend failover briefly (plugins/module_utils/_impl/probed_resources.py).
- name: Change the key of the running cluster
  ansible.builtin.include_tasks: configure/new_key.yml
  when: __cluster_changes_key_last and not ansible_check_mode
