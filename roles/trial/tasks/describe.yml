# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Record the cluster's AWS resources in __trial_found. Included by find.yml and recover.yml.
# __trial_wanted holds the validated role variables. __trial_owner is the cluster's unique ID, if Terraform built it.
- name: Describe the cluster
  evernat.aws.nat_pair_info:
    name: "{{ __trial_wanted.pair }}"
    owner: "{{ __trial_owner | default('') }}"
    expected:
      untracked_flows: true  # report security groups that track connections, which a failover can break
  register: __trial_pairs

- name: Record the cluster
  ansible.builtin.set_fact:
    __trial_found: "{{ __trial_pairs.pairs[0] }}"
