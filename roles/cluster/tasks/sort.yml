# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The role's entry point `sort`: add the active node to the inventory group evernat_holders and the standby to evernat_standbys.
# Later plays can then target each group separately.
# From vars/main.yml: __cluster_command is the evernat CLI, __cluster_active_node the active node, and __cluster_absent the nodes
# that failed earlier in this run.
- name: Read the settings
  evernat.aws.role_settings:
    role: cluster
    command: upgrade
  register: __cluster_wanted  # the validated role variables

- name: Read the cluster status
  ansible.builtin.command: "{{ __cluster_command }} status --json"
  register: __cluster_status
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check that all nodes are present and one is active
  ansible.builtin.assert:
    that: __cluster_absent | length == 0 and __cluster_active_node != ''
    fail_msg: >-
      Nothing was changed: {{ __cluster_absent_line if __cluster_absent else 'no node is active. Run evernat status to see why.' }}
    quiet: true

- name: Group the nodes into active and standby
  ansible.builtin.group_by:
    key: "evernat_{{ 'holders' if __cluster_active_node == inventory_hostname else 'standbys' }}"
  changed_when: false
