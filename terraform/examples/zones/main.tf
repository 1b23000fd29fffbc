# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Example: a VPC in three AZs, each with a NAT instance of its own. No traffic crosses AZs while all instances work.
# The cluster needs six Elastic IPs, two per instance. A new account has a quota of five, so request an increase first.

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
}

module "vpc" {
  #checkov:skip=CKV_TF_1:A registry module is pinned by its version.
  source  = "terraform-aws-modules/vpc/aws"
  version = "~> 6.6"

  name            = "example"
  cidr            = "10.0.0.0/16"
  azs             = ["eu-west-1a", "eu-west-1b", "eu-west-1c"]
  public_subnets  = ["10.0.1.0/24", "10.0.2.0/24", "10.0.3.0/24"]
  private_subnets = ["10.0.11.0/24", "10.0.12.0/24", "10.0.13.0/24"]
}

module "nat" {
  source = "../.."

  # The keys must be known at plan time, so they are the AZs' names rather than IDs.
  zones = {
    for index, az in module.vpc.azs : az => {
      subnet_id    = module.vpc.public_subnets[index]
      route_tables = { for number, id in module.vpc.private_route_table_ids : "private-${number}" => id if number % length(module.vpc.azs) == index }
    }
  }
}

output "public_ips" {
  description = "The egress IP of each AZ."
  value       = module.nat.nat_public_ips
}
