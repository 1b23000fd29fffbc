# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Validate the role's cluster_* variables and convert them to their declared types. Later tasks read the result from __cluster_wanted.
# The playbook `site` also runs this validation before it changes anything, because it needs no connection to a node.
- name: Check the cluster's settings
  evernat.aws.role_settings:
    role: cluster
  register: __cluster_wanted
