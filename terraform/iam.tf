# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The IAM role of the NAT instances, with the permissions to fail over, replace themselves and use the cluster's bucket.
# tests/emulator/terraform/test_parity.py compares its policy with the one that the Ansible playbook `site` creates.

locals {
  # Adds the leading and trailing slash. "////" is a regular expression that matches two slashes.
  iam_path = replace("/${trim(var.iam_path, "/")}/", "////", "/")

  # Whether a release without placement groups and the memory check created the cluster. The role records that, because every
  # release has one, and its description is known at plan time even if the module has depends_on. Do not reword the text.
  role_description = "NAT instances of evernat"
  is_upgraded      = aws_iam_role.hosts.description != local.role_description

  ec2_arn        = "arn:${local.location.partition}:ec2:${local.location.region}:*"
  interface_arns = values(aws_network_interface.nat)[*].arn
  address_arns   = [for eip in values(local.elastic_ips) : "${local.ec2_arn}:elastic-ip/${eip.id}"]
  is_owned       = { StringEquals = { "aws:ResourceTag/evernat:owner" = local.owner } } # IAM condition: resources of this cluster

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

  # The policy's statements. A statement without resources is left out.
  statements = [
    {
      Sid = "Describe"
      Action = [
        "autoscaling:DescribeAutoScalingGroups", "autoscaling:DescribeAutoScalingInstances", "autoscaling:DescribeScalingActivities",
        "ec2:DescribeAddresses", "ec2:DescribeInstanceStatus", "ec2:DescribeNetworkAcls", "ec2:DescribeNetworkInterfaces", "ec2:DescribeRouteTables",
        "ec2:DescribeSecurityGroups", "ec2:DescribeSubnets", "ec2:DescribeVpcBlockPublicAccessExclusions",
      ]
      Resource = ["*"]
    },
    {
      Sid      = "FailOver"
      Action   = local.interface_actions
      Resource = concat(local.interface_arns, local.moves_addresses ? local.address_arns : [])
    },
    {
      Sid      = "FailOverBetweenOwnInstances"
      Action   = local.interface_actions
      Resource = ["${local.ec2_arn}:instance/*"]
      # Match by instance profile, because instances launched by an earlier version of this module lack the owner tag.
      Condition = { ArnEquals = { "ec2:InstanceProfile" = aws_iam_instance_profile.hosts.arn } }
    },
    {
      # Without ec2:CreateRoute: a failover must not bring back a route that Terraform has deleted.
      Sid      = "MoveRoutes"
      Action   = ["ec2:ReplaceRoute"]
      Resource = [for id in local.route_table_ids : "${local.ec2_arn}:route-table/${id}" if local.moves_routes]
    },
    {
      Sid       = "RecordTheActiveInstance"
      Action    = ["ec2:CreateTags"]
      Resource  = local.has_eip_failover ? local.address_arns : []
      Condition = { "ForAllValues:StringEquals" = { "aws:TagKeys" = ["evernat:asked", "evernat:serves"] } }
    },
    {
      # The address of a removed zone, or one that is being replaced, is in use until the instances have applied that change.
      Sid       = "MoveFormerAddresses"
      Action    = ["ec2:AssociateAddress", "ec2:DisassociateAddress"]
      Resource  = local.has_eip_failover ? ["${local.ec2_arn}:elastic-ip/*"] : []
      Condition = local.is_owned
    },
    {
      Sid = "ManageOwnLifecycle"
      Action = [
        "autoscaling:CompleteLifecycleAction", "autoscaling:EnterStandby", "autoscaling:ExitStandby",
        "autoscaling:RecordLifecycleActionHeartbeat", "autoscaling:TerminateInstanceInAutoScalingGroup",
      ]
      Resource  = ["arn:${local.location.partition}:autoscaling:${local.location.region}:*:autoScalingGroup:*"]
      Condition = local.is_owned
    },
    {
      # The instances delete the stacks that a killed `apply` has left (see waits.tf).
      Sid      = "FindWaitConditions"
      Action   = ["cloudformation:DeleteStack", "cloudformation:DescribeStackResources"]
      Resource = ["arn:${local.location.partition}:cloudformation:${local.location.region}:*:stack/${local.owner}-*"]
    },
    {
      Sid      = "PublishEvents"
      Action   = ["sns:Publish"]
      Resource = compact([local.topic_arn])
    },
    {
      Sid       = "PublishMetrics"
      Action    = ["cloudwatch:PutMetricData"]
      Resource  = [for namespace in compact([local.cloudwatch_namespace]) : "*"]
      Condition = { StringEquals = { "cloudwatch:namespace" = local.cloudwatch_namespace } }
    },
    {
      Sid       = "PublishHealth"
      Action    = ["cloudwatch:PutMetricData"]
      Resource  = local.has_alarms ? ["*"] : []
      Condition = { StringEquals = { "cloudwatch:namespace" = local.alarm_definitions.namespace } }
    },
    {
      # Unlike the managed policy AmazonSSMManagedInstanceCore, this cannot read the account's SSM parameters.
      Sid = "UseSessionManager"
      Action = [
        "ssm:UpdateInstanceInformation", "ssmmessages:CreateControlChannel", "ssmmessages:CreateDataChannel",
        "ssmmessages:OpenControlChannel", "ssmmessages:OpenDataChannel",
      ]
      Resource = local.has_session_manager ? ["*"] : []
    },
    { Sid = "ListTheBucket", Action = ["s3:ListBucket"], Resource = [aws_s3_bucket.pair.arn] },
    { Sid = "ReadTheBucket", Action = ["s3:GetObject", "s3:GetObjectVersion"], Resource = ["${aws_s3_bucket.pair.arn}/*"] },
    { Sid = "WriteReports", Action = ["s3:PutObject"], Resource = ["${aws_s3_bucket.pair.arn}/hosts/*"] },
    {
      # The instances run the bucket's code as root, and another account could take the name of a deleted bucket. A denial
      # also overrides var.iam_policy_arns.
      Sid       = "RequireOwnBucket"
      Effect    = "Deny"
      Action    = ["s3:GetObject", "s3:GetObjectVersion", "s3:ListBucket", "s3:PutObject"]
      Resource  = [aws_s3_bucket.pair.arn, "${aws_s3_bucket.pair.arn}/*"]
      Condition = { StringNotEquals = { "s3:ResourceAccount" = split(":", aws_iam_role.hosts.arn)[4] } }
    },
  ]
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
      error_message = "The role has the path ${self.path}. Changing it to ${local.iam_path} would delete the role under the running instances. Keep iam_path, or create a second cluster."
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
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [for statement in local.statements : merge({ Effect = "Allow" }, statement) if length(statement.Resource) > 0]
  })
}

resource "aws_iam_role_policy_attachment" "additional" {
  for_each   = var.iam_policy_arns
  role       = aws_iam_role.hosts.name
  policy_arn = each.value
}
