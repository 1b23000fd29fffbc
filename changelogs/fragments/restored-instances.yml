# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The playbook ``site`` warns of an instance that was restored from a node's backup, and ignores it. It used to stop.
  - The error about resources with the same tags names only the duplicates, shows which are in use, and explains how to remove the others.
bugfixes:
  - A restored instance is no node, whatever its name. If it was renamed, ``teardown`` terminated it, and ``verify`` and ``nat_pair_info`` took it for a node.
  - With Terraform, a restored instance no longer overwrites the report of the node that it was copied from, attaches that node's ENI, or fails an ``apply``.
  - Corosync does not start on an instance without a node's address, such as a restored instance that has kept a node's host name.
