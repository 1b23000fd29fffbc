# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Print the results of the failover test and save them as JSON and SVG on the control node. Included by main.yml.
# Inputs:
#   __trial_runs_done: the results of the test runs (from fault.yml).
#   __trial_wanted: the validated role variables. `pair` is the cluster's name.
#   __trial_found, __trial_instances: the cluster's AWS resources and its EC2 instances (from find.yml).
#   __trial_file: the report's path without an extension (from vars/main.yml).
- name: Build the report
  ansible.builtin.set_fact:
    __trial_report: "{{ __trial_runs_done | evernat.aws.trial_report(__trial_report_context) }}"
  vars:
    __trial_report_context:
      name: "{{ __trial_wanted.pair }}"
      measured: "{{ now(utc=true, fmt='%Y-%m-%d') }}"
      region: "{{ __trial_found.availability_zone or __trial_instances.instances | map(attribute='placement.availability_zone') | sort | join(', ') }}"
      instance_type: "{{ __trial_instances.instances[0].instance_type }}"
      elastic_ips: "{{ __trial_found.addresses | map(attribute='public_ip') | select | list }}"
      ec2: "{{ __trial_ec2 }}"  # durations of the EC2 calls
      causes: "{{ __trial_causes }}"  # possible causes of dropped connections
      answers: "{{ __trial_answers }}"  # observations of undocumented AWS behavior
      ages: "{{ __trial_api_probes.ages | default([]) }}"  # how far EC2's reads lag behind its writes
      error: "{{ __trial_failure | default('') }}"  # why the trial ended early

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ __trial_report.lines + ['', 'More: ' ~ __trial_file ~ '.json and .svg'] }}"

- name: Create the report's folder # noqa: risky-file-permissions (an existing folder keeps its mode)
  ansible.builtin.file:
    path: "{{ __trial_file | dirname }}"
    state: directory

- name: Save the report
  ansible.builtin.copy:
    content: "{{ item.content }}"
    dest: "{{ __trial_file }}.{{ item.ending }}"
    mode: "0644"
  loop:
    - {ending: json, content: "{{ __trial_report.record | to_nice_json }}\n"}
    - {ending: svg, content: "{{ __trial_report.picture }}"}
  loop_control:
    label: "{{ __trial_file }}.{{ item.ending }}"
