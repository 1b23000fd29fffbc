# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The settings that also decide an IAM permission or a security group rule, read as the roles read them. Otherwise an instance
# could use a value that AWS does not allow it. checks.tf shows local.aws_setting_problems.
# tests/emulator/terraform/test_settings_for_aws.py compares the results with the roles' validated values.

locals {
  aws_setting_names = [
    "cluster_repair_drift", "cluster_session_manager", "monitoring_cloudwatch_namespace", "monitoring_topic_arn", "router_sync_port",
  ]

  # Each value as text, with a line for each item of a list. Then the same without trailing comments,
  # and without the invisible characters and quotes around a pasted value.
  aws_setting_given = {
    for name in local.aws_setting_names :
    name => local.setting[name] == null ? "" : try(tostring(local.setting[name]), join("\n", local.setting[name]), jsonencode(local.setting[name]))
  }
  aws_setting_text = {
    for name, given in local.aws_setting_given :
    name => replace(replace(trimspace(given), "/\\s+#[ \\t].*/", ""), "/^[\\s\\pZ\\p{Cf}\u2018-\u201e]+|[\\s\\pZ\\p{Cf}\u2018-\u201e]+$/", "")
  }

  topic_arn            = local.aws_setting_text.monitoring_topic_arn
  cloudwatch_namespace = local.aws_setting_text.monitoring_cloudwatch_namespace
  has_session_manager  = contains(["true", "yes", "on", "y", "t", "1"], lower(local.aws_setting_text.cluster_session_manager))
  sync_port            = try(parseint(local.aws_setting_text.router_sync_port, 10), local.options.router_sync_port.default)

  # The roles ignore letter case and punctuation in a choice.
  repair_letters = replace(lower(local.aws_setting_text.cluster_repair_drift), "/[^a-z0-9]/", "")
  repair_kinds   = { for kind in local.options.cluster_repair_drift.choices : kind => replace(kind, "_", "") }
  repairs        = { for kind, letters in local.repair_kinds : kind => can(regex(letters, local.repair_letters)) }

  aws_setting_rules = {
    cluster_repair_drift = {
      holds    = can(regex("^(${join("|", values(local.repair_kinds))})*$", local.repair_letters))
      expected = "a list with any of ${join(", ", keys(local.repair_kinds))}"
    }
    cluster_session_manager = {
      holds    = local.has_session_manager || contains(["", "false", "no", "off", "n", "f", "0"], lower(local.aws_setting_text.cluster_session_manager))
      expected = "true or false"
    }
    monitoring_cloudwatch_namespace = {
      holds    = can(regex("^[A-Za-z0-9_./#:-]*$", local.cloudwatch_namespace))
      expected = "a name of letters, digits and ._/#:-"
    }
    monitoring_topic_arn = {
      holds    = can(regex("^(arn:[a-z-]+:sns:[a-z0-9-]+:[0-9]{12}:[A-Za-z0-9_.-]+)?$", local.topic_arn))
      expected = "the ARN of an SNS topic"
    }
    router_sync_port = {
      holds    = can(regex("^[0-9]*$", local.aws_setting_text.router_sync_port)) && local.sync_port >= 1 && local.sync_port <= 65535 && local.sync_port != 5405
      expected = "a port number other than Corosync's 5405, such as 3780"
    }
  }

  aws_setting_problems = [
    for name, rule in local.aws_setting_rules :
    "settings.${name} must be ${rule.expected}, and is ${jsonencode(substr(local.aws_setting_text[name], 0, 100))}." if !rule.holds
  ]
}
