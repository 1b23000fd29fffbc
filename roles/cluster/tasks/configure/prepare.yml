# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Prepare for a change to Corosync: a new cluster, a new key, an additional node or a changed node address.
# all_steps.yml includes this file on nodes where Corosync and Pacemaker are already installed.
# The conditions come from vars/main.yml:
#   __cluster_is_new         this node is not configured for the NAT cluster yet
#   __cluster_has_key        all nodes already have the right Corosync key
#   __cluster_grows          nodes are joining a running cluster, which then has three or more
#   __cluster_is_coordinator         this is the one node that runs cluster-wide tasks
#   __cluster_old_addresses  outdated entries in the running Corosync's node list

# Preinstalled packages run Debian's default one-node cluster, whose CIB contains a node with a different name.
- name: Stop Debian's default one-node cluster
  evernat.aws.host_state:
    services:
      - {name: pacemaker.service, started: false}
      - {name: corosync.service, started: false}
  when: __cluster_is_new

- name: Delete the state of the default cluster
  ansible.builtin.command: find /var/lib/pacemaker/cib /var/lib/corosync -mindepth 1 -print -delete
  register: __cluster_deleted_state
  changed_when: __cluster_deleted_state.stdout | default('') != ''
  when: __cluster_is_new

- name: Read the existing Corosync key
  ansible.builtin.slurp:
    src: /etc/corosync/authkey
  register: __cluster_slurped
  failed_when: false
  no_log: true
  check_mode: false
  when: not __cluster_has_key

# Without constraints, Pacemaker would probe every resource on a joining node and give up on those that the node cannot run.
- name: Add constraints for new nodes before they join
  evernat.aws.nat_cluster:
    patch: "{{ lookup('ansible.builtin.template', 'cib.sh.j2') }}"
    timeout: "{{ __cluster_wanted.timeout }}"
  when: __cluster_grows and __cluster_is_coordinator

- name: Remove the old addresses from Corosync
  ansible.builtin.include_tasks: configure/replaced_host.yml
  when: __cluster_old_addresses | length > 0 and not ansible_check_mode
