# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The security groups of the NAT instances: "hosts" for their primary ENIs, and "nat" for the ENIs that carry client traffic.
# tests/emulator/terraform/test_parity.py compares their rules with those that the playbook `site` creates.

locals {
  # The port range on which conntrackd replicates connections. Three or more instances form a ring, in which each pair of
  # neighbors uses its own port.
  last_sync_port = local.sync_port + (length(local.hosts) > 2 ? length(local.hosts) - 1 : 0)

  # Traffic between the instances. Echo is ping, and Tunnel is the VXLAN tunnel of Elastic IP failover.
  cluster_traffic = merge(
    {
      Corosync   = { protocol = "udp", from = 5405, to = 5405 }
      conntrackd = { protocol = "udp", from = local.sync_port, to = local.last_sync_port }
      Echo       = { protocol = "icmp", from = 8, to = -1 }
    },
    local.has_floating_eni ? {} : { Tunnel = { protocol = "udp", from = 4789, to = 4789 } },
  )

  # Karpenter gives its nodes every group that has this tag with the name of their EKS cluster, and the group "nat" is open
  # to the internet. A resource can override the provider's default_tags but not omit them. No EKS cluster's name has a colon.
  security_group_tags = merge(
    local.tags,
    { for key in keys(local.instance_tags) : key => "evernat:excluded" if key == "karpenter.sh/discovery" },
  )

  # listed_clients are the caller's client_cidrs. With a floating ENI they replace the VPC's CIDRs. Otherwise they add to them.
  vpc_cidrs         = [for block in data.aws_vpc.this.cidr_block_associations : block.cidr_block if block.state == "associated"]
  listed_clients    = flatten([for name in keys(local.interfaces) : local.cidrs["of ${name}"]])
  restricts_clients = local.has_floating_eni && length(local.listed_clients) > 0
  # The client CIDRs outside the VPC. Those inside it get no additional rule, because a security group allows only 60.
  outside_clients = [
    for cidr in concat(local.listed_clients, local.cidrs.shared) : cidr if !anytrue([
      for block in local.vpc_cidrs :
      try(cidrsubnet("${cidrhost(cidr, 0)}/${split("/", block)[1]}", 0, 0) == block && split("/", cidr)[1] >= split("/", block)[1], false)
    ])
  ]
}

#trivy:ignore:AWS-0104 The instances need the AWS APIs and Debian's mirrors, which have no fixed addresses.
#trivy:ignore:AWS-0124 Changing an inline rule removes it for a moment, which would cut existing clusters off.
resource "aws_security_group" "hosts" {
  #checkov:skip=CKV_AWS_382:The instances need the AWS APIs and Debian's mirrors, which have no fixed addresses.
  name_prefix = "${var.name}-hosts-"
  description = "Hosts of ${var.name}"
  vpc_id      = local.location.vpc_id
  tags        = merge(local.security_group_tags, { Name = "${var.name}-hosts" })

  # On destroy, this releases the egress IPs last. EC2 can refuse a release just after the deletion of the address's ENI.
  depends_on = [aws_eip.nat]

  #checkov:skip=CKV_AWS_23:Changing an inline rule removes it for a moment, which would cut existing clusters off.
  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }

  lifecycle {
    ignore_changes = [vpc_id]
  }
}

# Separate resources, so that you can add rules of your own to this group.
resource "aws_vpc_security_group_ingress_rule" "hosts" {
  for_each                     = local.cluster_traffic
  description                  = each.key
  security_group_id            = aws_security_group.hosts.id
  referenced_security_group_id = aws_security_group.hosts.id
  ip_protocol                  = each.value.protocol
  from_port                    = each.value.from
  to_port                      = each.value.to
}

resource "aws_vpc_security_group_ingress_rule" "ssh" {
  for_each          = toset(local.cidrs.ssh)
  description       = "SSH"
  security_group_id = aws_security_group.hosts.id
  cidr_ipv4         = each.key
  ip_protocol       = "tcp"
  from_port         = 22
  to_port           = 22
}

# Terraform prints the first line of the resource with an error.
#trivy:ignore:AWS-0104 A NAT forwards to any destination.
#trivy:ignore:AWS-0107 Open so that AWS does not track connections. The instances drop unsolicited packets.
#trivy:ignore:AWS-0124 Changing an inline rule removes it for a moment, which would cut existing clusters off.
resource "aws_security_group" "nat" { # RulesPerSecurityGroupLimitExceeded? Merge client_cidrs and shared_client_cidrs into larger networks, or raise the quota L-0EA8095F
  #checkov:skip=CKV_AWS_23:Changing an inline rule removes it for a moment, which would cut existing clusters off.
  #checkov:skip=CKV_AWS_24:Open so that AWS does not track connections. The instances drop unsolicited packets. See untracked_flows.
  #checkov:skip=CKV_AWS_25:Open so that AWS does not track connections. The instances drop unsolicited packets. See untracked_flows.
  #checkov:skip=CKV_AWS_260:Open so that AWS does not track connections. The instances drop unsolicited packets. See untracked_flows.
  #checkov:skip=CKV_AWS_382:A NAT forwards to any destination.
  name_prefix = "${var.name}-"
  description = "Clients of ${var.name}"
  vpc_id      = local.location.vpc_id
  tags        = merge(local.security_group_tags, { Name = var.name })

  ingress {
    description = "Clients"
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = distinct(local.restricts_clients ? concat(local.listed_clients, local.cidrs.shared) : concat(local.vpc_cidrs, local.outside_clients))
  }
  # The instances ping this ENI to detect whether a node is active on it.
  ingress {
    description     = "The hosts look whether it is served"
    protocol        = "icmp"
    from_port       = 8
    to_port         = -1
    security_groups = [aws_security_group.hosts.id]
  }
  # AWS keeps the state of a tracked connection where it cannot be replicated. With these rules it tracks none, so
  # connections survive a failover. The instances' own firewall drops unsolicited packets.
  dynamic "ingress" {
    for_each = var.untracked_flows ? ["tcp", "udp"] : []
    content {
      description = "Answers"
      protocol    = ingress.value
      from_port   = 0
      to_port     = 65535
      cidr_blocks = ["0.0.0.0/0"]
    }
  }
  # Destination unreachable and time exceeded: path MTU discovery for untracked connections needs them.
  dynamic "ingress" {
    for_each = var.untracked_flows ? [3, 11] : []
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

  # NAT64 has rules of its own, so that turning it on or off touches no IPv4 rule.
  dynamic "ingress" {
    for_each = local.has_nat64 ? [true] : []
    content {
      description      = "NAT64 clients"
      protocol         = "-1"
      from_port        = 0
      to_port          = 0
      ipv6_cidr_blocks = compact([data.aws_vpc.this.ipv6_cidr_block])
    }
  }
  dynamic "ingress" {
    for_each = local.has_nat64 ? (var.untracked_flows ? ["tcp", "udp"] : []) : []
    content {
      description      = "Untracked NAT64 flows"
      protocol         = ingress.value
      from_port        = 0
      to_port          = 65535
      ipv6_cidr_blocks = ["::/0"]
    }
  }
  dynamic "egress" {
    for_each = local.has_nat64 ? [true] : []
    content {
      description      = "NAT64"
      protocol         = "-1"
      from_port        = 0
      to_port          = 0
      ipv6_cidr_blocks = ["::/0"]
    }
  }

  lifecycle {
    ignore_changes = [vpc_id]
  }
}
