# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Keeps a bypass in place. The playbook `bypass`, or the runbook's commands, point the client routes to NAT gateways and tag
# the ENIs. An `apply` then leaves these routes with their gateways, until var.end_bypass names the tag's value.
# The tags evernat:bypass-routes-N record the moved routes, for the playbooks only.

locals {
  bypass_ids  = [for eni in aws_network_interface.nat : eni.tags["evernat:bypass"] if contains(keys(eni.tags), "evernat:bypass")]
  end_bypass  = trimspace(try(nonsensitive(var.end_bypass), var.end_bypass))
  is_bypassed = length(local.bypass_ids) > 0 && !contains(local.bypass_ids, local.end_bypass)

  # The NAT gateway of each client route, or null if it is to lead to the cluster. The keys are those of local.client_routes.
  bypass_gateways = {
    for key in keys(local.client_routes) : key => {
      for name, destination in { default = "0.0.0.0/0", nat64 = "64:ff9b::/96" } : name => !local.is_bypassed ? null : one([
        for route in data.aws_route_table.bypassed[key].routes : route.nat_gateway_id
        if route.nat_gateway_id != "" && contains([route.cidr_block, route.ipv6_cidr_block], destination)
      ])
    }
  }
}

# The main route table is only a placeholder: the lookup of a deleted table would block `destroy`. A shared VPC hides it.
data "aws_route_table" "bypassed" {
  for_each       = local.client_routes
  route_table_id = local.is_bypassed ? each.value.route_table_id : coalesce(data.aws_vpc.this.main_route_table_id, each.value.route_table_id)
}
