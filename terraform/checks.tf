# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Input validation that involves several inputs or the AWS account. The checks fail at plan time, or before the first
# change if an input is known only during apply. main.tf defines most of the locals: local.uses_lists is true if the
# caller sets subnet_ids instead of zones.

# These appear in error messages. If a message has a sensitive part, such as an SSM parameter, every plan warns about it.
locals {
  instance_types = [for type in nonsensitive(sensitive(var.instance_types)) : nonsensitive(sensitive(type))]
  bad_cidrs_json = try(nonsensitive(jsonencode(local.bad_cidrs)), jsonencode(local.bad_cidrs))
}

# Validates the inputs. It also stores the cluster's original topology in the state, so that a later change of topology can be refused.
resource "terraform_data" "inputs" {
  input = local.topology

  lifecycle {
    ignore_changes = [input]
    precondition {
      condition     = !local.uses_lists || length(var.subnet_ids) == 0 || var.route_table_ids != null
      error_message = "subnet_ids needs route_table_ids. To create the cluster without routes, set route_table_ids = []."
    }
    precondition {
      condition     = local.uses_lists || length(var.subnet_ids) > 0 || length(local.listed_tables) + length(var.external_nat_ip_ids) == 0
      error_message = "route_table_ids and external_nat_ip_ids go with subnet_ids. With zones, set route_tables and eip_allocation_ids in each entry."
    }
    precondition {
      condition     = var.failover != "floating_eni" || length(local.given_zones) < 2
      error_message = "failover is \"floating_eni\", which needs one subnet, but ${length(local.given_zones)} are given. An ENI cannot leave its AZ: remove failover, or name one subnet."
    }
    precondition {
      condition     = length(var.zones) < 2 || length(var.client_cidrs) == 0
      error_message = "With several zones, set client_cidrs in the entry that is to serve them, or use shared_client_cidrs for networks behind a transit gateway. The subnets of the route_tables need no entry."
    }
    precondition {
      condition     = !(var.take_over && var.hand_over)
      error_message = "take_over and hand_over are both set. Set take_over on the cluster that gets the clients, and hand_over on the one that has them now."
    }
    precondition {
      condition     = !var.take_over || var.rollout_timeout != 0
      error_message = "take_over does not work with rollout_timeout = 0, which would switch the routes before the instances are ready. Remove rollout_timeout."
    }
    precondition {
      condition     = !local.uses_lists || contains([0, length(var.subnet_ids)], length(var.external_nat_ip_ids))
      error_message = "external_nat_ip_ids has ${length(var.external_nat_ip_ids)} entries. Name one Elastic IP for each of the ${length(var.subnet_ids)} subnet_ids, or none."
    }
    precondition {
      condition     = length(distinct(local.route_table_ids)) == length(local.route_table_ids)
      error_message = "The route tables include one twice: ${replace(jsonencode(local.repeated_route_table_ids), local.long_text, "$1 ... $2")}. A route table has one default route, so name it in one zone only."
    }
    # A participant of a shared VPC cannot see its main route table. Comparing account IDs would need an STS call.
    precondition {
      condition     = length(local.client_routes) == 0 || length(compact([data.aws_vpc.this.main_route_table_id])) > 0
      error_message = "This account cannot see the main route table of ${data.aws_vpc.this.id}. If the plan also reports an error of DescribeRouteTables, fix that first. Otherwise the VPC is probably shared. Only the VPC's owner, account ${data.aws_vpc.this.owner_id}, can set its routes. Deploy the module there, or name no route tables: see \"Requirements\" in the module's README."
    }
    precondition {
      condition     = length(distinct(values(local.external_ip_ids))) == length(local.external_ip_ids)
      error_message = "The Elastic IPs ${replace(jsonencode(values(local.external_ip_ids)), local.long_text, "$1 ... $2")} include one twice. Each zone needs its own."
    }
    precondition {
      condition     = length(local.bad_cidrs) == 0
      error_message = "ssh_cidrs, client_cidrs and shared_client_cidrs have ${replace(local.bad_cidrs_json, local.long_text, "$1 ... $2")}. Each must be an IPv4 network, such as \"10.0.0.0/16\"."
    }
    precondition {
      condition     = length(distinct(local.architectures)) == 1
      error_message = "instance_types ${replace(jsonencode(local.instance_types), local.long_text, "$1 ... $2")} mixes Arm and x86. An AMI supports one architecture, so choose types of one."
    }
    precondition {
      condition     = length(local.unknown_settings) == 0
      error_message = "settings has unknown names: ${replace(join(", ", local.unknown_settings), local.long_text, "$1 ... $2")}. ${length(local.similar_settings) > 0 ? "Did you mean ${replace(join(" or ", local.similar_settings), local.long_text, "$1 ... $2")}? " : ""}The READMEs of the roles router, cluster and monitoring list all settings."
    }
    precondition {
      condition     = length(local.reserved_settings) == 0
      error_message = "settings has ${join(", ", local.reserved_settings)}, which the module derives from its other inputs. Remove that from settings."
    }
    precondition {
      condition     = var.hand_over || length(local.aws_setting_problems) == 0
      error_message = join("\n", local.aws_setting_problems)
    }
    precondition {
      condition     = var.hand_over || !can(regex("(?i)^[^a-z]*aws", local.setting.cluster_fencing))
      error_message = "settings.cluster_fencing does not work with this module: Auto Scaling would replace a fenced instance. Remove the setting."
    }
    precondition {
      condition     = local.window == "" || can(regex(local.window_pattern, local.window))
      error_message = "settings.cluster_maintenance_window is ${replace(jsonencode(local.window), local.long_text, "$1 ... $2")}. Use a weekday and a time in UTC, such as \"Sun 03:00\" or \"Sun 03:00-05:00\"."
    }
    precondition {
      condition     = alltrue([for arn in local.alarm_topics : can(regex("^arn:[a-z-]+:sns:${split(":", data.aws_vpc.this.arn)[3]}:[0-9]{12}:[A-Za-z0-9_-]+$", arn))])
      error_message = "alarm_topic_arns is ${replace(jsonencode(local.alarm_topics), local.long_text, "$1 ... $2")}. Use ARNs of standard SNS topics in the cluster's Region."
    }
    precondition {
      condition     = !contains(local.setting_names, "monitoring_alarm_topic_arn")
      error_message = "settings has monitoring_alarm_topic_arn, which only the playbooks use. Set alarm_topic_arns = [ARN] in the module block instead."
    }
    precondition {
      condition = length(local.egress_problems) == 0
      error_message = join("\n", [
        for index, problem in local.egress_problems :
        index < 20 ? "settings.${replace(problem, local.long_text, "$1 ... $2")}" : "settings.router_egress has ${length(local.egress_problems) - index} more problems." if index <= 20
      ])
    }
    # The checks with var.hand_over never stop a hand-over, which may be urgent and leaves the settings as they are.
    precondition {
      condition     = var.hand_over || length(local.egress_widenings) == 0
      error_message = join("\n", [for index, problem in local.egress_widenings : "settings.${replace(problem, local.long_text, "$1 ... $2")}" if index < 20])
    }
    precondition {
      condition     = var.hand_over || local.egress_mode != "enforce" || length(local.unaccepted_routes) == 0
      error_message = "${local.unaccepted_routes_text} ${local.managed_route_advice}"
    }
    precondition {
      condition     = var.hand_over || local.cloud_init_problem == ""
      error_message = local.cloud_init_problem
    }
    precondition {
      condition     = length(local.conntrack_problems) == 0
      error_message = join("\n", [for index, problem in local.conntrack_problems : "settings.${replace(problem, local.long_text, "$1 ... $2")}" if index < 20])
    }
    precondition {
      condition     = length(local.routing_problems) == 0
      error_message = join("\n", [for problem in local.routing_problems : "settings.${replace(problem, local.long_text, "$1 ... $2")}"])
    }
    precondition {
      condition     = var.hand_over || length(local.derived_setting_problems) == 0
      error_message = join("\n", local.derived_setting_problems)
    }
    precondition {
      condition     = var.hand_over || length(local.tag_problems.given.keys) == 0
      error_message = join("\n", local.tag_problems.given.keys)
    }
    precondition {
      condition     = var.hand_over || length(local.tag_problems.given.values) == 0
      error_message = join("\n", local.tag_problems.given.values)
    }
    precondition {
      condition     = var.hand_over || length(flatten(values(local.tag_problems.given))) > 0 || length(flatten(values(local.tag_problems.all))) == 0
      error_message = join("\n", flatten(values(local.tag_problems.all)))
    }
    precondition {
      condition     = var.hand_over || local.excess_route_tables.shortest <= 0
      error_message = local.policy_length_errors.shortest
    }
    precondition {
      condition     = var.hand_over || local.excess_route_tables.shortest > 0 || local.excess_route_tables.expected <= 0
      error_message = local.policy_length_errors.expected
    }
    precondition {
      condition     = var.hand_over || length(local.iam_path) <= local.max_iam_path_length
      error_message = "iam_path has ${length(local.iam_path)} characters with its slashes, but IAM's limit is ${local.max_iam_path_length}. Use a shorter path."
    }
    precondition {
      condition     = var.hand_over || length(local.bad_policy_arns) == 0
      error_message = "iam_policy_arns has ${replace(jsonencode(local.bad_policy_arns), local.long_text, "$1 ... $2")}. Use the ARNs of managed policies, such as ${local.policy_arn_example}."
    }
    precondition {
      condition     = var.hand_over || local.iam_boundary == null || local.iam_boundary == "" || can(regex(local.policy_arn_pattern, local.iam_boundary))
      error_message = "iam_permissions_boundary is ${replace(jsonencode(local.iam_boundary), local.long_text, "$1 ... $2")}. Use the ARN of a managed policy, such as ${local.policy_arn_example}."
    }
    postcondition {
      condition     = length(local.zones) == 0 || self.input == local.topology
      error_message = "This cluster was created with ${self.input}, and cannot change to ${local.topology}: that would interrupt the NAT and can release its Elastic IPs. Restore failover and the number of zones, or create a second cluster and move the routes to it: see \"Change the topology\" in the module's documentation."
    }
  }
}

data "aws_route_tables" "of_subnet" {
  for_each = local.checked_hosts
  filter {
    name   = "association.subnet-id"
    values = [each.value.subnet_id]
  }
}

# The main route table is only a placeholder: in a new VPC, the subnet's association may not exist yet.
data "aws_route_table" "of_subnet" {
  for_each       = local.checked_hosts
  route_table_id = concat(data.aws_route_tables.of_subnet[each.key].ids, [data.aws_vpc.this.main_route_table_id])[0]
}

data "aws_ec2_instance_type_offerings" "of_subnet" {
  for_each      = local.checked_hosts
  location_type = "availability-zone"
  filter {
    name   = "location"
    values = [data.aws_subnet.host[each.key].availability_zone]
  }
  filter {
    name   = "instance-type"
    values = var.instance_types
  }
}

# Checks that each subnet is public, in the same VPC, and in an AZ that offers one of the instance types. NAT64 also needs IPv6.
resource "terraform_data" "placement" {
  for_each = local.checked_hosts

  lifecycle {
    precondition {
      condition     = data.aws_subnet.host[each.key].vpc_id == data.aws_vpc.this.id
      error_message = "${each.value.subnet_id} is in ${data.aws_subnet.host[each.key].vpc_id}, and another subnet is in ${data.aws_vpc.this.id}. Choose subnets of one VPC."
    }
    precondition {
      condition = alltrue([
        for id in data.aws_route_tables.of_subnet[each.key].ids : !contains(local.route_table_ids, id) && !anytrue([
          for route in data.aws_route_table.of_subnet[each.key].routes :
          route.cidr_block == "0.0.0.0/0" && "${route.nat_gateway_id}${route.network_interface_id}" != ""
        ])
      ])
      error_message = "${each.value.subnet_id} is a private subnet: its route table ${data.aws_route_table.of_subnet[each.key].id} uses a NAT, or is one that this cluster is to serve. Choose a subnet whose default route leads to an internet gateway."
    }
    precondition {
      condition     = local.has_nat64 ? length(compact([data.aws_subnet.host[each.key].ipv6_cidr_block])) > 0 : true
      error_message = "${each.value.subnet_id} has no IPv6 CIDR block, which nat64 needs. Add one to the VPC and to this subnet, or remove nat64."
    }
    precondition {
      condition     = length(data.aws_ec2_instance_type_offerings.of_subnet[each.key].instance_types) > 0
      error_message = "${data.aws_subnet.host[each.key].availability_zone} offers none of the instance_types ${replace(jsonencode(local.instance_types), local.long_text, "$1 ... $2")}. Choose a type that `aws ec2 describe-instance-type-offerings --location-type availability-zone` lists there."
    }
  }
}

# Checks the memory by the type's name, so that the first plan can. An upgraded cluster may keep the types that it had.
resource "terraform_data" "memory" {
  input = local.is_upgraded ? var.instance_types : []

  lifecycle {
    ignore_changes = [input]
    postcondition {
      condition     = alltrue([for type in var.instance_types : contains(self.input, type) if can(regex("[.]nano$|^t1[.]", type))])
      error_message = "instance_types ${replace(jsonencode(local.instance_types), local.long_text, "$1 ... $2")} includes a type with less than 1 GiB of memory, the minimum for a NAT instance. Choose t4g.micro, t3.micro or a larger type."
    }
  }
}

# Measured without the bucket's name and the other short values, so that the first plan can check it.
resource "terraform_data" "user_data_size" {
  lifecycle {
    precondition {
      condition = length(base64gzip(templatefile(
        local.user_data_template, merge(local.user_data_files, { launch = "", bucket_url = "", region = "", host = "" })
      ))) * 3 / 4 <= 16384 - 512
      error_message = "cloud_init is too large: EC2 allows 16 kB of compressed user data, and the module uses 4 kB. Download large files from your script instead."
    }
  }
}
