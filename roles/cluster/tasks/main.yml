# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Default entry point of the cluster role: validate the variables, then join the NAT instances into a Corosync and Pacemaker cluster.
- name: Check the settings
  ansible.builtin.import_tasks: check_settings.yml

- name: Set up the cluster
  ansible.builtin.import_tasks: setup.yml
