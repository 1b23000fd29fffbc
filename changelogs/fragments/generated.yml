# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    The Terraform module's plan refuses an invalid value or a Jinja expression in ``cluster_repair_drift``, ``cluster_session_manager``,
    ``monitoring_cloudwatch_namespace`` and ``monitoring_topic_arn``, because the instances' IAM policy depends on them. Write the value itself, or use a
    Terraform expression.
  - >-
    ``site`` and ``configure`` refuse a ``cluster_egress_ip`` that is not an IPv4 address, and ``site`` a ``provision_topic_arn`` that is not a topic's ARN.
    Correct the value, or remove the setting.
bugfixes:
  - >-
    With Terraform, the instances get the permission for a repair or for Session Manager however the setting is spelled, as in
    ``cluster_repair_drift = ["Route"]``.
  - A secret that is given as a list of one item is used as that item, and a blank item of any list is ignored.
  - Errors about ``cluster_nodes``, ``cluster_eni_ip``, ``cluster_subnet_cidr``, ``cluster_services`` and ``router_services`` name the setting.
