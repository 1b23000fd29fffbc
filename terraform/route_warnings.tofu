# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Only OpenTofu 1.8 and later reads this file. With Terraform, see the outputs `bypass`, `route_tables_in_other_azs` and
# `unfiltered_route_tables`.

# In a cluster's first plan, the ENIs and maybe the VPC are unknown, and each check would warn about that.
resource "terraform_data" "created_at" {
  input = plantimestamp()
  lifecycle {
    ignore_changes = [input]
  }
}

locals {
  is_first_plan = terraform_data.created_at.input == plantimestamp()
}

check "bypass" {
  assert {
    condition     = local.is_first_plan ? true : !local.is_bypassed
    error_message = "${var.name} is bypassed, and this apply leaves the routes to NAT gateways as they are. To return the clients to the cluster, set end_bypass = \"${try(local.bypass_ids[0], "")}\"."
  }
  assert {
    condition     = local.is_first_plan ? true : local.is_bypassed || length(local.bypass_ids) == 0
    error_message = "The NAT gateways of the bypass may still be billed. Once the clients work, run the playbook evernat.aws.finish_bypass."
  }
}

check "route_table_azs" {
  assert {
    condition     = local.is_first_plan ? true : length(local.tables_in_other_azs) == 0
    error_message = "${replace(join(" and ", local.tables_in_other_azs), local.long_text, "$1 ... $2")} is served from another AZ, although an instance is active in the AZ of the clients. Their traffic is charged for crossing AZs, and an outage of either AZ interrupts it. Assign each route table to the subnet in its own AZ."
  }
}

# In enforce mode, checks.tf refuses these routes.
check "unfiltered_routes" {
  assert {
    condition     = local.is_first_plan ? true : local.egress_mode != "monitor" || length(local.unaccepted_routes) == 0
    error_message = local.unaccepted_routes_text
  }
}
