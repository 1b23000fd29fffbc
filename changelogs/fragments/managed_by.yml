# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - With one instance per AZ, ``configure`` accepts an Elastic IP that has no route tables or client CIDRs yet. Adding them later restarts no resource.
  - The playbook ``configure`` has the tags ``check``, ``router``, ``cluster``, ``monitoring`` and ``verify``.
  - The new variable ``cluster_managed_by`` names the tool that built the cluster. With ``terraform``, the instances never call ``ec2:CreateRoute``.
bugfixes:
  - Nodes that update Pacemaker's configuration at the same time all succeed. One of them could fail before.
