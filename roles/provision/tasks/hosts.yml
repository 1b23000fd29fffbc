# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The role's entry point `hosts`: find a cluster's instances, healthy or not, and add them to the inventory for later plays.
# The failover test (the playbook `trial`) uses it.
- name: Find the instances
  evernat.aws.nat_pair_verify:
    must_be_sound: false  # do not fail if the cluster has problems
  # The result describes the cluster and its instances, for inventory.yml.
  register: __provision_result
  # EC2 is eventually consistent and may not list a new instance yet.
  until: __provision_result.hosts | default([]) | length > 1 or ansible_check_mode
  retries: 5
  delay: 2

- name: Update the inventory
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/inventory.yml"
