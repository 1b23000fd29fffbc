# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run `evernat move` on a node to switch client traffic over. Used by the playbook upgrade and the trial role.
# vars/main.yml builds __cluster_move_command from cluster_switchover_from and cluster_switchover_service.
- name: Run the switchover
  evernat.aws.nat_host_move:
    command: "{{ __cluster_move_command }}"
  register: __cluster_move
