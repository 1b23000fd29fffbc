# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - With one instance per AZ, ``configure`` accepts an Elastic IP that has no route tables or client CIDRs yet. Adding them later restarts no resource.
  - The playbook ``configure`` has the tags ``check``, ``router``, ``cluster``, ``monitoring`` and ``verify``.
  - The new variable ``cluster_managed_by`` names the tool that built the cluster. With ``terraform``, the instances never call ``ec2:CreateRoute``.
  - "``evernat`` suggests only fixes that apply to the tool that built the cluster."
  - On Terraform clusters, ``evernat status``, metrics, alerts and events have the new warnings ``change-failed`` and ``not-syncing``.
bugfixes:
  - Nodes that update Pacemaker's configuration at the same time all succeed. One of them could fail before.
  - With three or more nodes, or another ``router_sync_port``, ``evernat status`` names the replication ports that the cluster uses.
