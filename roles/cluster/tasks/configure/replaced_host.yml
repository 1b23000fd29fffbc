# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A running Corosync refuses another address for a link that it knows, and says so in its log alone. So it forgets a host that was replaced, and
# all second links, first; the settings that come next bring them back. Nothing is restarted, and the quorum stays.
- name: Ask which hosts are in the cluster
  ansible.builtin.command: crm_node --partition
  register: __cluster_partition
  changed_when: false

- name: Check that the host with the old address is gone
  ansible.builtin.assert:
    that: __cluster_partition.stdout.split() | intersect(__cluster_replaced) | length == 0
    fail_msg: >-
      {{ __cluster_replaced | join(' and ') }} is in the cluster with another address than cluster_nodes says. If it was replaced, terminate the old host or
      stop its Corosync. The address of an existing host cannot be changed.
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
- name: Have Corosync forget the old addresses
  ansible.builtin.command: corosync-cfgtool -R
  register: __cluster_reloaded
  until: __cluster_reloaded is succeeded
  retries: "{{ cluster_timeout | int }}"
  delay: 1
  changed_when: true
