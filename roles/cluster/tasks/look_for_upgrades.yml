# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point look_for_upgrades: find out whether a node needs package upgrades, service restarts or a reboot.
# The playbook upgrade runs it, and vars/main.yml parses the output. It changes nothing but apt's package lists.
- name: Read the settings
  evernat.aws.role_settings:
    role: cluster
  register: __cluster_wanted  # the validated cluster_* variables

- name: Refresh the package lists
  ansible.builtin.import_tasks: refresh_package_lists.yml

- name: Check for upgrades
  ansible.builtin.import_tasks: read_upgrades.yml
