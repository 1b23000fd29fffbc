# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Defaults of the trial role, which tests failovers from a client's point of view. meta/argument_specs.yml documents each variable.
trial_pair: "{{ provision_name | default(inventory_hostname) }}"  # name of the cluster to test
trial_region: "{{ provision_region | default('') }}"
trial_faults: [planned_move, reboot, crash, stop]
trial_runs: 3  # repetitions of each fault
trial_confirm: true
trial_despite_troubles: false  # run even if the cluster has problems
trial_subnet_id: ""
trial_instance_type: ""
trial_timeout: 300  # seconds
trial_folder: "{{ lookup('ansible.builtin.env', 'PWD') }}"  # directory for the report
