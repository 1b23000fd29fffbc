# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Internal variables of the provision role: the supported AMIs.

# The distributions' official AMIs. The instance type determines the architecture.
__provision_systems:
  debian-13: {owner: "136693071363", name: debian-13-a*, user: admin}
  debian-12: {owner: "136693071363", name: debian-12-a*, user: admin}
  ubuntu-24.04: {owner: "099720109477", name: ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-*-server-*, user: ubuntu}
  ubuntu-22.04: {owner: "099720109477", name: ubuntu/images/hvm-ssd/ubuntu-jammy-22.04-*-server-*, user: ubuntu}
