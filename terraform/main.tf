# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Terraform module for a cluster of highly available NAT instances. This file derives the cluster's layout for the other files.
# The caller describes the AZs either as a map (var.zones) or as parallel lists (var.subnet_ids, var.route_table_ids and
# so on). Both forms are normalized to local.zones.

locals {
  collection = "${path.module}/.."                      # root of the Ansible collection
  letters    = ["a", "b", "c", "d", "e", "f", "g", "h"] # zone keys for the list form
  uses_lists = length(var.zones) == 0

  # The list form. Route tables and client CIDRs are assigned to the subnets round-robin.
  # The list or an ID may be sensitive. `try` would make the whole list unknown if one ID is.
  listed_tables = [
    for id in nonsensitive(sensitive(var.route_table_ids == null ? [] : var.route_table_ids)) : nonsensitive(sensitive(id))
  ]
  listed_zones = { for number, subnet_id in var.subnet_ids : local.letters[number] => {
    subnet_id          = subnet_id
    route_table_ids    = [for index, id in local.listed_tables : id if index % length(var.subnet_ids) == number]
    client_cidrs       = [for index, cidr in var.client_cidrs : cidr if index % length(var.subnet_ids) == number]
    eip_allocation_ids = [for index, id in var.external_nat_ip_ids : id if index == number]
    standby            = false
  } if local.uses_lists }
  # The map form.
  keyed_zones = { for key, zone in var.zones : key => {
    subnet_id          = zone.subnet_id
    route_table_ids    = values(zone.route_tables)
    client_cidrs       = concat(zone.client_cidrs, var.client_cidrs)
    eip_allocation_ids = zone.eip_allocation_ids
    standby            = zone.standby
  } }

  # Merge both forms and remove the `sensitive` flag. Values from an SSM parameter have that flag, and Terraform would hide
  # any error message that contains them.
  given_zones = { for key, zone in merge(local.listed_zones, local.keyed_zones) : key => {
    subnet_id          = try(nonsensitive(zone.subnet_id), zone.subnet_id)
    route_table_ids    = [for id in zone.route_table_ids : try(nonsensitive(id), id)]
    client_cidrs       = [for cidr in zone.client_cidrs : try(nonsensitive(cidr), cidr)]
    eip_allocation_ids = [for id in zone.eip_allocation_ids : try(nonsensitive(id), id)]
    standby            = zone.standby
  } }
  ssh_cidrs    = [for cidr in var.ssh_cidrs : try(nonsensitive(cidr), cidr)]
  shared_cidrs = [for cidr in var.shared_client_cidrs : try(nonsensitive(cidr), cidr)]

  # With one zone, two instances share a floating ENI by default. Otherwise each instance has an ENI for client traffic,
  # and a failover moves an Elastic IP and its routes.
  has_one_zone      = length(local.given_zones) == 1
  has_local_standby = local.has_one_zone && try(nonsensitive(var.failover), var.failover) == "elastic_ip"
  has_floating_eni  = local.has_one_zone && !local.has_local_standby

  # The state stores this text (see checks.tf), so do not reword it.
  topology = local.has_floating_eni ? "a floating ENI" : local.has_local_standby ? "Elastic IP failover in one zone" : "an instance per zone"

  # With Elastic IP failover, a single zone becomes "a", and gets the standby "b" in the same subnet.
  zones = merge(
    { for key, zone in local.given_zones : (local.has_local_standby ? "a" : key) => zone },
    { for zone in values(local.given_zones) : "b" => {
      subnet_id          = zone.subnet_id
      route_table_ids    = []
      client_cidrs       = []
      eip_allocation_ids = []
      standby            = true
    } if local.has_local_standby },
  )

  # Each of these maps a name to its zone: the instances (hosts), the ENIs for client traffic (interfaces), and the egress
  # IPs with their routes (services).
  hosts = merge([
    for key, zone in local.zones : { for suffix in(local.has_floating_eni ? ["a", "b"] : [key]) : "${var.name}-${suffix}" => zone }
  ]...)
  interfaces = { for key, zone in local.zones : (local.has_floating_eni ? var.name : "${var.name}-${key}") => zone }
  services   = { for name, zone in local.interfaces : name => zone if !zone.standby }

  # One instance of each zone, so that a check reports a problem once.
  checked_hosts = { for name, zone in local.hosts : name => zone if !local.has_one_zone || name == "${var.name}-a" }

  route_table_ids = flatten(values(local.zones)[*].route_table_ids)

  # Normalized CIDRs, under the keys "ssh", "shared" and "of ENI_NAME". A plain address stands for a /32. checks.tf rejects invalid ones.
  cidrs = {
    for name, cidrs in merge({ ssh = local.ssh_cidrs, shared = local.shared_cidrs }, { for name, zone in local.interfaces : "of ${name}" => zone.client_cidrs }) :
    name => [for cidr in cidrs : try(cidrsubnet(trimspace(cidr), 0, 0), "${trimspace(cidr)}/32")]
  }
  bad_cidrs = [
    for cidr in concat(local.ssh_cidrs, local.shared_cidrs, flatten(values(local.zones)[*].client_cidrs)) : cidr
    if !can(cidrnetmask(try(cidrsubnet(trimspace(cidr), 0, 0), "${trimspace(cidr)}/32")))
  ]

  repeated_route_table_ids = [for id, uses in { for each in local.route_table_ids : each => each... } : id if length(uses) > 1]

  # Callers often pass "" for an input that is not set.
  optional = {
    for name, value in { image_id = var.image_id, key_name = var.key_name, kms_key_id = var.kms_key_id } :
    name => try(nonsensitive(value == "" ? null : value), value == "" ? null : value)
  }

  # Error messages cut the middle out of a long input: replace(TEXT, local.long_text, "$1 ... $2").
  long_text = "/(?s)^(.{200}).{6,}(.{200})$/"

  # The tag evernat:owner holds the bucket's name, which is unique, unlike var.name. The playbooks leave resources with
  # this tag alone.
  owner     = aws_s3_bucket.pair.id
  tags      = merge(var.tags, { "evernat:pair" = var.name, "evernat:owner" = local.owner })
  host_tags = merge(var.tags, { "evernat:host" = var.name, "evernat:owner" = local.owner })
}

data "aws_partition" "here" {}

data "aws_subnet" "host" {
  for_each = local.hosts
  id       = each.value.subnet_id
}

data "aws_vpc" "this" {
  id = try(values(data.aws_subnet.host)[0].vpc_id, null)

  lifecycle {
    # Not in checks.tf: without a subnet, this lookup would add an error of its own.
    precondition {
      condition     = (length(var.zones) > 0) != (length(var.subnet_ids) > 0)
      error_message = "Set either zones or subnet_ids."
    }
  }
}

# Facts that never change, kept in the state. If the module has depends_on, data sources are unknown at plan time, and
# everything that used them directly would be planned for replacement.
resource "terraform_data" "location" {
  input = {
    partition  = data.aws_partition.here.partition
    dns_suffix = data.aws_partition.here.dns_suffix
    region     = split(":", data.aws_vpc.this.arn)[3]
    vpc_id     = data.aws_vpc.this.id
  }
  lifecycle {
    ignore_changes = [input]
  }
}

resource "terraform_data" "subnet" {
  for_each = local.hosts
  input = {
    availability_zone = data.aws_subnet.host[each.key].availability_zone
    cidr_block        = data.aws_subnet.host[each.key].cidr_block
  }
  lifecycle {
    ignore_changes = [input]
  }
}

locals {
  location = terraform_data.location.input
  subnets  = { for name, subnet in terraform_data.subnet : name => subnet.input }
}
