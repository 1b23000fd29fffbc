# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The network interfaces (ENIs) of the NAT instances. They outlive the instances, so a replacement has the same addresses.

# The primary ENI of each instance, for cluster traffic, the AWS APIs and SSH.
resource "aws_network_interface" "host" {
  for_each          = local.hosts
  description       = "Host ${each.key}"
  subnet_id         = each.value.subnet_id
  security_groups   = [aws_security_group.hosts.id]
  source_dest_check = false
  tags              = merge(local.host_tags, { Name = "${each.key} host" })
  depends_on        = [terraform_data.placement]

  lifecycle {
    ignore_changes = [attachment, subnet_id]
    postcondition {
      condition     = self.subnet_id == each.value.subnet_id
      error_message = "${each.key} is in ${self.subnet_id} and cannot move to ${each.value.subnet_id}. Add the new subnet to `zones` under a new key, or append it to `subnet_ids`. To remove any entry of `subnet_ids` but the last, first convert that list to `zones`."
    }
  }
}

# An auto-assigned public address would not return after a stop of an instance with two ENIs.
# Terraform prints the next line with an error.
resource "aws_eip" "host" { # AddressLimitExceeded? aws service-quotas request-service-quota-increase --service-code ec2 --quota-code L-0263D0A3 --desired-value 10
  #checkov:skip=CKV2_AWS_19:It is associated with the primary ENI of an instance.
  for_each          = local.hosts
  domain            = "vpc"
  network_interface = aws_network_interface.host[each.key].id
  tags              = merge(local.host_tags, { Name = "${each.key} host" })
}

# The ENIs for client traffic: one floating ENI that moves to the active instance, or one per instance.
# The tag evernat:egress makes the playbook `bypass` ask first.
resource "aws_network_interface" "nat" {
  for_each          = local.interfaces
  description       = "Clients of ${each.key}"
  subnet_id         = each.value.subnet_id
  private_ips_count = local.has_floating_eni ? null : 1 # a second address, to take over a failed instance's Elastic IP
  security_groups   = [aws_security_group.nat.id]
  source_dest_check = false
  tags              = merge(local.tags, { Name = each.key }, { for key in ["evernat:egress"] : key => "enforce" if local.egress_mode == "enforce" })

  ipv6_address_count = local.ipv6_address_counts[each.key]

  # On destroy, deleting the ENIs first frees the Elastic IPs, wherever a failover has put them.
  depends_on = [aws_eip.nat, aws_network_interface.host]

  lifecycle {
    # The instances attach it. The playbook `bypass` sets the tags: see bypass.tf.
    ignore_changes = [
      attachment,
      tags["evernat:bypass"],
      tags["evernat:bypass-routes-1"],
      tags["evernat:bypass-routes-2"],
      tags["evernat:bypass-routes-3"],
      tags["evernat:bypass-routes-4"],
      tags["evernat:bypass-routes-5"],
      tags["evernat:bypass-routes-6"],
      tags["evernat:bypass-routes-7"],
      tags["evernat:bypass-routes-8"],
      tags["evernat:bypass-routes-9"],
      tags["evernat:bypass-routes-10"],
    ]
  }
}
