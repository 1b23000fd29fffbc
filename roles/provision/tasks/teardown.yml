# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point teardown: list a NAT cluster's AWS resources, pause, and remove them. Used by the playbook teardown.
# Resources are found by tag, so this also works after an interrupted run, with changed variables, or a second time.
# The action refuses if the variables describe another VPC, Region or account than the cluster's.
- name: Read the settings
  evernat.aws.role_settings:
    role: provision
    command: teardown
  register: __provision_wanted

- name: Remove the cluster's AWS resources
  module_defaults:
    group/evernat.aws.aws:
      region: "{{ __provision_wanted.region | default(omit, true) }}"
  block:
    - name: Plan the removal
      evernat.aws.nat_pair_removal: &removal
        name: "{{ __provision_wanted.name }}"
        elastic_ips: "{{ __provision_wanted.elastic_ips }}"
        wait_timeout: "{{ __provision_wanted.timeout }}"
      register: __provision_removal
      check_mode: true
      changed_when: ansible_check_mode and __provision_removal is changed

    # `goes` lists the resources that the dry run above would delete. In a pipe, the pause's own prompt appears only after the pause.
    - name: List the resources to remove
      ansible.builtin.debug:
        msg: "{{ __provision_heading + (__provision_removal.goes or [__provision_nothing]) + __provision_removal.notes | default([]) + __provision_warning }}"
      vars:
        __provision_heading: "{{ ['To remove from the ' ~ __provision_removal.cluster ~ ':'] if __provision_removal.cluster is defined else [] }}"
        __provision_nothing: No AWS resources found for {{ __provision_wanted.name }} in {{ __provision_removal.searched | default('this Region') }}.
        __provision_warning: >-
          {{ ['The removal starts in ' ~ __provision_wait ~ ' s. To cancel, press Ctrl+C and then A.']
             if __provision_removal.goes and __provision_wait | default(0) | int > 0 and not ansible_check_mode else [] }}

    # The playbook sets __provision_wait, in seconds. One pause covers all clusters in the run.
    - name: Pause to allow canceling
      ansible.builtin.pause:
        seconds: "{{ __provision_wait | int }}"
        prompt: >-
          The resources of {{ ansible_play_hosts | map('replace', 'localhost', __provision_wanted.name) | join(' and ') }} will be removed in
          {{ __provision_wait }} s. To cancel, press Ctrl+C and then A.
      when: __provision_wait | default(0) | int > 0 and not ansible_check_mode and __provision_all_removals | length > 0
      vars:
        __provision_all_removals: "{{ ansible_play_hosts | map('extract', hostvars, ['__provision_removal', 'goes']) | flatten }}"

    - name: Remove the listed resources
      evernat.aws.nat_pair_removal: *removal
      when: not ansible_check_mode
