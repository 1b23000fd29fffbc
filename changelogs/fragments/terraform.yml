# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - Terraform - ``plan`` refuses ``cluster_authkey``, ``router_sync_address`` and ``router_sync_peer`` in ``settings``, which had no effect. Remove them. The cluster keeps its key.
  - >-
    Terraform - ``plan`` refuses ``router_client_cidrs``, ``cluster_eip_allocation_id``, ``cluster_security_group_ids`` and ``cluster_hosts_replaced`` in ``settings``, which were
    ignored or contradicted the module's resources. Remove them, and list the clients in the input ``client_cidrs``. ``cluster_fencing`` is now also refused as ``AWS``. Remove it.
  - >-
    Terraform - ``plan`` refuses tags that leave no room for those of a failover or a bypass. Most clusters can have 44, including the provider's ``default_tags``.
    Remove as many as the error says. Also rename any key that begins with ``aws:``, or that the cluster sets itself, such as ``evernat:pair``.
bugfixes:
  - >-
    Terraform - ``plan`` refuses tags, an ``iam_path``, policy ARNs and a number of route tables that exceed AWS's fixed limits, and names the input.
    ``apply`` could fail after it had created dozens of resources.
  - Terraform - The module's error messages no longer grow with the input.
  - The manual names the instance families that get unlimited CPU credits, which are T2, T3, T3a and T4g.
