# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Read the role's variables for a switchover. Imported by each file that runs __cluster_move_command.
# The callers pass other values for each switchover, so an earlier result would not do.
- name: Read the settings of the switchover
  evernat.aws.role_settings:
    role: cluster
    command: switchover
  register: __cluster_move_settings
