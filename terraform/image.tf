# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Selects the AMI of new NAT instances: var.image_id, or else the newest Debian 13 for the instance types' architecture.
# local.optional (main.tf) holds the optional inputs, with null for those that are not set.

locals {
  # The architecture is derived from the type's name, such as t4g or c7gn, because a data source would be unknown at plan
  # time if the module has depends_on.
  architectures = [for type in var.instance_types : can(regex("^(a1|[a-z]+[0-9]+g[a-z]*)[.]", type)) ? "arm64" : "x86_64"]
  architecture  = local.architectures[0]
  debian_name   = local.architecture == "arm64" ? "arm64" : "amd64"
  image_id      = terraform_data.image.input
}

data "aws_ami" "this" {
  owners             = local.optional.image_id == null ? ["136693071363"] : null # Debian
  most_recent        = local.optional.image_id == null
  include_deprecated = local.optional.image_id != null

  filter {
    name   = local.optional.image_id == null ? "name" : "image-id"
    values = [coalesce(local.optional.image_id, "debian-13-${local.debian_name}-*")]
  }

  lifecycle {
    postcondition {
      condition     = self.architecture == local.architecture
      error_message = "The AMI ${self.id} is for ${self.architecture}, and instance_types ${jsonencode(var.instance_types)} are for ${local.architecture}. Choose an image_id and types of one architecture."
    }
  }
}

# Keeps the image in the state, so that a new Debian release does not replace the instances unasked.
resource "terraform_data" "image" {
  input            = data.aws_ami.this.id
  triggers_replace = [local.architecture, local.optional.image_id]

  lifecycle {
    ignore_changes = [input]
  }
}

resource "terraform_data" "root_device" {
  input            = data.aws_ami.this.root_device_name
  triggers_replace = [local.architecture, local.optional.image_id]

  lifecycle {
    ignore_changes = [input]
  }
}
