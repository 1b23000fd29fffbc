# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible Galaxy metadata of the trial role.
galaxy_info:
  role_name: trial
  author: evernat.aws contributors
  description: Tests the failovers of a NAT cluster from a client's point of view.
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: []
