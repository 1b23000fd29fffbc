# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Wait until the cluster is healthy and each egress IP is on its preferred node. fault.yml and measure.yml include this before each measurement.
# __trial_hosts lists the nodes, and __trial_wanted holds the validated role variables. vars/main.yml derives these from the first task's result:
#   __trial_cluster_report       the parsed cluster status; its key `served` is true if NAT works
#   __trial_troubles   the cluster's problems that matter for a failover test
#   __trial_is_away    true if an egress IP is not on its preferred node
- name: Wait until the cluster is healthy
  ansible.builtin.command: /usr/local/bin/evernat status --json
  register: __trial_status
  changed_when: false
  until: __trial_healthy
  retries: "{{ 5 if __trial_wanted.despite_troubles else __trial_wanted.timeout }}"
  delay: 1
  failed_when: not __trial_healthy and not __trial_wanted.despite_troubles
  delegate_to: "{{ __trial_hosts[0] }}"
  vars:
    __trial_healthy: >-
      {{ __trial_cluster_report.served | default(false, true) and __trial_troubles | length == 0
         and __trial_cluster_report.hosts | rejectattr('ready') | length == 0 }}

# With Elastic IP failover, the preferred nodes must be active before the next fault is injected.
- name: Fail back to the preferred nodes
  ansible.builtin.include_role:
    name: evernat.aws.cluster
    tasks_from: move
    rolespec_validate: false
    apply:
      delegate_to: "{{ __trial_hosts[0] }}"
  vars:
    cluster_timeout: "{{ __trial_wanted.timeout }}"
  when: __trial_is_away

- name: Wait until the cluster is healthy after failback
  ansible.builtin.include_tasks: wait_until_healthy.yml
  when: __trial_is_away
