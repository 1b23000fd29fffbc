# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Example: a NAT cluster for production. It has alarms, patches itself, and has Session Manager instead of an open port.
# For corporate security policies, your KMS key encrypts the root volumes, the IAM role has a permissions boundary and a
# path, and the provider's default tags apply.

terraform {
  required_version = ">= 1.4"
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.0"
    }
  }
}

provider "aws" {
  region = "eu-west-1"
  default_tags {
    tags = { CostCenter = "network" }
  }
}

variable "alarm_topic_arn" {
  description = "SNS topic that pages someone, in the same Region."
  type        = string
}

variable "event_topic_arn" {
  description = "SNS topic for notifications, such as that of a chat channel."
  type        = string
}

variable "kms_key_arn" {
  description = "KMS key for the root volumes. Its key policy must let the role AWSServiceRoleForAutoScaling use the key and create grants."
  type        = string
}

variable "permissions_boundary_arn" {
  description = "Permissions boundary of the instances' role. It must allow the actions of the module's policy."
  type        = string
}

module "vpc" {
  #checkov:skip=CKV_TF_1:A registry module is pinned by its version.
  source  = "terraform-aws-modules/vpc/aws"
  version = "~> 6.6"

  name            = "example"
  cidr            = "10.0.0.0/16"
  azs             = ["eu-west-1a"]
  public_subnets  = ["10.0.1.0/24"]
  private_subnets = ["10.0.2.0/24"]
}

module "nat" {
  source   = "../.."
  failover = "elastic_ip" # cannot be changed later
  zones = {
    a = {
      subnet_id    = module.vpc.public_subnets[0]
      route_tables = { for number, id in module.vpc.private_route_table_ids : "private-${number}" => id }
    }
  }

  kms_key_id               = var.kms_key_arn
  iam_permissions_boundary = var.permissions_boundary_arn
  iam_path                 = "/network/"

  alarm_topic_arns = [var.alarm_topic_arn] # CloudWatch alarms, which also work while all instances are down
  settings = {
    monitoring_topic_arn       = var.event_topic_arn # the instances' own messages, also about planned work
    cluster_maintenance_window = "Sun 03:00"         # UTC
    cluster_session_manager    = true
  }
}

output "public_ip" {
  description = "The egress IP of the private subnet."
  value       = module.nat.nat_public_ips[0]
}
