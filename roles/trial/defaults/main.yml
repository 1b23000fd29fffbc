# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Defaults of the trial role, which tests failovers from a client's point of view. meta/argument_specs.yml documents each variable.
trial_pair: "{{ provision_name | default(inventory_hostname) }}"  # name of the cluster to test
trial_region: "{{ provision_region | default('') }}"
trial_tags: "{{ provision_tags | default({}, true) }}"  # for the test instances and their security group
trial_faults: [planned_move, reboot, crash, stop]  # injected into the active node; planned_move is a switchover
trial_hang_seconds: 120  # how long the fault `hang` lasts
trial_runs: 3  # repetitions of each fault
trial_confirm: true  # ask before starting
trial_despite_troubles: false  # run even if the cluster has problems
trial_subnet_id: ""  # subnet for the test client; by default the first that routes through the cluster
trial_instance_type: ""  # for the test client and server; by default the type of the NAT instances
trial_timeout: 300  # seconds to wait for each step, such as a boot
trial_folder: "{{ '.' | realpath }}"  # directory for the report
