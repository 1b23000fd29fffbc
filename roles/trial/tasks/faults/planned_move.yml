# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fault `planned_move` of the failover test, included by fault.yml: move client traffic to the standby, as the `switchover` playbook does.
# __trial_active_node is the active node, __trial_standby_node its standby, and __trial_service the egress IP under test (empty with a floating ENI).
# __trial_wanted holds the validated role variables.
- name: Switch over to the standby
  ansible.builtin.include_role:
    name: evernat.aws.cluster
    tasks_from: move
    rolespec_validate: false
    apply:
      delegate_to: "{{ __trial_standby_node }}"
  vars:
    cluster_switchover_from: "{{ __trial_active_node }}"
    cluster_switchover_service: "{{ __trial_service }}"
    cluster_timeout: "{{ __trial_wanted.timeout }}"
