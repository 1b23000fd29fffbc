# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Validates var.tags and the provider's default_tags. checks.tf shows local.tag_problems.
# The rules are those of IAM, the strictest of the services that get the tags.

locals {
  max_tags = 50 # on each resource

  # The module's own tags on the two kinds of resources that have the most, including those that are added later: by the
  # instances in a failover, and by a bypass, which records 11 routes in each of up to ten tags.
  most_routes_of_a_zone = max(1, [for zone in local.zones : length(zone.route_table_ids) * (local.has_nat64 ? 2 : 1)]...)
  own_eni_tags = concat(
    ["Name", "evernat:pair", "evernat:owner", "evernat:bypass"],
    [for number in range(min(10, ceil(local.most_routes_of_a_zone / 11))) : "evernat:bypass-routes-${number + 1}"],
    local.egress_mode == "enforce" ? ["evernat:egress"] : [],
  )
  own_egress_ip_tags = concat(
    ["Name", "evernat:pair", "evernat:owner", "evernat:bypass"],
    local.has_floating_eni ? [] : ["evernat:serves", "evernat:asked"],
  )
  own_tag_count   = max(length(local.own_eni_tags), length(local.own_egress_ip_tags))
  own_tag_pattern = "(?i)^evernat:(pair|owner|host|egress|serves|asked|bypass|bypass-routes-[0-9]+)$"

  # var.tags is also checked alone, because default_tags are unknown at plan time if the module has depends_on.
  checked_tags = {
    given = { subject = "tags", tags = var.tags }
    all   = { subject = "tags, with the provider's default_tags,", tags = merge(data.aws_default_tags.here.tags, var.tags) }
  }

  # Two steps, because on Terraform 1.5 the result of `try` is unknown if it refers to a map with an unknown value.
  marked_tag_keys = { for scope, checked in local.checked_tags : scope => keys(checked.tags) }
  tag_keys        = { for scope, keys in local.marked_tag_keys : scope => try(nonsensitive(keys), keys) }
  tag_values = {
    for scope, checked in local.checked_tags :
    scope => { for key in local.tag_keys[scope] : key => try(nonsensitive(checked.tags[key]), checked.tags[key]) }
  }

  tag_pattern    = "^[\\pL\\pZ\\pN_.:/=+@-]*$"
  tag_characters = "letters, digits, spaces and _.:/=+-@"

  # For each rule, the keys that break it.
  tag_key_rules = { for scope, keys in local.tag_keys : scope => [
    {
      keys = [for key in keys : key if length(key) < 1 || length(key) > 128 || !can(regex(local.tag_pattern, key))]
      fix  = "Use 1 to 128 ${local.tag_characters}"
    },
    {
      keys = [for key in keys : key if startswith(lower(key), "aws:")]
      fix  = "AWS reserves the prefix aws:. Use other keys"
    },
    {
      keys = [for key in keys : key if can(regex(local.own_tag_pattern, key))]
      fix  = "The cluster sets these itself. Use other keys"
    },
    {
      keys = flatten([for spellings in { for key in keys : lower(key) => key... } : spellings if length(spellings) > 1])
      fix  = "IAM takes keys that differ only in case for duplicates. Keep one of each"
    },
  ] }
  tag_counts = { for scope, keys in local.tag_keys : scope => length(setsubtract(keys, ["Name"])) }
  keys_of_bad_tag_values = {
    for scope, tags in local.tag_values :
    scope => [for key, value in tags : key if try(length(value) > 256 || regex(local.tag_pattern, value) != value, true)]
  }

  # The problems of the keys are separate, so that the plan reports them even if a value is unknown.
  tag_problems = { for scope, checked in local.checked_tags : scope => {
    keys = concat(
      [
        for rule in local.tag_key_rules[scope] :
        "${checked.subject} has the keys ${replace(jsonencode(rule.keys), local.long_text, "$1 ... $2")}. ${rule.fix}." if length(rule.keys) > 0
      ],
      [
        for limit in [local.max_tags - local.own_tag_count] :
        "${checked.subject} has ${local.tag_counts[scope]} keys other than Name, but the limit is ${limit}: AWS allows ${local.max_tags} on a resource, and this cluster needs ${local.own_tag_count} for itself and a bypass. Remove ${local.tag_counts[scope] - limit}."
        if local.tag_counts[scope] > limit
      ],
    )
    values = [
      for keys in [local.keys_of_bad_tag_values[scope]] :
      "${checked.subject} has invalid values for ${replace(jsonencode(keys), local.long_text, "$1 ... $2")}. Use up to 256 ${local.tag_characters}, without a line break. For an empty value, use \"\" instead of null."
      if length(keys) > 0
    ]
  } }
}

data "aws_default_tags" "here" {}
