# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Example settings for a single-AZ cluster: an active NAT instance and its standby.
# Copy this file to pair.yml, edit it, and run:  ansible-playbook evernat.aws.site -e @pair.yml

provision_name: nat                                  # prefix of all resource names
provision_subnet_id: subnet-0123456789abcdef0        # public subnet for the instances
provision_route_table_ids: [rtb-0123456789abcdef0]   # client route tables; their 0.0.0.0/0 will point to the cluster

# The failover method cannot be changed later. elastic_ip is the faster one. Use floating_eni, the default, if you need
# a fixed private IP, several Elastic IPs or a shared VPC.
provision_failover: elastic_ip

# Optional settings, with their defaults in brackets.
# provision_region: eu-west-1              # [from your AWS profile or AWS_REGION]
# provision_eni_ip: 10.0.1.100             # only with floating_eni: its private IP [chosen by EC2]
# provision_elastic_ips: [203.0.113.7]     # an existing Elastic IP, which teardown keeps [a new one]
# provision_client_cidrs: [10.0.2.0/24]    # CIDRs that may use the NAT [the whole VPC]
# provision_admin_cidrs: [192.0.2.50/32]   # CIDRs that may connect over SSH [this control node]
# provision_key_name: operator             # an EC2 key pair [a new one, from this control node's public key]
# provision_instance_type: t3.medium       # [t3.small]
# provision_system: debian-12              # [debian-13]

# To create and remove a VPC with the cluster, replace provision_subnet_id and provision_route_table_ids with:
# provision_network: {zone: eu-west-1a, cidr: 10.0.0.0/16, public_cidr: 10.0.1.0/24, private_cidrs: [10.0.2.0/24]}
