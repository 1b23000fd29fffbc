# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Validates the numbers of the kernel's routing tables and rules in var.settings. checks.tf shows local.routing_problems.
# tests/emulator/terraform/test_routing_input.py compares the rules with those of plugins/plugin_utils/_settings/rules/routing.py.

locals {
  routing_names = ["router_table", "cluster_route_table", "router_rule_priority", "cluster_rule_priority"]
  routing_given = { for name in local.routing_names : name => try(tonumber(trimspace(local.setting[name])), null) }
  routing       = { for name, number in local.routing_given : name => coalesce(number, 0) }

  # Elastic IP failover adds a rule and a table for the tunnel. Three or more instances need two further tables.
  routing_last_table       = local.routing.router_table + (local.has_floating_eni ? 0 : length(local.hosts) > 2 ? 3 : 1)
  routing_highest_priority = local.has_floating_eni ? 32764 : 32763

  routing_table_problem = (
    local.routing.router_table < 1 || contains([253, 254, 255], local.routing.router_table) ?
    "router_table is ${local.routing.router_table}: it must be above 0, and Linux uses 253 to 255 itself." :
    contains([253, 254, 255], local.routing_last_table) ?
    "router_table is ${local.routing.router_table}: this cluster needs the tables ${local.routing.router_table} to ${local.routing_last_table}, and Linux uses 253 to 255 itself. Choose another number." :
    local.routing.cluster_route_table < 1 || local.routing.cluster_route_table > 2147483647 ?
    "cluster_route_table is ${local.routing.cluster_route_table}: it must be from 1 to 2147483647." :
    local.routing.router_table != local.routing.cluster_route_table ?
    "router_table is ${local.routing.router_table}, and cluster_route_table is ${local.routing.cluster_route_table}: both are the number of the interface's routing table. Set them to the same number." :
    ""
  )
  routing_priority_problem = (
    local.routing.router_rule_priority < 0 || local.routing.router_rule_priority > local.routing_highest_priority ?
    "router_rule_priority is ${local.routing.router_rule_priority}: it must be from 0 to ${local.routing_highest_priority}, so that all NAT rules precede the rule of the main table." :
    local.routing.cluster_rule_priority < 1 || local.routing.cluster_rule_priority > 32765 ?
    "cluster_rule_priority is ${local.routing.cluster_rule_priority}: it must be from 1 to 32765." :
    !local.has_floating_eni && local.routing.cluster_rule_priority >= local.routing.router_rule_priority + 2 ?
    "router_rule_priority is ${local.routing.router_rule_priority}, and cluster_rule_priority is ${local.routing.cluster_rule_priority}: the rule that sends client packets to the peer would precede the rule for NAT. Set them to the same number." :
    ""
  )

  # The instances check a value that is not a number, such as a Jinja expression.
  routing_problems = compact([
    local.routing_given.router_table == null || local.routing_given.cluster_route_table == null ? "" : local.routing_table_problem,
    local.routing_given.router_rule_priority == null || local.routing_given.cluster_rule_priority == null ? "" : local.routing_priority_problem,
  ])
}
