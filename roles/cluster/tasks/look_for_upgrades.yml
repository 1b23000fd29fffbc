# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point look_for_upgrades: find out whether a node needs package upgrades, service restarts or a reboot.
# The playbook upgrade runs it, and vars/main.yml evaluates the result. It changes nothing but apt's package lists.
- name: Read the settings
  evernat.aws.role_settings:
    role: cluster
    command: upgrade
  register: __cluster_wanted  # the validated cluster_* variables

- name: Check for upgrades
  evernat.aws.nat_host_packages:
    step: refresh
  register: __cluster_upgrades
