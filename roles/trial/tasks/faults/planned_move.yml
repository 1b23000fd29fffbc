# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fault `planned_move` of the failover test, included by fault.yml: move client traffic to the standby, as the playbook switchover does.
- name: Switch over to the standby
  ansible.builtin.include_role:
    name: evernat.aws.cluster
    tasks_from: move
    rolespec_validate: false
    apply:
      delegate_to: "{{ __trial_to }}"
  vars:
    cluster_switchover_from: "{{ __trial_from }}"
    cluster_switchover_service: "{{ __trial_service }}"
    cluster_timeout: "{{ __trial_wanted.timeout }}"
