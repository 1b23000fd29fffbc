# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - With ``provision_network``, ``site`` refuses another working default route in the private table, instead of replacing it. To keep the route, replace
    ``provision_network`` with ``provision_subnet_id`` and the route tables that lead to the cluster. To replace it, set ``provision_replace_default_routes``.
  - The playbook ``site`` refuses a ``provision_elastic_ips`` whose positions have shifted because an instance lost or regained its route tables, if that would release an
    egress IP. List the egress IP of each instance that has route tables.
  - "``teardown`` does not terminate an instance that only has the cluster's tags, such as one restored from a backup. If that instance uses the cluster's
    security group, instance profile or VPC, terminate or move it first."
minor_changes:
  - An instance that loses its last route table keeps its egress IP, disassociated, and AWS charges for it. ``site`` prints the command that releases it.
  - With ``provision_network``, ``site`` leaves a working default route of the public table, and a subnet that has another route table, and warns of them. To
    undo such a change, delete the route or the association, and run ``site``.
bugfixes:
  - Backups and copies of AMIs, snapshots and launch templates are never launched or deleted, and stop neither ``site`` nor ``teardown``, although they have
    the cluster's tags.
  - With ``provision_network``, a new entry in ``provision_tags`` does not make ``site`` create the subnets again.
