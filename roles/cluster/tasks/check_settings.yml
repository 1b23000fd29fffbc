# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point check_settings: validate the cluster_* variables and register their typed values as __cluster_wanted.
# This needs no connection to a node, so the playbook site runs the same validation before it changes anything.
- name: Check the cluster's settings
  evernat.aws.role_settings:
    role: cluster
  register: __cluster_wanted
