# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Activate a new Corosync authentication key on a running cluster. Included by all_steps.yml and rejoin.yml.
# Corosync must restart to load the key. Pacemaker's maintenance mode leaves the resources in place meanwhile, so the kernel keeps forwarding.
# From vars/main.yml: __cluster_command is the evernat CLI, and __cluster_members lists the online nodes, parsed from the latest __cluster_status.
- name: Wait until Pacemaker is idle
  ansible.builtin.command: crm_resource --wait --timeout {{ __cluster_wanted.timeout }}s
  changed_when: false

- name: Change the key in maintenance mode
  block:
    - name: Enter maintenance mode
      ansible.builtin.command: crm_attribute --type crm_config --name maintenance-mode --update true
      changed_when: true

    - name: Restart Corosync and Pacemaker
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/restart.yml"

    # Wait for the nodes to join Pacemaker, not only Corosync. The node attribute `barred` keeps a standby from taking over. It is missing until
    # the node has rejoined Pacemaker and a monitor action has restored it from the watcher (the daemon that probes the peer).
    - name: Wait until all nodes have joined
      ansible.builtin.command: "{{ __cluster_command }} status --json"
      register: __cluster_status
      changed_when: false
      until: __cluster_members | sort == __cluster_node_names | sort
      failed_when: __cluster_members | sort != __cluster_node_names | sort
      retries: "{{ __cluster_wanted.timeout }}"
      delay: 1

  always:
    # Leave maintenance mode only with all members present. Nodes with different keys are partitioned and would take over each other's resources.
    - name: List the cluster members
      ansible.builtin.command: "{{ __cluster_command }} status --json"
      register: __cluster_status
      changed_when: false
      failed_when: false

    - name: Check that all nodes are members
      ansible.builtin.assert:
        that: __cluster_members | sort == __cluster_node_names | sort
        fail_msg: >-
          {{ inventory_hostname }}: the new key is installed, but the nodes have not rejoined. The cluster stays in maintenance mode, so there is
          no failover. Restart corosync and pacemaker on all nodes. When crm_mon shows them online,
          leave maintenance mode with: {{ __cluster_end_maintenance }}
        quiet: true

    - name: Leave maintenance mode
      ansible.builtin.command: "{{ __cluster_end_maintenance }}"
      changed_when: true

# __cluster_is_coordinator is true on the one node that runs cluster-wide tasks. __cluster_waits is false under Terraform, which waits for the cluster itself.
- name: Wait until a node is active
  evernat.aws.nat_cluster:
    status: "{{ __cluster_command }}"
    timeout: "{{ __cluster_wanted.timeout }}"
  when: __cluster_is_coordinator and __cluster_waits | bool
