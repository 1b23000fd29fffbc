# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point alarms: create or update the cluster's CloudWatch alarms. The playbook site runs it once the nodes publish their health.
# The nat_alarms action reads the provision_* variables itself. The main entry point deletes the alarms that are no longer wanted.
- name: Read the settings
  evernat.aws.role_settings:
    role: provision
    is_lenient: true  # the next task validates them
  register: __provision_alarm_settings

- name: Create the CloudWatch alarms
  evernat.aws.nat_alarms:
  when: __provision_alarm_settings.alarm_topic_arn != '' and __provision_has_metrics | default(true)
