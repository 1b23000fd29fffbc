# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The pair's bucket. Hosts have from it what they are to be, so nothing has to be published or reached. They keep there, below hosts/:
#   authkey           Corosync's key, made by the first host
#   packages-AMI.tar  what the first host has installed from Debian, for those that come after it
#   NAME.json         what a host has applied, and what went wrong
#   turn              whose turn it is to apply a change

data "aws_region" "here" {}
data "aws_partition" "here" {}

locals {
  collection = "${path.module}/.."
  signature  = "roles/cluster/files/ocf/lib/evernat/aws/signature.py"
  bucket_url = "https://s3.${data.aws_region.here.id}.${data.aws_partition.here.dns_suffix}/${aws_s3_bucket.pair.id}"

  files = [
    for name in flatten([for part in ["meta/*", "playbooks/*.yml", "plugins/**", "roles/**", "terraform/host/*.py"] : tolist(fileset(local.collection, part))]) :
    name if length(regexall("__pycache__", name)) == 0
  ]

  nodes = [for name, number in local.hosts : { name = name, address = aws_network_interface.host[name].private_ip }]

  # Lists of one or none, because the two have different types.
  of_shared_interface = [for name in keys(local.services) : {
    cluster_nodes              = local.nodes
    cluster_eni_id             = aws_network_interface.nat[name].id
    cluster_eni_mac            = aws_network_interface.nat[name].mac_address
    cluster_eni_ip             = aws_network_interface.nat[name].private_ip
    cluster_subnet_cidr        = data.aws_subnet.public[0].cidr_block
    cluster_egress_ip          = local.elastic_ips[name].public_ip
    cluster_eip_allocation_id  = local.elastic_ips[name].id
    cluster_security_group_ids = [aws_security_group.nat.id]
    cluster_route_table_ids    = var.route_table_ids
    router_client_cidrs        = local.clients
  } if !local.has_zones]

  # In the order of the zones. Who has more private subnets than zones has them in turns.
  of_zones = [for nodes in [local.nodes] : {
    cluster_nodes = [for node in nodes : merge(node, {
      interface_id    = aws_network_interface.nat[node.name].id
      mac_address     = aws_network_interface.nat[node.name].mac_address
      private_ips     = distinct(concat([aws_network_interface.nat[node.name].private_ip], tolist(aws_network_interface.nat[node.name].private_ips)))
      subnet_cidr     = data.aws_subnet.public[local.hosts[node.name]].cidr_block
      public_ip       = local.elastic_ips[node.name].public_ip
      allocation_id   = local.elastic_ips[node.name].id
      route_table_ids = [for index, id in var.route_table_ids : id if index % length(local.hosts) == local.hosts[node.name]]
      client_cidrs    = [for index, cidr in var.client_cidrs : cidr if index % length(local.hosts) == local.hosts[node.name]]
    })]
  } if local.has_zones]

  # An inventory for the playbook `configure`.
  pair = { evernat_hosts = {
    hosts = { for name in keys(local.hosts) : name => {} }
    vars = merge(concat(local.of_shared_interface, local.of_zones, [
      {
        cluster_name           = var.name
        cluster_region         = data.aws_region.here.id
        cluster_hosts_replaced = true
      },
      var.settings,
    ])...)
  } }
}

resource "aws_s3_bucket" "pair" {
  bucket_prefix = "${var.name}-" # S3 encrypts what it stores
  force_destroy = true
  tags          = merge(var.tags, { "evernat:pair" = var.name })
}

resource "aws_s3_bucket_public_access_block" "pair" {
  bucket                  = aws_s3_bucket.pair.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

# AWS's policy ReadOnlyAccess lets its users read every object.
resource "aws_s3_bucket_policy" "pair" {
  bucket = aws_s3_bucket.pair.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "TheKeyIsForTheHostsAlone"
      Effect    = "Deny"
      Principal = "*"
      Action    = ["s3:GetObject", "s3:GetObjectVersion"]
      Resource  = "${aws_s3_bucket.pair.arn}/hosts/authkey"
      Condition = { ArnNotEquals = { "aws:PrincipalArn" = aws_iam_role.hosts.arn } }
    }]
  })
  depends_on = [aws_s3_bucket_public_access_block.pair]
}

resource "aws_s3_object" "pair" {
  bucket       = aws_s3_bucket.pair.id
  key          = "pair.json"
  content      = jsonencode(local.pair)
  content_type = "application/json"
}

resource "aws_s3_object" "collection" {
  bucket = aws_s3_bucket.pair.id
  key    = "collection.json.gz"
  # sensitive: it is no secret, but would fill the screen
  content_base64 = sensitive(base64gzip(jsonencode({ for name in local.files : name => file("${local.collection}/${name}") })))
}
