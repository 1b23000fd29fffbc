# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point alarms: create or update the cluster's CloudWatch alarms, once the nodes publish their health. The playbook site runs it last.
# The nat_alarms action reads the provision_* variables itself. The main entry point deletes the alarms that are no longer wanted.
- name: Read the settings
  evernat.aws.role_settings:
    role: provision
    is_lenient: true  # the next task validates them
  register: __provision_alarm_settings

# An alarm that finds no data fires at once, so a run that --limit has kept from a node creates none.
- name: Create the CloudWatch alarms
  ansible.builtin.include_tasks: create_alarms.yml
  when: >-
    __provision_alarm_settings.alarm_topic_arn != ''
    and (__provision_configured_nodes in [[], __provision_node_names] or ansible_check_mode)
