# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Example: one egress IP for a new VPC in two AZs, in place of `single_nat_gateway`. The active NAT instance is in the first AZ
# and its standby in the second, so the address survives the outage of either.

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

  name               = "example"
  cidr               = "10.0.0.0/16"
  azs                = ["eu-west-1a", "eu-west-1b"]
  public_subnets     = ["10.0.1.0/24", "10.0.2.0/24"]
  private_subnets    = ["10.0.11.0/24", "10.0.12.0/24"]
  single_nat_gateway = true # one route table for all private subnets; no gateway is created
}

module "nat" {
  source = "../.."
  zones = {
    a = {
      subnet_id    = module.vpc.public_subnets[0]
      route_tables = { for number, id in module.vpc.private_route_table_ids : "private-${number}" => id }
    }
    b = { subnet_id = module.vpc.public_subnets[1], standby = true }
  }
}

output "public_ip" {
  description = "The egress IP of the private subnets."
  value       = module.nat.nat_public_ips[0]
}
