# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Wait for the cluster members, update Pacemaker's configuration (the CIB) and wait until a node is active. Imported by setup.yml.
# Only one node per cluster, the one where __cluster_is_coordinator is true, updates the CIB.
# vars/main.yml defines the __cluster_* variables. __cluster_waits is false under Terraform, which waits for the cluster itself.
- name: Configure and start the cluster resources
  evernat.aws.nat_cluster:
    # If corosync.conf has changed, reload it and touch this marker file. Corosync reloads on all nodes at once, without a restart or a failover.
    reread: "{{ __cluster_conf_read if __cluster_has_unread_conf else omit }}"
    # The nodes to wait for, unless all were members at the start of the run.
    members: "{{ [] if not __cluster_waits | bool or __cluster_had_members == __cluster_node_names | sort else __cluster_node_names }}"
    # The nodes to remove from Pacemaker, because cluster_nodes no longer lists them.
    forget: "{{ __cluster_removed_nodes }}"
    # Subnets that the user has cut off count as intended from here on (agent/evernat/state/subnets.py). Terraform's nodes also run this role unattended.
    touch: "{{ omit if __cluster_wanted.managed_by == 'terraform' else '/run/evernat-subnets.accepted' }}"
    # The shell script that updates the CIB.
    patch: "{{ lookup('ansible.builtin.template', 'cib.sh.j2') if __cluster_is_coordinator else omit }}"
    # The path of the evernat CLI, whose status is polled until a node is active. If the Corosync key is about to change, new_key.yml waits instead.
    status: "{{ __cluster_command if __cluster_waits | bool and __cluster_is_coordinator and not __cluster_changes_key_last else omit }}"
    timeout: "{{ __cluster_wanted.timeout }}"
  when: not (ansible_check_mode and __cluster_is_new)
