# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Remove outdated node addresses from a running Corosync, for example after an instance was replaced. Included by prepare.yml.
# Corosync rejects a new address for an existing link and reports that only in its log. So these tasks first remove the replaced nodes and all
# redundant heartbeat addresses (ring1_addr); corosync.yml then adds them back. Nothing restarts, and the cluster keeps quorum.
# __cluster_replaced (vars/main.yml) names the nodes whose address has changed.
- name: List the cluster members
  ansible.builtin.command: crm_node --partition
  register: __cluster_partition
  changed_when: false

- name: Check that the replaced node has left the cluster
  ansible.builtin.assert:
    that: __cluster_partition.stdout.split() | intersect(__cluster_replaced) | length == 0
    fail_msg: >-
      {{ __cluster_replaced | join(' and ') }} is in the cluster with an address that differs from cluster_nodes. The address of an existing node cannot
      be changed. If the node was replaced, terminate the old instance or stop its Corosync.
    quiet: true

- name: Configure Corosync without the old addresses
  ansible.builtin.template:
    src: corosync.conf.j2
    dest: /etc/corosync/corosync.conf
    owner: root
    group: root
    mode: "0644"
    validate: corosync -t -c %s
  vars:
    __cluster_left_out: "{{ __cluster_replaced }}"
    __cluster_second_addresses: []

# Corosync may refuse while another node's reload is in progress.
- name: Reload Corosync without the old addresses
  ansible.builtin.command: corosync-cfgtool -R
  register: __cluster_reloaded
  until: __cluster_reloaded is succeeded
  retries: "{{ __cluster_wanted.timeout }}"
  delay: 1
  changed_when: true
