# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Measure how long the EC2 API calls of a failover take. Included by run.yml.
# The active node detaches and reattaches its floating ENI or Elastic IP, while Pacemaker is kept from reacting.
# __trial_wanted holds the validated role variables.
- name: Wait until the cluster is healthy
  ansible.builtin.include_tasks: wait_until_healthy.yml

- name: Time the EC2 calls of a failover
  ansible.builtin.shell: |
    /usr/local/bin/evernat measure --interrupt --runs {{ __trial_wanted.runs }} --out /run/evernat-trial.json >&2 && cat /run/evernat-trial.json
    rm -f /run/evernat-trial.json
  register: __trial_measured
  changed_when: true
  failed_when: false
  # Run on an active node. With Elastic IP failover, use the first of __trial_homes, the nodes that have clients.
  # With a floating ENI, use the node that the cluster status (__trial_cluster_report) reports as active (`holder`).
  delegate_to: "{{ __trial_homes | first | default(__trial_cluster_report.holder) }}"
