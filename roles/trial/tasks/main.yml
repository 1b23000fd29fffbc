# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point of the trial role, a failover test: inject faults into a NAT cluster and measure the downtime from temporary client instances.
- name: Read the settings
  evernat.aws.role_settings:
    role: trial
  register: __trial_wanted  # the validated trial_* variables, without the prefix

- name: Read the cluster's settings
  evernat.aws.role_settings:
    role: provision
    is_lenient: true  # a Terraform cluster has none
  register: __trial_provision

# With 0, the kernel would never reset the instance.
- name: Check the duration of a hang
  ansible.builtin.assert:
    that: 30 <= __trial_wanted.hang_seconds <= 600
    fail_msg: "trial_hang_seconds is {{ __trial_wanted.hang_seconds }}. Set it to a value from 30 to 600."
    quiet: true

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
