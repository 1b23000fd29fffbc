# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Selects the AMI of new NAT instances: var.image_id, or else the newest Debian 13 for the instance types' architecture.
# local.optional (main.tf) holds the optional inputs, with null for those that are not set.

locals {
  # The architecture is derived from the type's name, such as t4g or c7gn, because a data source would be unknown at plan
  # time if the module has depends_on.
  architectures = [for type in local.instance_types : can(regex("^(a1|[a-z]+[0-9]+g[a-z]*)[.]", type)) ? "arm64" : "x86_64"]
  architecture  = local.architectures[0]
  debian_name   = local.architecture == "arm64" ? "arm64" : "amd64"
  image_id      = terraform_data.image.input
  wanted_image  = local.optional.image_id == null ? concat(data.aws_ami_ids.debian.ids, ["debian-13-${local.debian_name}-*"])[0] : local.optional.image_id
  debian_owner  = "136693071363"
}

# The Debian 13 images that can be launched, the newest first.
data "aws_ami_ids" "debian" {
  owners             = [local.debian_owner]
  include_deprecated = true

  filter {
    name   = "name"
    values = ["debian-13-${local.debian_name}-*"]
  }
}

# A lookup without a result blocks destroy, whereas a failed condition does not. aws_ami_ids accepts no result, but needs
# the image's owner. So the lookup below also matches an image that predates Debian 13, and prefers the newer one.
data "aws_ami_ids" "placeholder" {
  owners             = [local.debian_owner]
  include_deprecated = true
  sort_ascending     = true

  filter {
    name   = "name"
    values = ["debian-12-amd64-2023*", "debian-12-amd64-2024*"]
  }
}

#trivy:ignore:AWS-0344 The AMI is selected by its ID.
data "aws_ami" "this" { # No results? The AMI is gone: set another image_id, or run destroy with -refresh=false
  most_recent        = true
  include_deprecated = true

  filter {
    name   = "image-id"
    values = [local.wanted_image, concat(data.aws_ami_ids.placeholder.ids, [local.wanted_image])[0]]
  }

  lifecycle {
    postcondition {
      condition     = self.id == local.wanted_image
      error_message = "There is no AMI ${replace(local.wanted_image, local.long_text, "$1 ... $2")} in this Region, so no instance can be launched or replaced. It may be deregistered, no longer shared, or hidden by Allowed AMIs. Set image_id to an available AMI."
    }
    postcondition {
      condition     = self.id != local.wanted_image || self.architecture == local.architecture
      error_message = "The AMI ${self.id} is for ${self.architecture}, and instance_types ${replace(jsonencode(local.instance_types), local.long_text, "$1 ... $2")} are for ${local.architecture}. Choose an image_id and types of one architecture."
    }
  }
}

# Keeps the image in the state, so that a new Debian release does not replace the instances unasked.
resource "terraform_data" "image" {
  input            = data.aws_ami.this.id
  triggers_replace = [local.architecture, local.optional.image_id]

  lifecycle {
    ignore_changes = [input]
    postcondition {
      condition     = local.optional.image_id != null || contains(data.aws_ami_ids.debian.ids, self.input)
      error_message = "The cluster's AMI ${self.input} is no longer available, so a failed instance cannot be replaced. Set image_id = \"${local.wanted_image}\", the newest Debian 13, or apply with -replace=module.NAME.terraform_data.image. Either replaces the instances one at a time."
    }
  }
}

resource "terraform_data" "root_device" {
  input            = data.aws_ami.this.root_device_name
  triggers_replace = [local.architecture, local.optional.image_id]

  lifecycle {
    ignore_changes = [input]
  }
}
