# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Validates the inputs of the instances' role against IAM's fixed limits. checks.tf reports the results.

locals {
  max_policy_length   = 10240 # of a role's inline policies
  max_iam_path_length = 512

  # The policy is measured with stand-ins for the IDs, so that the first plan can check it.
  sample_id   = "0123456789abcdef0"
  sample_name = "${var.name}-${format("%026d", 0)}" # the provider adds 26 characters to a prefix

  # "expected" is unknown at plan time if the module has depends_on, or if the topic is new. "shortest" never is.
  policy_samples = {
    shortest = { partition = "aws", region = "us-east-1", topic_arn = "" }
    expected = { partition = data.aws_partition.here.partition, region = split(".", data.aws_region.here.endpoint)[1], topic_arn = local.topic_arn }
  }
  policy_lengths = {
    for name, sample in local.policy_samples : name => length(trimspace(templatefile(local.policy_template, merge(local.policy_options, sample, {
      account         = "123456789012"
      owner           = local.sample_name
      bucket_arn      = "arn:${sample.partition}:s3:::${local.sample_name}"
      profile_arn     = "arn:${sample.partition}:iam::123456789012:instance-profile${substr(local.iam_path, 0, local.max_iam_path_length)}${local.sample_name}"
      interface_arns  = [for name in keys(local.interfaces) : "arn:${sample.partition}:ec2:${sample.region}:123456789012:network-interface/eni-${local.sample_id}"]
      allocation_ids  = [for name in keys(local.services) : "eipalloc-${local.sample_id}"]
      route_table_ids = [for key in keys(local.client_routes) : "rtb-${local.sample_id}"]
    }))))
  }
  excess_route_tables = {
    for name, sample in local.policy_samples : name => ceil(
      (local.policy_lengths[name] - local.max_policy_length) / length("\"arn:${sample.partition}:ec2:${sample.region}:*:route-table/rtb-${local.sample_id}\",")
    )
  }
  policy_length_errors = {
    for name, excess in local.excess_route_tables : name => join(" ", [
      "${local.uses_lists ? "route_table_ids" : "zones"} has ${length(local.client_routes)} route tables. The instances' IAM policy names each,",
      "and would exceed IAM's limit of ${local.max_policy_length} characters. Remove at least ${excess}: let subnets share a route table, or create a second cluster.",
    ])
  }

  policy_arn_pattern = "^arn:[a-z-]+:iam::([0-9]{12}|[a-z][a-z-]*):policy/([!-~]*/)?[\\w+=,.@-]{1,128}$"
  policy_arn_example = "arn:aws:iam::123456789012:policy/NAME"
  iam_boundary       = try(nonsensitive(var.iam_permissions_boundary), var.iam_permissions_boundary)
  bad_policy_arns = {
    for key, arn in var.iam_policy_arns :
    key => try(nonsensitive(arn), arn) if !can(regex(local.policy_arn_pattern, try(nonsensitive(arn), arn)))
  }
}

data "aws_region" "here" {}
