# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - teardown, bypass, to_nat_gateways - a setting that matches nothing stops the command, unless another setting is an ID in this account.
    Matching tags had let one account's settings remove another account's cluster.
  - Terraform - the examples route all private tables of the VPC module, instead of only the first. Check your copy for tables without a default route.
    If you adopt the new lines, each existing route needs a ``moved`` block.
bugfixes:
  - check_plan.py - refuses to delete an inline default route, or a NAT instance that a route table outside the state uses.
  - bypass - stays behind the cluster's firewall, or warns that it does not.
  - teardown - lists every route that it breaks.
