# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible Galaxy metadata of the provision role.
galaxy_info:
  role_name: provision
  author: evernat.aws contributors
  description: Creates the AWS resources of a NAT cluster, including its instances, ENIs, Elastic IPs and IAM role.
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
dependencies: []
