# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Each host is an Auto Scaling group of one. A new instance gets the lost one's interface, and with it its address.
# So nothing here may have create_before_destroy: the interface would be in use still.

data "aws_ami" "debian" {
  owners      = ["136693071363"]
  most_recent = true
  filter {
    name   = "name"
    values = ["debian-13-${local.architecture}-*"]
  }
}

locals {
  is_arm        = [for type in var.instance_types : can(regex("^(a1|[a-z]+[0-9]+g[a-z]*)[.]", type))]
  architecture  = alltrue(local.is_arm) ? "arm64" : "amd64"
  host_programs = "/usr/local/lib/evernat-apply"
  # With three or more instances, each two neighbors replicate on a port of their own.
  sync_port      = try(tonumber(var.settings.router_sync_port), 3780)
  last_sync_port = local.sync_port + (length(local.hosts) > 2 ? length(local.hosts) - 1 : 0)
  # AWS may take all spot instances of a zone back at once. So each service has a host that is none.
  is_spot = { for number, name in keys(local.hosts) : name => var.spot && number % 2 == 1 }
}

resource "aws_network_interface" "host" {
  for_each          = local.hosts
  description       = "Host ${each.key}"
  subnet_id         = var.subnet_ids[each.value]
  security_groups   = [aws_security_group.hosts.id]
  source_dest_check = false
  tags              = merge(var.tags, { Name = "${each.key} host", "evernat:host" = var.name, "evernat:owner" = aws_s3_bucket.pair.id })
  lifecycle { ignore_changes = [attachment] }
}

resource "aws_eip" "host" {
  for_each          = local.hosts
  domain            = "vpc"
  network_interface = aws_network_interface.host[each.key].id
  tags              = merge(var.tags, { Name = "${each.key} host", "evernat:host" = var.name, "evernat:owner" = aws_s3_bucket.pair.id })
}

resource "aws_security_group" "hosts" {
  name_prefix = "${var.name}-hosts-"
  description = "Hosts of ${var.name}"
  vpc_id      = data.aws_vpc.this.id
  tags        = merge(local.tags, { Name = "${var.name}-hosts" })
  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
  lifecycle { ignore_changes = [vpc_id] } # unknown at plan time if the module has depends_on
}

# Objects of their own, so that you can add some.
resource "aws_vpc_security_group_ingress_rule" "hosts" {
  for_each = merge(
    { Corosync = ["udp", 5405, 5405], conntrackd = ["udp", local.sync_port, local.last_sync_port], Echo = ["icmp", 8, -1] },
    local.has_zones ? { Tunnel = ["udp", 4789, 4789] } : {},
  )
  description                  = each.key
  security_group_id            = aws_security_group.hosts.id
  referenced_security_group_id = aws_security_group.hosts.id
  ip_protocol                  = each.value[0]
  from_port                    = each.value[1]
  to_port                      = each.value[2]
}

resource "aws_launch_template" "host" {
  for_each      = local.hosts
  name_prefix   = "${each.key}-"
  image_id      = data.aws_ami.debian.id
  instance_type = var.instance_types[0]
  key_name      = var.key_name
  tags          = merge(local.tags, { Name = each.key })
  iam_instance_profile { arn = aws_iam_instance_profile.hosts.arn }
  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }
  network_interfaces {
    device_index          = 0
    network_interface_id  = aws_network_interface.host[each.key].id
    delete_on_termination = false
  }
  dynamic "tag_specifications" {
    for_each = ["instance", "volume"]
    content {
      resource_type = tag_specifications.value
      tags          = merge(local.tags, { Name = each.key })
    }
  }
  # It starts what follows the pair's description in the bucket. So it stays as it is when a setting changes.
  user_data = base64encode("#cloud-config\n${jsonencode({
    write_files = [
      { path = "${local.host_programs}/signature.py", content = file("${local.collection}/${local.signature}") },
      { path = "${local.host_programs}/bucket.py", content = file("${path.module}/host/bucket.py") },
      { path = "/etc/systemd/system/evernat-apply.service", content = templatefile("${path.module}/host/apply.service", {
        command = "${local.host_programs}/bucket.py ${local.bucket_url} ${data.aws_region.here.id} ${each.key}"
      }) },
      { path = "/etc/systemd/system/evernat-apply.timer", content = file("${path.module}/host/apply.timer") },
    ]
    runcmd = [["systemctl", "enable", "--now", "--no-block", "evernat-apply.timer"]]
  })}")

  lifecycle {
    # Debian's next image is no reason for a new template. A host replaced by one would miss the packages that the pair has kept.
    ignore_changes       = [image_id]
    replace_triggered_by = [terraform_data.architecture]
    precondition {
      condition     = alltrue(local.is_arm) || !anytrue(local.is_arm)
      error_message = "instance_types has some for Arm and some for x86. An image fits one of them."
    }
  }
}

resource "terraform_data" "architecture" { input = local.architecture }

resource "terraform_data" "spot" {
  for_each = local.hosts
  input    = local.is_spot[each.key]
}

resource "aws_autoscaling_group" "host" {
  for_each           = local.hosts
  name_prefix        = "${each.key}-"
  availability_zones = [data.aws_subnet.public[each.value].availability_zone]
  min_size           = 0 # a host that somebody stops takes itself out of the group
  max_size           = 1
  desired_capacity   = 1
  force_delete       = true # also while it is stopped
  # Otherwise one failed launch taints the group, and the next apply replaces all instances at once.
  ignore_failed_scaling_activities = true
  mixed_instances_policy {
    instances_distribution {
      on_demand_allocation_strategy            = "prioritized"
      on_demand_percentage_above_base_capacity = local.is_spot[each.key] ? 0 : 100
      spot_allocation_strategy                 = local.is_spot[each.key] ? "capacity-optimized-prioritized" : null
    }
    launch_template {
      launch_template_specification {
        launch_template_id = aws_launch_template.host[each.key].id
        version            = "$Latest"
      }
      dynamic "override" {
        for_each = var.instance_types
        content { instance_type = override.value }
      }
    }
  }
  dynamic "tag" {
    for_each = merge(local.tags, { Name = each.key })
    content {
      key                 = tag.key
      value               = tag.value
      propagate_at_launch = false # the launch template has the instance's
    }
  }
  lifecycle {
    ignore_changes = [desired_capacity]
    # A group that changes its share of spot instances starts the new host first, whose interface is in use then.
    replace_triggered_by = [terraform_data.spot[each.key]]
  }
  depends_on = [
    aws_route.clients_of_zone, aws_eip.host, aws_eip_association.nat, aws_vpc_security_group_ingress_rule.hosts,
    aws_iam_role_policy.hosts, aws_s3_bucket_policy.pair, aws_s3_object.pair, aws_s3_object.collection,
  ]
}
