# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point switchover: move client traffic to the standby. Used by the playbooks switchover and upgrade.
# The caller verifies the cluster first. If a node failed verification and dropped out of the play, the switchover is refused.
# From vars/main.yml: __cluster_move_command runs `evernat move`, __cluster_new_host is the target node, and __cluster_absent lists the failed nodes.
- name: Read the settings of the switchover
  evernat.aws.role_settings:
    role: cluster
    command: switchover
    needs_all_nodes: true  # or they would not agree on the one that runs it
  register: __cluster_move_settings

- name: Run the switchover
  evernat.aws.nat_host_move:
    command: "{{ __cluster_move_command }}"
    # If this message is not empty, the task fails with it. __cluster_absent_line is a sentence that names the failed nodes.
    refusal: "{{ 'Nothing was changed: ' ~ __cluster_absent_line if __cluster_absent else '' }}"
  when: inventory_hostname == __cluster_new_host
  vars:
    __cluster_node_names: "{{ __cluster_move_settings.nodes | map(attribute='name') | list }}"  # this entry point has no __cluster_wanted
