# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Measure EC2's share of the failover time. Included by run.yml.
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
  # An active node: in multi-AZ the first that has clients (__trial_homes), otherwise the one in the cluster status (__trial_said).
  delegate_to: "{{ __trial_homes | first | default(__trial_said.holder) }}"
