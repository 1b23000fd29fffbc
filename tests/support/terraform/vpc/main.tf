# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# A stand-in for terraform-aws-modules/vpc 6.6, which would have to be downloaded. It has a subset of that module's
# inputs and outputs, and the same resource addresses, so that moved blocks work with both.

locals {
  # The number of private route tables, and of NAT gateways if there are any.
  tables   = var.single_nat_gateway ? 1 : max(length(var.public_subnets), length(var.private_subnets), length(var.database_subnets))
  gateways = var.enable_nat_gateway ? local.tables : 0
  tags     = merge({ Name = var.name }, var.tags)
}

resource "aws_vpc" "this" {
  count      = 1
  cidr_block = var.cidr
  tags       = local.tags
}

resource "aws_vpc_ipv4_cidr_block_association" "this" {
  count      = length(var.secondary_cidr_blocks)
  vpc_id     = aws_vpc.this[0].id
  cidr_block = var.secondary_cidr_blocks[count.index]
}

resource "aws_internet_gateway" "this" {
  count  = 1
  vpc_id = aws_vpc.this[0].id
  tags   = local.tags
}

# --- Public subnets ---

resource "aws_subnet" "public" {
  count             = length(var.public_subnets)
  vpc_id            = aws_vpc.this[0].id
  availability_zone = element(var.azs, count.index)
  cidr_block        = var.public_subnets[count.index]
  tags              = local.tags
  depends_on        = [aws_vpc_ipv4_cidr_block_association.this]
}

resource "aws_route_table" "public" {
  count  = 1
  vpc_id = aws_vpc.this[0].id
  tags   = local.tags
}

resource "aws_route" "public_internet_gateway" {
  count                  = 1
  route_table_id         = aws_route_table.public[0].id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.this[0].id
}

resource "aws_route_table_association" "public" {
  count          = length(var.public_subnets)
  subnet_id      = aws_subnet.public[count.index].id
  route_table_id = aws_route_table.public[0].id
}

# --- Private and database subnets, which share the private route tables ---

resource "aws_subnet" "private" {
  count             = length(var.private_subnets)
  vpc_id            = aws_vpc.this[0].id
  availability_zone = element(var.azs, count.index)
  cidr_block        = var.private_subnets[count.index]
  tags              = local.tags
  depends_on        = [aws_vpc_ipv4_cidr_block_association.this]
}

resource "aws_subnet" "database" {
  count             = length(var.database_subnets)
  vpc_id            = aws_vpc.this[0].id
  availability_zone = element(var.azs, count.index)
  cidr_block        = var.database_subnets[count.index]
  tags              = local.tags
  depends_on        = [aws_vpc_ipv4_cidr_block_association.this]
}

resource "aws_route_table" "private" {
  count  = length(var.private_subnets) > 0 ? local.tables : 0
  vpc_id = aws_vpc.this[0].id
  tags   = local.tags
}

resource "aws_route_table_association" "private" {
  count          = length(var.private_subnets)
  subnet_id      = aws_subnet.private[count.index].id
  route_table_id = aws_route_table.private[count.index % local.tables].id
}

resource "aws_route_table_association" "database" {
  count          = length(var.database_subnets)
  subnet_id      = aws_subnet.database[count.index].id
  route_table_id = aws_route_table.private[count.index % local.tables].id
}

# --- NAT gateways ---

resource "aws_eip" "nat" {
  count      = var.reuse_nat_ips ? 0 : local.gateways
  domain     = "vpc"
  tags       = local.tags
  depends_on = [aws_internet_gateway.this]
}

resource "aws_nat_gateway" "this" {
  count         = local.gateways
  allocation_id = var.reuse_nat_ips ? element(var.external_nat_ip_ids, count.index) : aws_eip.nat[count.index].id
  subnet_id     = element(aws_subnet.public, count.index).id
  tags          = local.tags
  depends_on    = [aws_internet_gateway.this]
}

resource "aws_route" "private_nat_gateway" {
  count                  = var.create_private_nat_gateway_route ? local.gateways : 0
  route_table_id         = aws_route_table.private[count.index].id
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = aws_nat_gateway.this[count.index].id
}
