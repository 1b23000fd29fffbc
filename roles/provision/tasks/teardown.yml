# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Everything is found by its tag, so a half-finished run, other variables or a second teardown make no difference.
- name: Read the settings
  ansible.builtin.import_tasks: settings.yml

- name: Remove the pair's AWS objects
  module_defaults:
    group/evernat.aws.aws:
      region: "{{ __provision_wanted.region | default(omit, true) }}"
  block:
    - name: Look at what goes, and whether it can
      evernat.aws.nat_pair_removal: &removal
        name: "{{ __provision_wanted.name }}"
        elastic_ips: "{{ __provision_wanted.elastic_ips }}"
        wait_timeout: "{{ __provision_wanted.timeout }}"
      register: __provision_removal
      check_mode: true
      changed_when: ansible_check_mode and __provision_removal is changed

    - name: Say what goes
      ansible.builtin.debug:
        msg: "{{ (__provision_removal.goes + __provision_removal.notes | default([])) or ['There is nothing of ' ~ __provision_wanted.name ~ ' in AWS.'] }}"

    # The playbook sets the wait. All pairs of a run share it.
    - name: Leave time to think again
      ansible.builtin.pause:
        seconds: "{{ __provision_wait | int }}"
        prompt: >-
          All of this goes in {{ __provision_wait }} s, for {{ ansible_play_hosts | map('replace', 'localhost', __provision_wanted.name) | join(' and ') }}.
          To keep it, press Ctrl+C and then A.
      when: __provision_wait | default(0) | int > 0 and not ansible_check_mode and __provision_all_that_goes | length > 0
      vars:
        __provision_all_that_goes: "{{ ansible_play_hosts | map('extract', hostvars, ['__provision_removal', 'goes']) | flatten }}"

    - name: Remove it
      evernat.aws.nat_pair_removal: *removal
      when: not ansible_check_mode
