# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Set up the images, launch templates and Auto Scaling groups that replace failed NAT instances. Used by playbooks/replacement.yml.
# The nat_replacement action reads the provision_* variables itself, and the disk revisions that the playbook has registered on the nodes.
- name: Configure automatic replacement
  evernat.aws.nat_replacement:
