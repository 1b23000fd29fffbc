# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# What the hosts may do in AWS.

locals {
  is_ours    = { StringEquals = { "aws:ResourceTag/evernat:owner" = aws_s3_bucket.pair.id } }
  ec2        = "arn:${data.aws_partition.here.partition}:ec2:*:*"
  interfaces = values(aws_network_interface.nat)[*].arn
  addresses  = [for each in values(local.elastic_ips) : "${local.ec2}:elastic-ip/${each.id}"]
  tables     = [for id in var.route_table_ids : "${local.ec2}:route-table/${id}"]

  moves = local.has_zones ? ["ec2:AssociateAddress", "ec2:AttachNetworkInterface", "ec2:DisassociateAddress"] : [
    "ec2:AttachNetworkInterface", "ec2:DetachNetworkInterface",
  ]
  rights_of_zones = [
    { Sid = "LeadTheClientsHere", Effect = "Allow", Action = ["ec2:CreateRoute", "ec2:ReplaceRoute"], Resource = local.tables },
    {
      Sid       = "SayWhoServes"
      Effect    = "Allow"
      Action    = ["ec2:CreateTags"]
      Resource  = local.addresses
      Condition = { "ForAllValues:StringEquals" = { "aws:TagKeys" = ["evernat:asked", "evernat:serves"] } }
    },
  ]
}

resource "aws_iam_role" "hosts" {
  name_prefix = "${var.name}-"
  tags        = local.tags
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.${data.aws_partition.here.dns_suffix}" } }]
  })
}

resource "aws_iam_instance_profile" "hosts" {
  name_prefix = "${var.name}-"
  role        = aws_iam_role.hosts.name
}

resource "aws_iam_role_policy" "hosts" {
  name = "hosts"
  role = aws_iam_role.hosts.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat([for right in local.rights_of_zones : right if local.has_zones], [
      {
        Sid    = "Look"
        Effect = "Allow"
        Action = [
          "autoscaling:DescribeAutoScalingInstances",
          "ec2:DescribeAddresses", "ec2:DescribeInstanceStatus", "ec2:DescribeNetworkAcls", "ec2:DescribeNetworkInterfaces", "ec2:DescribeRouteTables",
          "ec2:DescribeSecurityGroups", "ec2:DescribeSubnets", "ec2:DescribeVpcBlockPublicAccessExclusions",
        ]
        Resource = "*"
      },
      {
        Sid      = "MoveWhatServes"
        Effect   = "Allow"
        Action   = local.moves
        Resource = local.has_zones ? concat(local.interfaces, local.addresses) : local.interfaces
      },
      {
        Sid       = "BetweenTheHosts"
        Effect    = "Allow"
        Action    = local.moves
        Resource  = "${local.ec2}:instance/*"
        Condition = { ArnEquals = { "ec2:InstanceProfile" = aws_iam_instance_profile.hosts.arn } } # older instances lack the owner tag
      },
      {
        Sid       = "KeepAStoppedHost"
        Effect    = "Allow"
        Action    = ["autoscaling:EnterStandby", "autoscaling:ExitStandby"]
        Resource  = "*"
        Condition = local.is_ours
      },
      { Sid = "ReadTheBucket", Effect = "Allow", Action = ["s3:GetObject"], Resource = "${aws_s3_bucket.pair.arn}/*" },
      { Sid = "KnowWhatItHas", Effect = "Allow", Action = ["s3:ListBucket"], Resource = aws_s3_bucket.pair.arn },
      { Sid = "WriteTheirPart", Effect = "Allow", Action = ["s3:PutObject"], Resource = "${aws_s3_bucket.pair.arn}/hosts/*" },
    ])
  })
}
