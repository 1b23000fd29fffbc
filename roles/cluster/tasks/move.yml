# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run `evernat move` on a node to switch client traffic over to a standby. Used by the playbook `upgrade` and the failover test (role `trial`).
# vars/main.yml builds __cluster_move_command from cluster_switchover_from (the node to drain) and cluster_switchover_service (the egress IP to move).
- name: Read the settings
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/read_move_settings.yml"

- name: Run the switchover
  evernat.aws.nat_host_move:
    command: "{{ __cluster_move_command }}"
  register: __cluster_move
