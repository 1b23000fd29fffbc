# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The steps of all_steps.yml that every run needs. Included by setup.yml.
- name: Configure and start Corosync and Pacemaker
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/corosync.yml"

- name: Configure and start the cluster resources
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/resources.yml"
