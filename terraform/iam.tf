# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The IAM role of the NAT instances, with the permissions to fail over, replace themselves and use the cluster's bucket.
# tests/emulator/terraform/test_parity.py compares its policy with the one that the Ansible playbook `site` creates.

locals {
  # Adds the leading and trailing slash. "////" is a regular expression that matches two slashes.
  iam_path = replace("/${trim(try(nonsensitive(var.iam_path), var.iam_path), "/")}/", "////", "/")

  # Whether a release without placement groups and the memory check created the cluster. The role records that, because every
  # release has one, and its description is known at plan time even if the module has depends_on. Do not reword the text.
  role_description = "NAT instances of evernat"
  is_upgraded      = aws_iam_role.hosts.description != local.role_description

  # Elastic IP failover moves Elastic IPs and routes. With a floating ENI, a failover moves only that ENI.
  # There, the instances may change Elastic IPs and routes only if the setting cluster_repair_drift lets them undo
  # outside changes to these, or for var.take_over.
  # var.hand_over withdraws both permissions, so that no failover or repair takes anything back from the successor.
  repairs_attributes = local.repairs.source_dest_check || local.repairs.delete_on_termination
  has_eip_failover   = !var.hand_over && !local.has_floating_eni
  moves_addresses    = !var.hand_over && (!local.has_floating_eni || var.take_over || local.repairs.elastic_ip)
  moves_routes       = !var.hand_over && (!local.has_floating_eni || var.take_over || local.repairs.route)

  interface_actions = concat(
    ["ec2:AttachNetworkInterface"],
    local.has_floating_eni ? ["ec2:DetachNetworkInterface"] : [],
    local.has_eip_failover ? ["ec2:DisassociateAddress"] : [],
    local.moves_addresses ? ["ec2:AssociateAddress"] : [],
    local.repairs_attributes ? ["ec2:ModifyNetworkInterfaceAttribute"] : [],
  )

  # What the policy depends on, apart from the cluster's resources and location.
  policy_template = "${path.module}/iam-policy.tftpl"
  policy_options = {
    interface_actions    = local.interface_actions
    has_eip_failover     = local.has_eip_failover
    moves_addresses      = local.moves_addresses
    moves_routes         = local.moves_routes
    has_alarms           = local.has_alarms
    alarm_namespace      = local.alarm_definitions.namespace
    cloudwatch_namespace = local.cloudwatch_namespace
    has_session_manager  = local.has_session_manager
  }
}

resource "aws_iam_role" "hosts" {
  name_prefix          = "${var.name}-"
  description          = local.role_description
  path                 = local.iam_path
  permissions_boundary = var.iam_permissions_boundary == "" ? null : var.iam_permissions_boundary
  tags                 = local.tags
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = local.location.partition == "aws-cn" ? "ec2.amazonaws.com.cn" : "ec2.amazonaws.com" } }]
  })

  lifecycle {
    ignore_changes = [description, path]
    postcondition {
      condition     = self.path == local.iam_path
      error_message = "The role has the path ${try(nonsensitive(self.path), self.path)}. Changing it to ${local.iam_path} would delete the role under the running instances. Keep iam_path, or create a second cluster."
    }
  }
}

resource "aws_iam_instance_profile" "hosts" {
  name_prefix = "${var.name}-"
  path        = aws_iam_role.hosts.path
  role        = aws_iam_role.hosts.name
  tags        = local.tags
}

resource "aws_iam_role_policy" "hosts" {
  name = "hosts"
  role = aws_iam_role.hosts.id
  policy = trimspace(templatefile(local.policy_template, merge(local.policy_options, {
    partition       = local.location.partition
    region          = local.location.region
    topic_arn       = local.topic_arn
    account         = split(":", aws_iam_role.hosts.arn)[4]
    owner           = local.owner
    bucket_arn      = aws_s3_bucket.pair.arn
    profile_arn     = aws_iam_instance_profile.hosts.arn
    interface_arns  = values(aws_network_interface.nat)[*].arn
    allocation_ids  = values(local.elastic_ips)[*].id
    route_table_ids = local.route_table_ids
  })))
}

resource "aws_iam_role_policy_attachment" "additional" {
  for_each   = var.iam_policy_arns
  role       = aws_iam_role.hosts.name
  policy_arn = each.value
}
