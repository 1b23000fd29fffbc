# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible Galaxy metadata of the router role.
galaxy_info:
  role_name: router
  author: evernat.aws contributors
  description: Sets up the data path of a NAT instance, including sysctl settings, firewall rules and policy routing for the NAT ENI.
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: []
