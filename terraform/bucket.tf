# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The S3 bucket from which the NAT instances configure themselves. Terraform writes the configuration and the Ansible
# collection that applies it. The instances write only below hosts/. docs/reference/terraform.md lists the objects.
# In names and tags, "pair" means the cluster.

locals {
  # One commit must give one archive on every machine. So this omits what editors, file managers and Terragrunt add to a
  # checkout, and undoes Git's conversion to Windows line endings. Terraform, unlike OpenTofu, accepts no slash within braces.
  collection_patterns = [
    "{agent,plugins,roles}/**/*.py", "terraform/host/**/*.py", "{meta,playbooks}/*.yml", "{plugins,roles}/**/*.{yml,j2,json,sh}",
    "roles/cluster/files/**/{evernat,eip,eni,watch,fence_evernat_gone,evernat.bash-completion}",
  ]
  collection_files = {
    for name in flatten([for pattern in local.collection_patterns : tolist(fileset(local.collection, pattern))]) :
    name => replace(file("${local.collection}/${name}"), "\r\n", "\n") if length(regexall("/[.]", name)) == 0
  }
}

#trivy:ignore:AWS-0089 Access logs need a bucket of yours.
#trivy:ignore:AWS-0132 A KMS key would be one more dependency of a replacement.
resource "aws_s3_bucket" "pair" {
  #checkov:skip=CKV_AWS_18:Access logs need a bucket of yours. Add aws_s3_bucket_logging for the output bucket.
  #checkov:skip=CKV_AWS_144:The cluster is regional, and apply recreates the content.
  #checkov:skip=CKV_AWS_145:S3 encrypts the objects with its own keys. A KMS key would be one more dependency of a replacement.
  #checkov:skip=CKV2_AWS_62:The instances poll the bucket.
  bucket_prefix = "${var.name}-"
  force_destroy = true
  tags          = merge(var.tags, { "evernat:pair" = var.name })
  depends_on    = [terraform_data.inputs]

  lifecycle {
    ignore_changes = [bucket_prefix]
    postcondition {
      condition     = self.bucket_prefix == "${var.name}-"
      error_message = "This cluster is named ${trimsuffix(self.bucket_prefix, "-")}. Renaming it to ${var.name} would replace all instances at once and release its Elastic IPs. Keep the name, or create a second cluster."
    }
  }
}

resource "aws_s3_bucket_public_access_block" "pair" {
  bucket                  = aws_s3_bucket.pair.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

# Versioning preserves the last working configuration. Only Terraform writes those objects, so an instance cannot forge it.
resource "aws_s3_bucket_versioning" "pair" {
  bucket = aws_s3_bucket.pair.id
  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "pair" {
  #checkov:skip=CKV_AWS_300:Nothing uploads in parts.
  bucket     = aws_s3_bucket.pair.id
  depends_on = [aws_s3_bucket_versioning.pair]

  rule {
    id     = "expire-old-reports"
    status = "Enabled"
    filter {
      prefix = "hosts/"
    }
    noncurrent_version_expiration {
      noncurrent_days = 3
    }
  }
}

resource "aws_s3_bucket_policy" "pair" {
  bucket = aws_s3_bucket_public_access_block.pair.bucket
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Sid       = "RequireTls"
        Effect    = "Deny"
        Principal = "*"
        Action    = "s3:*"
        Resource  = [aws_s3_bucket.pair.arn, "${aws_s3_bucket.pair.arn}/*"]
        Condition = { Bool = { "aws:SecureTransport" = "false" } }
      },
      {
        # The managed policy ReadOnlyAccess allows reading every object.
        Sid       = "OnlyInstancesReadTheClusterKey"
        Effect    = "Deny"
        Principal = "*"
        Action    = ["s3:GetObject", "s3:GetObjectVersion"]
        Resource  = "${aws_s3_bucket.pair.arn}/hosts/authkey"
        Condition = { ArnNotEquals = { "aws:PrincipalArn" = aws_iam_role.hosts.arn } }
      },
      {
        Sid       = "NeverOverwriteTheClusterKey"
        Effect    = "Deny"
        Principal = "*"
        Action    = "s3:PutObject"
        Resource  = "${aws_s3_bucket.pair.arn}/hosts/authkey"
        Condition = { Null = { "s3:if-none-match" = "true" } }
      },
    ]
  })
}

resource "aws_s3_object" "collection" {
  bucket = aws_s3_bucket.pair.id
  key    = "collection.json.gz"
  # Not a secret, but it would fill the plan.
  content_base64 = sensitive(base64gzip(jsonencode(local.collection_files)))
  depends_on     = [aws_s3_bucket_versioning.pair]

  # An object takes at most ten tags.
  override_provider {
    default_tags {
      tags = {}
    }
  }
}
