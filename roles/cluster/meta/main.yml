# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible Galaxy metadata of the cluster role.
galaxy_info:
  role_name: cluster
  author: evernat.aws contributors
  description: Sets up Corosync, Pacemaker and the resource agents that keep NAT traffic on a healthy instance.
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: []
