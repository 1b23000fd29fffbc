# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Finds a var.cloud_init that cloud-init would discard with only a warning in its log. checks.tf refuses it.
# plugins/plugin_utils/_provision/resources/user_data_check.py has the check for Ansible.

locals {
  # host/user-data.tftpl trims the text and makes it one part of a MIME archive, so it cannot be an archive itself.
  cloud_init_text        = trimspace(var.cloud_init)
  cloud_init_is_template = can(regex("(?i)^## template: jinja[ \\t\\r]*(\\n|$)", local.cloud_init_text))
  cloud_init_body        = local.cloud_init_is_template ? replace(local.cloud_init_text, "/^.*\\n?/", "") : local.cloud_init_text

  # A template may generate its header. Nothing is lost with a text of comments, unless one is an include with its URL.
  cloud_init_headers     = local.cloud_init_is_template ? "#!|#cloud-boothook|#cloud-config|\\{[{%#]" : "#!|#cloud-boothook|#cloud-config|#include|#part-handler"
  cloud_init_has_header  = can(regex("(?i)^\\s*(${local.cloud_init_headers})", local.cloud_init_body))
  cloud_init_is_comments = !can(regex("(?im)^\\s*([^#\\s]|#\\s*include\\b)", local.cloud_init_body))

  # The format to parse, or "". A template's result is known only on the instance.
  cloud_init_has_jinja = local.cloud_init_is_template && can(regex("\\{[{%#]", local.cloud_init_body))
  cloud_init_format = local.cloud_init_has_jinja || local.cloud_init_is_comments ? "" : try(
    regex("^\\s*#(cloud-config(?:-archive|-jsonp)?)", lower(local.cloud_init_body))[0], ""
  )

  # yamldecode refuses some YAML that cloud-init accepts. It gets a copy without these parts, which has the same structure.
  yaml_to_remove = join("|", [
    "!!(set|omap|pairs)\\b", # tags that it lacks
    "!(?m: +|$)",            # the non-specific tag, as in the command `! grep`
    "(?m:^%[A-Z]+ .*)",      # directives
  ])
  yaml_to_replace = join("|", concat(
    [
      "\\\\[\\\\/u]",                 # escaped slashes and surrogates. An escaped backslash escapes nothing further
      "<<|[~?]|null|Null|NULL",       # merges of several mappings, and null as a key
      "\\.(?i:nan)|0[xb0-7]\\w{15,}", # numbers that it cannot represent
    ],
    can(regex("&[\\w-]+\\s", local.cloud_init_body)) ? ["\\*[\\w-]+"] : [], # aliases of a key, and recursive ones
  ))
  yaml_before_tab = "([|>][-+]?( +#.*)?\\s*\\n +)\\t" # a block scalar that begins with a tab

  cloud_init_portable = replace(
    replace(replace(local.cloud_init_body, "/${local.yaml_to_remove}/", ""), "/${local.yaml_to_replace}/", "z"),
    "/${local.yaml_before_tab}/", "$${1}z",
  )
  # Lists of one document, or of none if the text is invalid.
  cloud_init_yaml = try([yamldecode("${local.cloud_init_body}\n")], [yamldecode("${local.cloud_init_portable}\n")], [])
  cloud_init_json = try([jsondecode(trimprefix(trimspace(local.cloud_init_body), "#cloud-config-jsonp"))], [])

  cloud_init_is_yaml = contains(["cloud-config", "cloud-config-archive"], local.cloud_init_format)
  cloud_init_is_null = try(local.cloud_init_yaml[0] == null, false)

  cloud_init_schema_hint = "Correct it: `cloud-init schema --config-file FILE` shows the details."
  cloud_init_faults = [
    {
      is_found = startswith(local.cloud_init_text, "\ufeff")
      fact     = "begins with a byte order mark"
      fix      = "Save the file as UTF-8 without a BOM."
    },
    {
      is_found = !local.cloud_init_has_header && !local.cloud_init_is_comments
      fact     = "does not begin with a header such as #cloud-config or #!/bin/sh"
      fix      = "Put the header on the first line, or after `## template: jinja`, before any comment and without a space after #. Pass the text itself, without base64, gzip or a MIME archive."
    },
    {
      is_found = local.cloud_init_format == "cloud-config-jsonp" && !can(concat(local.cloud_init_json[0]))
      fact     = "is not a JSON patch"
      fix      = "Write a JSON list of operations after the header."
    },
    {
      is_found = local.cloud_init_is_yaml && length(local.cloud_init_yaml) == 0
      fact     = "is not valid YAML"
      fix      = local.cloud_init_schema_hint
    },
    {
      is_found = local.cloud_init_format == "cloud-config" && !local.cloud_init_is_null && !can(keys(local.cloud_init_yaml[0]))
      fact     = "is not a YAML mapping"
      fix      = local.cloud_init_schema_hint
    },
    {
      is_found = local.cloud_init_format == "cloud-config-archive" && !local.cloud_init_is_null && !can(concat(local.cloud_init_yaml[0]))
      fact     = "is not a YAML list"
      fix      = local.cloud_init_schema_hint
    },
  ]

  # The first fault, or "". It quotes nothing, so it is not sensitive even if the text is.
  cloud_init_marked_problem = concat([
    for fault in local.cloud_init_faults :
    "cloud_init ${fault.fact}, so cloud-init would ignore it. ${fault.fix} A change of cloud_init replaces the instances one at a time." if fault.is_found
  ], [""])[0]
  cloud_init_problem = try(nonsensitive(local.cloud_init_marked_problem), local.cloud_init_marked_problem)
}
