# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Outputs of the NAT module. The first three are named as in terraform-aws-modules/vpc, and a resource that uses one of
# them waits until the NAT works.

output "nat_public_ips" {
  description = "The egress IPs: one, or one for each zone in the order of the instances' names."
  value       = values(local.elastic_ips)[*].public_ip
  depends_on  = [aws_cloudformation_stack.routes_ready]
}

output "nat_ids" {
  description = "The allocation IDs of the egress IPs."
  value       = values(local.elastic_ips)[*].id
  depends_on  = [aws_cloudformation_stack.routes_ready]
}

output "natgw_interface_ids" {
  description = "The ENIs for client traffic. Routes of your own can lead to a floating ENI."
  value       = values(aws_network_interface.nat)[*].id
  depends_on  = [aws_cloudformation_stack.routes_ready]
}

output "security_group_id" {
  description = "The security group of the instances' primary ENIs, for rules of your own."
  value       = aws_security_group.hosts.id
}

output "role_name" {
  description = "The instances' IAM role."
  value       = aws_iam_role.hosts.name
}

output "autoscaling_group_names" {
  description = "The Auto Scaling group of each instance, by instance name."
  value       = { for name, group in aws_autoscaling_group.host : name => group.name }
}

output "bucket" {
  description = "The cluster's S3 bucket. `hosts/NAME.json` holds the status of each instance."
  value       = aws_s3_bucket.pair.id
}

output "instance_addresses" {
  description = "The public and private address of each instance, by instance name. A replacement keeps both."
  value = {
    for name in keys(local.hosts) : name => { public_ip = aws_eip.host[name].public_ip, private_ip = aws_network_interface.host[name].private_ip }
  }
}

output "subnets_without_dns64" {
  description = "With `nat64`: the IPv6-only subnets that are explicitly associated with the route tables and still need `enable_dns64 = true`."
  value       = local.subnets_without_dns64
}

output "unfiltered_route_tables" {
  description = "With an egress filter: the route tables with an IPv6 route that bypasses it, such as `::/0`."
  value       = sort(distinct(local.unfiltered_routes[*].table))
}

output "route_tables_in_other_azs" {
  description = "The route tables that are served from another AZ, although an instance is active in the AZ of their subnets."
  value       = local.tables_in_other_azs
}

output "bypass" {
  description = "The ID of an unfinished bypass through NAT gateways, for `end_bypass`. Otherwise `null`."
  value       = try(local.bypass_ids[0], null)
}

output "inventory" {
  description = "An Ansible inventory in YAML for the playbooks `verify`, `switchover`, `trial`, `upgrade` and `bypass`."
  value = yamlencode({
    evernat_hosts = {
      hosts = { for name, eip in aws_eip.host : name => { ansible_host = eip.public_ip } }
      vars = {
        ansible_user               = "admin"
        ansible_python_interpreter = "/usr/bin/python3"
        ansible_ssh_extra_args     = "-o StrictHostKeyChecking=accept-new"
        cluster_name               = var.name
        cluster_region             = local.location.region
        evernat_owner              = local.owner
      }
    }
  })
}
