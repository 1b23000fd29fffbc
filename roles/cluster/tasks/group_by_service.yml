# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point group_by_service: split the nodes that need an upgrade into batches for the playbook upgrade.
# The batches are the inventory groups evernat_standbys and evernat_holders (the active nodes).
# In a multi-AZ cluster, every node is active and is also the standby for another. A node must not share a batch with its standby,
# so an odd number of nodes needs a third group, evernat_remaining.
# A node with an unfinished installation goes into evernat_unfinished_standbys or evernat_unfinished_active instead.
- name: Check for upgrades
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/look_for_upgrades.yml"

- name: Download the upgrades before any switchover
  evernat.aws.nat_host_packages:
    step: download
  when: __cluster_upgrades.packages | length > 0

- name: Check that the standby can take over
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/check_switchover.yml"

- name: Read the cluster status
  ansible.builtin.command: "{{ __cluster_command }} status --json"  # the evernat CLI
  register: __cluster_status
  changed_when: false
  failed_when: false
  check_mode: false

- name: Group the nodes into active and standby
  ansible.builtin.group_by:
    key: "evernat_{{ __cluster_upgrade_group }}"  # this node's batch
  changed_when: false
  when: __cluster_has_upgrades or __cluster_wants_boot  # the node needs upgrades or a reboot
