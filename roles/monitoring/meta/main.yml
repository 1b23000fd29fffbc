# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible Galaxy metadata of the monitoring role.
galaxy_info:
  role_name: monitoring
  author: evernat.aws contributors
  description: Exports a NAT cluster's metrics to Prometheus or CloudWatch, and sends its events to a webhook or SNS.
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: []
