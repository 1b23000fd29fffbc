# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The default routes that send client traffic to the NAT instances. They are created or switched only after the instances
# are ready for these clients. With var.hand_over, `moved` blocks give them to the cluster's successor.
#
# A table that gets another key without a `moved` block has two resources for one route. Deleting the old resource after
# the creation of the new one would leave the table without a route. route_keys and routes_applied rule that out.

locals {
  # One route for each route table in var.zones. `service` is the name of the egress IP that the table's clients use.
  keyed_routes = merge([
    for key, zone in var.zones : {
      for table, id in zone.route_tables :
      "${key}/${table}" => { route_table_id = try(nonsensitive(id), id), service = local.has_one_zone ? one(keys(local.services)) : "${var.name}-${key}" }
    } if !var.hand_over
  ]...)

  listed_routes = {
    for index, id in local.listed_tables :
    index => { route_table_id = id, service = element(keys(local.services), index) } if length(var.subnet_ids) > 0 && !var.hand_over
  }
  # All of them. The key is "ZONE/TABLE", or the position in var.route_table_ids.
  client_routes = merge(local.keyed_routes, local.listed_routes)

  # Without a floating ENI, each route targets the ENI that currently has its Elastic IP. A failover moves both, so the next plan shows
  # no change. Unlike ignore_changes, this also lets a `moved` block take a route over from a NAT gateway.
  associated_enis = merge(
    { for name, eip in aws_eip.nat : name => eip.network_interface },
    { for name, eip in data.aws_eip.external : name => eip.network_interface_id },
  )
  active_enis = {
    for name, id in local.associated_enis :
    name => contains(values(aws_network_interface.nat)[*].id, coalesce(id, "none")) ? id : aws_network_interface.nat[name].id
  }

  route_enis = {
    for key, route in local.client_routes : key => local.has_floating_eni ? aws_network_interface.nat[var.name].id : local.active_enis[route.service]
  }

  missing_route_advice = "Apply again, without -refresh=false, to create it. If it disappears again, remove the other resource or inline route block that manages it."

  # The route tables that are used only outside their instance's AZ, where another instance is active.
  compared_services = { for name, zone in local.services : name => zone if length(local.services) > 1 }
  tables_in_other_azs = flatten([
    for name, zone in local.compared_services : [
      for id in zone.route_table_ids : id
      if !contains(data.aws_route_tables.of_az[name].ids, id) && contains(flatten(values(data.aws_route_tables.of_az)[*].ids), id)
    ]
  ])

  # Part of an error message. The routes of var.route_table_ids are identified by position, so shifting the list's
  # entries would delete routes that are in use.
  position_advice = "Another table there would delete that route. Add and remove entries only at the end, or use the input zones: see \"Switch from lists to zones\" in the module's documentation. To exchange only this table, apply with -replace and this route's address."
}

data "aws_route_tables" "with_ipv6_default" {
  vpc_id = data.aws_vpc.this.id
  filter {
    name   = "route.destination-ipv6-cidr-block"
    values = ["::/0"]
  }
}

data "aws_subnets" "of_az" {
  for_each = local.compared_services
  filter {
    name   = "vpc-id"
    values = [data.aws_subnet.host[each.key].vpc_id]
  }
  filter {
    name   = "availability-zone"
    values = [data.aws_subnet.host[each.key].availability_zone]
  }
}

data "aws_route_tables" "of_az" {
  for_each = local.compared_services
  filter {
    name   = "association.subnet-id"
    values = concat([each.value.subnet_id], data.aws_subnets.of_az[each.key].ids)
  }
}

# Makes Terraform delete old routes before it creates new ones. It includes the tables, because two keys can swap them.
resource "terraform_data" "route_keys" {
  input = { for key, route in local.client_routes : key => route.route_table_id }
}

# The routes of var.zones.
# Terraform prints the next line with an error.
resource "aws_route" "this" { # RouteAlreadyExists after you gave a table another key or zone? Add a moved block: see "create_before_destroy" in docs/reference/terraform.md
  for_each               = local.keyed_routes
  route_table_id         = each.value.route_table_id
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = local.bypass_gateways[each.key].default
  network_interface_id   = local.bypass_gateways[each.key].default == null ? local.route_enis[each.key] : null
  depends_on             = [aws_cloudformation_stack.instances_ready, terraform_data.route_keys]
}

# The routes of var.route_table_ids with a floating ENI.
resource "aws_route" "clients" {
  count                  = local.has_floating_eni && !var.hand_over ? length(local.listed_tables) : 0
  route_table_id         = local.listed_tables[count.index]
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = local.bypass_gateways[count.index].default
  network_interface_id   = local.bypass_gateways[count.index].default == null ? local.route_enis[count.index] : null
  depends_on             = [aws_cloudformation_stack.instances_ready, terraform_data.route_keys]

  lifecycle {
    ignore_changes = [route_table_id]
    postcondition {
      condition = alltrue(concat(
        [for index, id in local.listed_tables : id != self.route_table_id if index > count.index],
        [self.route_table_id == local.listed_tables[count.index]],
      ))
      error_message = "Position ${count.index} of route_table_ids has the route of ${self.route_table_id}. ${local.position_advice}"
    }
  }
}

# The routes of var.route_table_ids with Elastic IP failover, in one subnet or several.
resource "aws_route" "clients_of_zone" {
  count                  = length(var.subnet_ids) > 0 && !local.has_floating_eni && !var.hand_over ? length(local.listed_tables) : 0
  route_table_id         = local.listed_tables[count.index]
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = local.bypass_gateways[count.index].default
  network_interface_id   = local.bypass_gateways[count.index].default == null ? local.route_enis[count.index] : null
  depends_on             = [aws_cloudformation_stack.instances_ready, terraform_data.route_keys]

  lifecycle {
    ignore_changes = [route_table_id]
    postcondition {
      condition = alltrue(concat(
        [for index, id in local.listed_tables : id != self.route_table_id if index > count.index],
        [self.route_table_id == local.listed_tables[count.index]],
      ))
      error_message = "Position ${count.index} of route_table_ids has the route of ${self.route_table_id}. ${local.position_advice}"
    }
  }
}

# A caller's resource can pass create_before_destroy on to the routes. Terraform then deletes old routes last, and no check
# can follow that. But it first updates this resource, which a failed creation prevents. The provider refuses to create a
# route that exists (from version 5.42, see versions.tf), so the table keeps its route.
resource "terraform_data" "routes_applied" {
  input = sort(concat(values(aws_route.this)[*].id, aws_route.clients[*].id, aws_route.clients_of_zone[*].id, values(aws_route.nat64)[*].id))
}

# These two read the routes back: after the second wait if a route or the wait changes, and otherwise during the plan.
# As one block with for_each, they would make some plans fail at random: https://github.com/hashicorp/terraform/issues/34310
# tflint-ignore: terraform_unused_declarations # its postcondition is its purpose
data "aws_route_tables" "with_default_route" {
  count      = length(local.client_routes) > 0 ? 1 : 0
  vpc_id     = local.location.vpc_id
  depends_on = [aws_route.this, aws_route.clients, aws_route.clients_of_zone, aws_route.nat64, aws_cloudformation_stack.routes_ready]

  filter {
    name   = "route.destination-cidr-block"
    values = ["0.0.0.0/0"]
  }
  lifecycle {
    postcondition {
      condition     = length(setsubtract(local.route_table_ids, self.ids)) == 0
      error_message = "The route for 0.0.0.0/0 is missing in ${replace(join(" and ", setsubtract(local.route_table_ids, self.ids)), local.long_text, "$1 ... $2")}. ${local.missing_route_advice}"
    }
  }
}

# tflint-ignore: terraform_unused_declarations # its postcondition is its purpose
data "aws_route_tables" "with_nat64_route" {
  count      = length(local.nat64_routes) > 0 ? 1 : 0
  vpc_id     = local.location.vpc_id
  depends_on = [aws_route.this, aws_route.clients, aws_route.clients_of_zone, aws_route.nat64, aws_cloudformation_stack.routes_ready]

  filter {
    name   = "route.destination-ipv6-cidr-block"
    values = ["64:ff9b::/96"]
  }
  lifecycle {
    postcondition {
      condition     = length(setsubtract(local.route_table_ids, self.ids)) == 0
      error_message = "The route for 64:ff9b::/96 is missing in ${replace(join(" and ", setsubtract(local.route_table_ids, self.ids)), local.long_text, "$1 ... $2")}. ${local.missing_route_advice}"
    }
  }
}
