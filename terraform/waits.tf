# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# `terraform apply` waits twice: until the instances are ready, and until the client routes work.
#
# A stack enters the state only when its wait ends, so a killed `apply` leaves one behind. Each attempt therefore has stack
# names of its own, which attempt.json announces to the instances. A receipt in the bucket records that both waits have
# succeeded. Without it, the next `apply` is a new attempt. With it, the instances stop polling CloudFormation.

locals {
  wait_count = local.rollout_minutes == 0 ? 0 : 1
  revision   = substr(sha256(local.configuration), 0, 12)

  # A revision can return, so a receipt is valid until terraform_data.revision is replaced. Its key ends with the attempt's ID.
  receipt_prefix = "receipts/${substr(sha256(terraform_data.revision.id), 0, 12)}-"
  receipts       = flatten(data.aws_s3_objects.receipts[*].keys)
  attempt        = substr(concat(local.receipts, [uuid()])[0], -8, 8)
  stack_prefix   = "${local.owner}-${local.revision}-${local.attempt}"

  # CloudFormation refuses empty values, and a resource can override the provider's default_tags but not omit them.
  stack_tags = { for key, value in local.instance_tags : key => coalesce(value, "-") }

  # A CloudFormation wait condition is the one resource of the AWS provider that waits for a signal from an instance and
  # shows the instance's reason for a failure. The stacks contain nothing else, and cost nothing.
  wait_condition = jsonencode({
    Description = "Makes terraform apply wait for the NAT instances"
    Resources = {
      Handle = { Type = "AWS::CloudFormation::WaitConditionHandle" }
      Instances = {
        Type       = "AWS::CloudFormation::WaitCondition"
        Properties = { Handle = { Ref = "Handle" }, Count = length(local.hosts), Timeout = tostring(local.rollout_minutes * 60) }
      }
    }
  })
}

data "aws_s3_objects" "receipts" {
  count  = local.wait_count
  bucket = local.owner
  prefix = local.receipt_prefix
}

resource "aws_s3_object" "attempt" {
  count        = local.wait_count
  bucket       = aws_s3_bucket.pair.id
  key          = "attempt.json"
  content      = jsonencode({ stack_prefix = local.stack_prefix, receipt = "${local.receipt_prefix}${local.attempt}" })
  content_type = "application/json"

  override_provider {
    default_tags {
      tags = {}
    }
  }
}

# Replaces the stacks. Their names cannot: if the module has depends_on, the receipts are unknown at plan time.
# Its new ID voids the receipt, so the new stacks get new names. They need them if a caller's resource has passed
# create_before_destroy on to the module, because the old stacks then still exist.
resource "terraform_data" "revision" {
  # Despite ignore_changes, the provider would update the stacks when default_tags gets another key.
  triggers_replace = [aws_s3_object.pair.version_id, keys(local.stack_tags)]

  lifecycle {
    replace_triggered_by = [aws_s3_object.pair]
  }
}

# Complete when every instance runs this revision and could take over. Terraform prints the next line with an error.
resource "aws_cloudformation_stack" "instances_ready" { # Timed out without a reason? No instance booted, or an S3 endpoint policy blocks the signals: see "Terraform apply fails" in docs/troubleshooting.md
  #checkov:skip=CKV_AWS_124:The stack only waits for signals. Terraform reports its result.
  count         = local.wait_count
  name          = "${local.stack_prefix}-instances"
  template_body = local.wait_condition
  on_failure    = "DO_NOTHING"
  tags          = local.stack_tags
  depends_on    = [aws_s3_object.attempt]

  timeouts {
    create = "${local.rollout_minutes + 5}m"
  }
  lifecycle {
    ignore_changes = [name, tags, tags_all] # a wait condition does not support updates
    # The creation of a resource triggers nothing, so aws_s3_object.pair covers the upgrade that adds terraform_data.revision.
    replace_triggered_by = [terraform_data.revision, aws_s3_object.pair]
  }
}

# Replaces the second stack, even in the apply after a failed one. With create_before_destroy, the old stack outlives a
# failure of the first wait or of a route, and terraform_data.revision has then already changed.
resource "terraform_data" "routes_revision" {
  input      = terraform_data.revision.id
  depends_on = [aws_cloudformation_stack.instances_ready, terraform_data.routes_applied]
}

# Makes the upgrade update that resource, because its creation would trigger nothing.
moved {
  from = terraform_data.tag_keys
  to   = terraform_data.routes_revision
}

# Complete when every route leads to its active instance, a failover would move it, and a test connection has passed.
resource "aws_cloudformation_stack" "routes_ready" {
  #checkov:skip=CKV_AWS_124:The stack only waits for signals. Terraform reports its result.
  count         = local.wait_count
  name          = "${local.stack_prefix}-routes"
  template_body = local.wait_condition
  on_failure    = "DO_NOTHING"
  tags          = local.stack_tags
  depends_on    = [terraform_data.routes_revision]

  timeouts {
    create = "${local.rollout_minutes + 5}m"
  }
  lifecycle {
    ignore_changes       = [name, tags, tags_all] # a wait condition does not support updates
    replace_triggered_by = [terraform_data.routes_revision, aws_s3_object.pair]
  }
}

# Deletes the receipt whenever a stack is to be created, even if that is only because someone has deleted it.
resource "terraform_data" "stacks" {
  input = concat(aws_cloudformation_stack.instances_ready[*].id, aws_cloudformation_stack.routes_ready[*].id)
}

resource "aws_s3_object" "receipt" {
  count        = local.wait_count
  bucket       = aws_s3_bucket.pair.id
  key          = "${local.receipt_prefix}${local.attempt}"
  content      = jsonencode({ stack_ids = terraform_data.stacks.input })
  content_type = "application/json"

  override_provider {
    default_tags {
      tags = {}
    }
  }
  lifecycle {
    ignore_changes       = [key]
    replace_triggered_by = [terraform_data.stacks]
  }
}
