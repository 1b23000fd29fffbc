# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point of the trial role, a failover test: inject faults into a NAT cluster and measure the downtime from temporary client instances.
- name: Read the settings
  evernat.aws.role_settings:
    role: trial
    command: trial
  register: __trial_wanted  # the validated trial_* variables, without the prefix

- name: Read the cluster's settings
  evernat.aws.role_settings:
    role: provision
    others: [router, cluster, monitoring]  # this task is outside of these roles, and a Terraform cluster has no provision_ variables
    command: trial
  register: __trial_provision

# With 0, the kernel would never reset the instance.
- name: Check the duration of a hang
  ansible.builtin.assert:
    that: 30 <= __trial_wanted.hang_seconds <= 600
    fail_msg: "trial_hang_seconds is {{ __trial_wanted.hang_seconds }}. Set it to a value from 30 to 600."
    quiet: true

- name: Check that the report can be saved
  evernat.aws.trial_report_check:
    files: ["{{ __trial_file }}.json", "{{ __trial_file }}.svg"]

- name: Run the failover test
  module_defaults:
    group/evernat.aws.aws:
      region: "{{ __trial_wanted.region | default(omit, true) }}"
  block:
    - name: Find the cluster and its client subnets
      ansible.builtin.include_tasks: find.yml

    - name: Clean up after an interrupted trial
      ansible.builtin.include_tasks: remove.yml

    - name: Confirm the test plan
      ansible.builtin.include_tasks: confirm.yml

    - name: Inject the faults
      ansible.builtin.include_tasks: run.yml
      when: not ansible_check_mode
  always:
    # Also after an error, even one in the clean-up. fault.yml collects the results in __trial_runs_done.
    - name: Report the results
      ansible.builtin.include_tasks: report.yml
      when: __trial_runs_done | default([]) | length > 0

- name: Fail if the trial ended early
  ansible.builtin.fail:
    msg: "The trial of {{ __trial_wanted.pair }} ended early. {{ __trial_failure }}"
  when: __trial_failure is defined
