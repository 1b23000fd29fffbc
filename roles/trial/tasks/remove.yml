# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Remove the temporary AWS resources of the failover test ("trial"). Included before the test by main.yml, and after it by run.yml.
# __trial_wanted holds the validated role variables, and `pair` is the cluster's name.
- name: Remove the trial's AWS resources
  evernat.aws.nat_pair_removal:
    name: "{{ __trial_wanted.pair }}"
    only_trial: true  # keep the cluster itself
    wait_timeout: "{{ __trial_wanted.timeout }}"
