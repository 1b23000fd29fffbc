# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The egress IPs: the Elastic IPs from which client traffic reaches the internet.
# The module allocates one for each entry of local.services (the zones that have clients, see main.tf), unless you
# supply an "external" Elastic IP of your own.

locals {
  external_ip_ids = { for name, zone in local.services : name => zone.eip_allocation_ids[0] if length(zone.eip_allocation_ids) > 0 }

  elastic_ips = merge(
    { for name, eip in aws_eip.nat : name => { id = eip.id, public_ip = eip.public_ip } },
    { for name, id in local.external_ip_ids : name => { id = id, public_ip = terraform_data.external_ip[name].input } },
  )
}

resource "aws_eip" "nat" {
  #checkov:skip=CKV2_AWS_19:The cluster associates it with the active instance.
  for_each = { for name, zone in local.services : name => zone if length(zone.eip_allocation_ids) == 0 }
  domain   = "vpc"
  tags     = merge(local.tags, { Name = each.key })

  lifecycle {
    # Delays the release of an address that is no longer needed until the instances have stopped using it.
    create_before_destroy = true
    ignore_changes        = [tags["evernat:serves"], tags["evernat:asked"]] # the instances coordinate failovers with these tags
  }
}

data "aws_eip" "external" {
  for_each = local.external_ip_ids
  id       = each.value
}

# Finds out whether an external Elastic IP is already on an ENI of a cluster with this name.
data "aws_network_interfaces" "with_external_ip" {
  for_each = local.external_ip_ids
  tags     = { "evernat:pair" = var.name }
  filter {
    name   = "association.allocation-id"
    values = [each.value]
  }
  # In an account with many ENIs, EC2 refuses the call without a filter such as this one.
  filter {
    name   = "vpc-id"
    values = [data.aws_vpc.this.id]
  }
}

# Keeps the address of each external Elastic IP in the state. If the module has depends_on, the data source is unknown
# at plan time, and everything that used it directly would be planned for replacement.
resource "terraform_data" "external_ip" {
  for_each         = local.external_ip_ids
  input            = data.aws_eip.external[each.key].public_ip
  triggers_replace = each.value

  lifecycle {
    ignore_changes = [input]
    precondition {
      condition     = coalesce(data.aws_eip.external[each.key].network_interface_id, "free") == "free" || length(data.aws_network_interfaces.with_external_ip[each.key].ids) > 0
      error_message = "The Elastic IP ${data.aws_eip.external[each.key].public_ip} (${each.value}) is in use by another resource, such as a NAT gateway. Apply without it, delete that resource, and then name the Elastic IP here."
    }
    precondition {
      # Separate from the check above, which needs no ENI and so already works in the first plan.
      condition     = length(data.aws_network_interfaces.with_external_ip[each.key].ids) == 0 || contains(values(aws_network_interface.nat)[*].id, coalesce(data.aws_eip.external[each.key].network_interface_id, "free"))
      error_message = "The Elastic IP ${data.aws_eip.external[each.key].public_ip} (${each.value}) is in use by another cluster named ${var.name}. Apply without it, remove it from that cluster, and then name it here."
    }
    precondition {
      condition     = lookup(data.aws_eip.external[each.key].tags, "evernat:owner", "") != local.owner
      error_message = "${each.value} is the module's own Elastic IP, so this change would release it. To manage it yourself, add a moved block from aws_eip.nat[\"${each.key}\"] of this module to your own aws_eip, and run: aws ec2 delete-tags --resources ${each.value} --tags Key=evernat:owner"
    }
  }
}

# With an instance per zone, the instances associate the addresses.
resource "aws_eip_association" "nat" {
  for_each             = { for name, zone in local.services : name => zone if local.has_floating_eni }
  allocation_id        = local.elastic_ips[each.key].id
  network_interface_id = aws_network_interface.nat[each.key].id
  allow_reassociation  = true
  depends_on           = [terraform_data.external_ip]

  lifecycle {
    create_before_destroy = true # a new egress IP displaces the old one in a single call
    ignore_changes        = [allow_reassociation]
  }
}
