# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Example: a new VPC in one AZ with two NAT instances. A failover moves the Elastic IP and the private subnet's
# default route from one instance to the other.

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
}

output "public_ip" {
  description = "The egress IP of the private subnet."
  value       = module.nat.nat_public_ips[0]
}
