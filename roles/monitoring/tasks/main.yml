# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Default entry point of the monitoring role: validate the variables, then set up metrics export and event delivery on a node.
- name: Check the settings
  evernat.aws.role_settings:
    role: monitoring
  register: __monitoring_wanted  # the validated role variables, which setup.yml reads

- name: Check the node's Python
  evernat.aws.nat_host_ready:
    wait: false

- name: Set up metrics and events
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/setup.yml"
