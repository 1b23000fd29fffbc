# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# What serves the clients: an interface that both hosts share, or with several zones one for each host.

data "aws_subnet" "public" {
  count = length(var.subnet_ids)
  id    = var.subnet_ids[count.index]
}

data "aws_vpc" "this" { id = data.aws_subnet.public[0].vpc_id }

data "aws_eip" "given" {
  count = length(var.external_nat_ip_ids)
  id    = var.external_nat_ip_ids[count.index]
}

locals {
  has_zones = length(var.subnet_ids) > 1
  clients   = length(var.client_cidrs) > 0 ? var.client_cidrs : [data.aws_vpc.this.cidr_block]
  tags      = merge(var.tags, { "evernat:pair" = var.name, "evernat:owner" = aws_s3_bucket.pair.id })

  # Each with the number of its subnet.
  hosts    = { for number in range(max(2, length(var.subnet_ids))) : "${var.name}-${substr("abcdefgh", number, 1)}" => local.has_zones ? number : 0 }
  services = local.has_zones ? local.hosts : { (var.name) = 0 }

  elastic_ips = { for name, number in local.services : name => length(var.external_nat_ip_ids) > 0 ? {
    id = data.aws_eip.given[number].id, public_ip = data.aws_eip.given[number].public_ip
    } : {
    id = aws_eip.nat[name].id, public_ip = aws_eip.nat[name].public_ip
  } }
}

resource "aws_network_interface" "nat" {
  for_each          = local.services
  description       = "Clients of ${each.key}"
  subnet_id         = var.subnet_ids[each.value]
  private_ips_count = local.has_zones ? 1 : null # beside the first one: for the clients of a zone whose host is lost
  security_groups   = [aws_security_group.nat.id]
  source_dest_check = false
  tags              = merge(local.tags, { Name = each.key })
  depends_on        = [aws_eip.nat] # deleting the ENI first frees the address, wherever a failover has put it
  lifecycle {
    ignore_changes = [attachment] # the hosts attach it
    precondition {
      condition     = !local.has_zones || length(var.client_cidrs) >= length(var.subnet_ids)
      error_message = "With several zones, client_cidrs has to name the private subnets' CIDRs, in the order of the zones."
    }
    precondition {
      condition     = contains([0, length(local.services)], length(var.external_nat_ip_ids))
      error_message = "external_nat_ip_ids has to name an Elastic IP for each subnet of subnet_ids, or none."
    }
  }
}

resource "aws_eip" "nat" {
  for_each = length(var.external_nat_ip_ids) > 0 ? {} : local.services
  domain   = "vpc"
  tags     = merge(local.tags, { Name = each.key })
  lifecycle { ignore_changes = [tags["evernat:serves"], tags["evernat:asked"]] } # the hosts write there who serves
}

# With several zones, the hosts do that.
resource "aws_eip_association" "nat" {
  for_each             = local.has_zones ? {} : local.services
  allocation_id        = local.elastic_ips[each.key].id
  network_interface_id = aws_network_interface.nat[each.key].id
}

resource "aws_route" "clients" {
  count                  = local.has_zones ? 0 : length(var.route_table_ids)
  route_table_id         = var.route_table_ids[count.index]
  destination_cidr_block = "0.0.0.0/0"
  network_interface_id   = aws_network_interface.nat[var.name].id
}

resource "aws_route" "clients_of_zone" {
  count                  = local.has_zones ? length(var.route_table_ids) : 0
  route_table_id         = var.route_table_ids[count.index]
  destination_cidr_block = "0.0.0.0/0"
  network_interface_id   = values(aws_network_interface.nat)[count.index % length(var.subnet_ids)].id
  lifecycle { ignore_changes = [network_interface_id] } # the hosts lead it to the one that serves the zone
}

resource "aws_security_group" "nat" {
  name_prefix = "${var.name}-"
  description = "Clients of ${var.name}"
  vpc_id      = data.aws_vpc.this.id
  tags        = merge(local.tags, { Name = var.name })

  ingress {
    description = "Clients"
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = local.clients
  }
  ingress {
    description     = "The hosts look whether it is served"
    protocol        = "icmp"
    from_port       = 8
    to_port         = -1
    security_groups = [aws_security_group.hosts.id]
  }
  # With these rules AWS tracks no connections, so they survive a move. The hosts drop what nobody asked for.
  dynamic "ingress" {
    for_each = ["tcp", "udp"]
    content {
      description = "Answers"
      protocol    = ingress.value
      from_port   = 0
      to_port     = 65535
      cidr_blocks = ["0.0.0.0/0"]
    }
  }
  dynamic "ingress" {
    for_each = [3, 11] # unreachable, and time exceeded
    content {
      description = "Errors"
      protocol    = "icmp"
      from_port   = ingress.value
      to_port     = -1
      cidr_blocks = ["0.0.0.0/0"]
    }
  }
  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
  lifecycle { ignore_changes = [vpc_id] } # unknown at plan time if the module has depends_on
}
