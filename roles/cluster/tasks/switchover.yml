# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point switchover: move client traffic to the standby. Used by the playbooks switchover and upgrade.
# The caller verifies the cluster first. If a node failed verification and dropped out of the play, the switchover is refused.
- name: Run the switchover
  evernat.aws.nat_host_move:
    command: "{{ __cluster_move_command }}"
    refusal: "{{ 'Nothing was changed: ' ~ __cluster_absent_line if __cluster_absent else '' }}"
  when: inventory_hostname == __cluster_new_host
