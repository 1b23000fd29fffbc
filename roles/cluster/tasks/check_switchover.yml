# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Dry run of a switchover: fail before anything changes if the standby could not take over. Imported by group_by_service.yml.
# From vars/main.yml: __cluster_move_command runs `evernat move`, and __cluster_absent lists the nodes that failed earlier in this run.
- name: Read the settings
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/read_move_settings.yml"

- name: Check that the standby can take over
  evernat.aws.nat_host_move:
    command: "{{ __cluster_move_command + ['--check'] }}"
    # If this message is not empty, the task fails with it.
    refusal: "{{ 'Nothing was changed: ' ~ __cluster_absent_line if __cluster_absent else '' }}"
  changed_when: false
