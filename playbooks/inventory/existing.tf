# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Example AWS resources for the playbook `configure`: two NAT instances and the floating ENI that moves between them. Set the four locals, then run:
#   terraform apply && terraform output -raw inventory > existing.yml && ansible-playbook -i existing.yml evernat.aws.configure

locals {
  name        = "nat"
  subnet_id   = "subnet-0123456789abcdef0" # a public subnet
  clients     = ["10.0.2.0/24"]            # CIDRs that may use the NAT
  admin_cidrs = ["192.0.2.50/32"]          # CIDRs that may connect over SSH
}

data "aws_region" "here" {}
data "aws_subnet" "public" { id = local.subnet_id }
data "aws_ami" "debian" {
  owners      = ["136693071363"]
  most_recent = true
  filter {
    name   = "name"
    values = ["debian-13-amd64-*"]
  }
}

# --- Floating ENI and Elastic IP

resource "aws_network_interface" "nat" {
  subnet_id         = local.subnet_id
  security_groups   = [aws_security_group.nat.id]
  source_dest_check = false
  lifecycle { ignore_changes = [attachment] } # the active instance attaches the ENI
}

resource "aws_eip" "nat" {
  #checkov:skip=CKV2_AWS_19:It is associated with the floating ENI.
  domain            = "vpc"
  network_interface = aws_network_interface.nat.id
}

#trivy:ignore:AWS-0104 A NAT forwards to any destination.
#trivy:ignore:AWS-0107 Open so that AWS does not track connections. The instances drop unsolicited packets.
resource "aws_security_group" "nat" {
  #checkov:skip=CKV_AWS_382:A NAT forwards to any destination.
  name        = "${local.name}-nat"
  description = "Client traffic"
  vpc_id      = data.aws_subnet.public.vpc_id
  ingress {
    description = "Clients"
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = local.clients
  }
  # The nodes ping the floating ENI to detect whether one of them is active.
  ingress {
    description     = "Health checks"
    protocol        = "icmp"
    from_port       = 8
    to_port         = -1
    security_groups = [aws_security_group.hosts.id]
  }
  # These rules turn off AWS connection tracking, so connections survive a failover. The instances drop unsolicited packets.
  dynamic "ingress" {
    for_each = { tcp = [0, 65535], udp = [0, 65535] }
    content {
      description = "Replies"
      protocol    = ingress.key
      from_port   = ingress.value[0]
      to_port     = ingress.value[1]
      cidr_blocks = ["0.0.0.0/0"]
    }
  }
  dynamic "ingress" {
    for_each = [3, 11] # destination unreachable, time exceeded
    content {
      description = "ICMP errors"
      protocol    = "icmp"
      from_port   = ingress.value
      to_port     = -1
      cidr_blocks = ["0.0.0.0/0"]
    }
  }
  egress {
    description = "Everything"
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
}

# --- NAT instances

resource "aws_instance" "host" {
  #checkov:skip=CKV_AWS_88:A failover must reach the EC2 API while the NAT is down.
  #checkov:skip=CKV_AWS_126:The cluster has its own metrics.
  for_each                    = toset(["${local.name}-a", "${local.name}-b"])
  ami                         = data.aws_ami.debian.id
  instance_type               = "t3.small"
  ebs_optimized               = true
  subnet_id                   = local.subnet_id
  associate_public_ip_address = true
  source_dest_check           = false
  vpc_security_group_ids      = [aws_security_group.hosts.id]
  iam_instance_profile        = aws_iam_instance_profile.hosts.name
  key_name                    = aws_key_pair.you.key_name
  tags                        = { Name = each.key }
  root_block_device { encrypted = true }
  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }
  lifecycle { ignore_changes = [ami, associate_public_ip_address] } # a new AMI would replace both instances at once
}

resource "aws_key_pair" "you" {
  key_name   = local.name
  public_key = file("~/.ssh/id_ed25519.pub")
}

#trivy:ignore:AWS-0104 The instances need the AWS APIs and Debian's mirrors, which have no fixed addresses.
resource "aws_security_group" "hosts" {
  #checkov:skip=CKV_AWS_382:The instances need the AWS APIs and Debian's mirrors, which have no fixed addresses.
  name        = "${local.name}-hosts"
  description = "The traffic of the NAT instances themselves"
  vpc_id      = data.aws_subnet.public.vpc_id
  ingress {
    description = "ssh"
    protocol    = "tcp"
    from_port   = 22
    to_port     = 22
    cidr_blocks = local.admin_cidrs
  }
  dynamic "ingress" {
    for_each = [5405, 3780] # Corosync, conntrackd
    content {
      description = "Cluster traffic"
      protocol    = "udp"
      from_port   = ingress.value
      to_port     = ingress.value
      self        = true
    }
  }
  ingress {
    description = "Echo between the hosts"
    protocol    = "icmp"
    from_port   = 8
    to_port     = -1
    self        = true
  }
  egress {
    description = "Everything"
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
}

# --- IAM permissions of the instances

resource "aws_iam_role" "hosts" {
  name = local.name
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

resource "aws_iam_instance_profile" "hosts" {
  name = local.name
  role = aws_iam_role.hosts.name
}

resource "aws_iam_role_policy" "hosts" {
  role = aws_iam_role.hosts.name
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Effect   = "Allow"
        Action   = ["ec2:AttachNetworkInterface", "ec2:DetachNetworkInterface"]
        Resource = concat([aws_network_interface.nat.arn], [for host in aws_instance.host : host.arn])
      },
      {
        Effect = "Allow"
        Action = [
          "ec2:DescribeInstanceStatus", "ec2:DescribeNetworkAcls", "ec2:DescribeNetworkInterfaces", "ec2:DescribeRouteTables",
          "ec2:DescribeSecurityGroups", "ec2:DescribeSubnets", "ec2:DescribeVpcBlockPublicAccessExclusions",
        ]
        Resource = "*"
      },
    ]
  })
}

# --- Ansible inventory

output "inventory" {
  value = yamlencode({ evernat_hosts = {
    hosts = { for name, host in aws_instance.host : name => { ansible_host = host.public_ip } }
    vars = {
      ansible_user               = "admin"
      ansible_python_interpreter = "/usr/bin/python3"
      cluster_name               = local.name
      cluster_region             = data.aws_region.here.id
      cluster_nodes              = [for name, host in aws_instance.host : { name = name, address = host.private_ip }]
      cluster_eni_id             = aws_network_interface.nat.id
      cluster_eni_mac            = aws_network_interface.nat.mac_address
      cluster_eni_ip             = aws_network_interface.nat.private_ip
      cluster_subnet_cidr        = data.aws_subnet.public.cidr_block
      cluster_egress_ip          = aws_eip.nat.public_ip
      cluster_eip_allocation_id  = aws_eip.nat.id
      cluster_security_group_ids = [aws_security_group.nat.id]
      router_client_cidrs        = local.clients
    }
  } })
}
