# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# var.settings is a map of Ansible role variables. This file reads the roles' argument_specs.yml to add the defaults, and to
# find secret, reserved and misspelled names. checks.tf reports the errors.

locals {
  role_options = merge([
    for role in ["router", "cluster", "monitoring"] :
    yamldecode(file("${local.collection}/roles/${role}/meta/argument_specs.yml")).argument_specs.main.options
  ]...)
  options = merge(local.role_options, { verify_egress_url = {} }) # adds a playbook variable that no role declares

  # Two steps, because on Terraform 1.5 the result of `try` is unknown if it refers to a map with an unknown value.
  marked_names  = keys(var.settings)
  setting_names = try(nonsensitive(local.marked_names), local.marked_names)
  secret_names  = [for name in local.setting_names : name if try(local.options[name].no_log, false)]

  # The value of each setting: the user's, or else the default. The user's secrets are left out.
  setting = merge(
    { for name, option in local.options : name => try(option.default, null) },
    {
      for name in local.setting_names : name => try(nonsensitive(var.settings[name]), var.settings[name])
      if !contains(local.secret_names, name)
    },
  )

  # A test compares the expression with that of plugins/module_utils/_evernat_core/maintenance_window.py.
  window         = try(trimspace(local.setting.cluster_maintenance_window), local.setting.cluster_maintenance_window == null ? "" : jsonencode(local.setting.cluster_maintenance_window))
  window_pattern = "(?i)^(mon|tue|wed|thu|fri|sat|sun)(?:s|rs|(?:s|nes|rs|ur)?days?)?[ :,]+([01]?[0-9]|2[0-3]):([0-5][0-9])(?: *- *(?:(mon|tue|wed|thu|fri|sat|sun)(?:s|rs|(?:s|nes|rs|ur)?days?)?[ :,]+)?([01]?[0-9]|2[0-3]):([0-5][0-9]))?(?: *utc)?$"

  # Settings that the user must not set, because the module derives them from the resources that it creates.
  reserved_settings = [
    for name in local.setting_names : name
    if can(regex("^(monitoring_alarm_cluster|cluster_(nodes|services|nat64|region|managed_by|subnet_cidr|route_table_ids|eni_(id|mac|ip))|router_(services|hosts|nat64|client_ipv6_cidrs|node_ids|eni_(mac|ip|last_ip)))$", name))
  ]

  # The same for further settings, each with what to do instead. These do not stop a hand-over.
  derived_setting_fixes = {
    cluster_authkey            = "The instances generate the key and keep it in the bucket"
    cluster_eip_allocation_id  = "Name your own Elastic IP in eip_allocation_ids or external_nat_ip_ids"
    cluster_hosts_replaced     = "Auto Scaling always replaces the instances"
    cluster_security_group_ids = "The instances check the security group that the module creates"
    router_client_cidrs        = "List the clients in client_cidrs or shared_client_cidrs"
    router_sync_address        = "The instances replicate between their primary ENIs"
    router_sync_peer           = "The instances replicate between their primary ENIs"
  }
  derived_setting_problems = [
    for name, fix in local.derived_setting_fixes :
    "settings has ${name}, which the module sets itself. Remove it from settings. ${fix}." if contains(local.setting_names, name)
  ]

  unknown_settings = concat(
    [for name in local.setting_names : name if !contains(keys(local.options), name)],
    flatten([
      for name in local.setting_names :
      [for key in try(keys(local.setting[name]), []) : "${name}.${key}" if !contains(keys(local.options[name].options), key)]
      if can(local.options[name].options)
    ]),
  )

  # Suggestions for "Did you mean". A typo usually keeps the role prefix and the next three letters, or the end of a name.
  similar_settings = distinct(flatten([
    for typo in local.unknown_settings : [
      for name in keys(local.options) : name
      if startswith(name, regex("^[^_]*_?.{0,3}", lower(typo))) || endswith(name, substr(lower(typo), -min(6, length(typo)), -1))
    ]
  ]))
}
