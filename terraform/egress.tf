# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Validation of settings.router_egress, so that a bad allow list fails the plan. checks.tf reports local.egress_problems.
# The instances parse the list with plugins/plugin_utils/_egress/, and tests/terraform/test_egress_input.py compares both.
# Only the instances check the encoded length of an international name.

# The structure.
locals {
  # The round trip through JSON removes nested `sensitive` flags, and turns sets into lists. Ansible also accepts a string.
  egress_json  = jsonencode(try(yamldecode(local.setting.router_egress), local.setting.router_egress))
  egress_value = jsondecode(try(nonsensitive(local.egress_json), local.egress_json))

  # Null counts as absent.
  egress        = try({ for key in keys(local.egress_value) : key => local.egress_value[key] if local.egress_value[key] != null }, {})
  egress_groups = try({ for name in keys(local.egress.groups) : name => local.egress.groups[name] if local.egress.groups[name] != null }, {})

  egress_maps = concat(
    [{ path = "router_egress", value = local.egress_value, keys = ["mode", "verify", "allow", "groups"] }],
    [for name, group in local.egress_groups : { path = "router_egress.groups.${name}", value = group, keys = ["clients", "allow"] }],
  )
  egress_lists = flatten([
    for map in local.egress_maps : [
      for key in setintersection(map.keys, ["allow", "clients"]) : { path = "${map.path}.${key}", key = key, items = map.value[key] }
      if try(map.value[key] != null, false)
    ]
  ])

  egress_key_problems = flatten([
    for map in local.egress_maps : try(
      [for key in setsubtract(keys(map.value), map.keys) : "${map.path} has the unknown key ${jsonencode(key)}. Use one of: ${join(", ", map.keys)}."],
      ["${map.path} is not a map. Use a map with the keys ${join(", ", map.keys)}."],
    ) if map.value != null && map.value != ""
  ])
  egress_value_problems = compact(flatten([
    length(local.egress) > 0 && !can(local.egress.mode) ? "router_egress.mode is missing. Set it to monitor, enforce or off." : "",
    [
      for key, choices in { mode = ["off", "monitor", "enforce"], verify = ["certificate", "dns"] } :
      "router_egress.${key} is ${jsonencode(local.egress[key])}. Use one of: ${join(", ", choices)}."
      # YAML reads an unquoted `off` as false.
      if try(!contains(choices, local.egress[key]) && [key, local.egress[key]] != ["mode", false], false)
    ],
    can(keys(try(local.egress.groups, {}))) ? "" : "router_egress.groups is not a map. Use a map from group names to their settings.",
    [for name, group in local.egress_groups : [
      can(regex("^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$", name)) ? "" : "router_egress.groups has the name ${jsonencode(name)}. Use 1 to 32 letters, digits, - or _.",
      try(length(group.clients) == 0, true) ? "router_egress.groups.${name}.clients is empty. List the group's networks, such as 10.0.2.0/24." : "",
    ]],
    [for list in local.egress_lists : "${list.path} is not a list. Use a list of strings." if !can(concat(list.items))],
  ]))
}

# The entries.
locals {
  egress_items = [for list in local.egress_lists : list if can(concat(list.items))]

  # Plain names are valid, and skipping them keeps the plan fast.
  egress_entries = flatten([
    for list in local.egress_items : [
      for index, item in list.items : {
        path      = "${list.path}[${index}]"
        is_client = list.key == "clients"
        json      = jsonencode(item)
        text      = !startswith(jsonencode(item), "\"") ? "" : trimspace(replace(replace(lower(item), "/[\u3002\uff0e\uff61]/", "."), "/[\\s\\pZ]+/", " "))
      } if !try(list.key == "allow" && length(item) < 64 && regex("^(?:\\*?\\.)?(?:[\\w-]+\\.)+[a-z]+$", item) != "", false)
    ]
  ])

  egress_url_pattern = "^(?:(?P<scheme>[a-z][a-z0-9+.-]*)://)?(?P<authority>(?P<host>[^/?#:]*)(?::(?P<port>[^/?#]*))?)"
  egress_parsed = [
    for entry in local.egress_entries : merge(entry, regex(local.egress_url_pattern, entry.text), try(
      regex("^(?P<cidr>[0-9.]+(?:/[0-9]*)?)(?::(?P<range>[^ :]*)| (?P<service>(?:tcp|udp)/(?P<service_range>.*)|.*))?$", entry.text),
      { cidr = null, service = null },
    ))
  ]
  egress_fields = [
    for entry in local.egress_parsed : merge(entry, {
      is_url  = !entry.is_client && entry.cidr == null
      name    = replace(entry.host, "/^\\*?\\.|\\.$/", "")
      network = entry.is_client ? entry.text : entry.cidr != null ? entry.cidr : try(regex("^[0-9.]+$", entry.host), "")
      ports = [
        for port in try(split("-", entry.range), split("-", entry.service_range), entry.cidr == null && entry.port != null ? [entry.port] : []) :
        try(tonumber(regex("^[0-9]{1,5}$", port)), 0)
      ]
    })
  ]
  # The canonical form of each valid network.
  egress_cidrs = {
    for network in toset(local.egress_fields[*].network) : network => try(cidrsubnet(network, 0, 0), cidrsubnet("${network}/32", 0, 0), "")
    if !can(regex("(^|\\.)0[0-9]|:", network))
  }

  # For each entry, the end of a sentence for each rule that it breaks. Only the first is reported.
  egress_errors = [
    for entry in local.egress_fields : compact(flatten([
      entry.text == "" ? "is not a name or network. Use a string such as \"api.example.com\" or \"192.0.2.0/24 tcp/22\"" : "",
      !entry.is_url ? [] : [
        can(regex(" ", entry.text)) || can(regex(",", entry.authority)) ? "contains a space or comma. Use one entry per name, with an optional port: example.com:8443" : "",
        can(regex("@", entry.authority)) ? "contains credentials. Use only the host name" : "",
        contains(["http", "https", "ws", "wss"], coalesce(entry.scheme, "https")) ? "" : "is not an HTTP(S) URL. Use NAME:PORT for TLS, or a network such as 192.0.2.0/24 tcp/22",
        can(regex(":", entry.port)) ? "has more than one colon. Use a name or an IPv4 network: IPv6 does not pass through the NAT" : "",
        entry.network != "" && entry.scheme == null ? "is not a network. Use a form such as 192.0.2.0/24 or 192.0.2.0/24 tcp/22" : "",
      ],
      [for cidr in [try(local.egress_cidrs[entry.network], "")] : [
        cidr == "" ? "is not an IPv4 address or CIDR. Use a form such as 192.0.2.0/24" : "",
        split("/", cidr)[0] != split("/", entry.network)[0] ? "has host bits set. Use ${cidr}" : "",
      ] if entry.network != ""],
      [
        for service in [entry.service] : can(regex("^(icmp|(tcp|udp)(/.*)?|protocol/0{0,2}([1-9][0-9]?|1[0-9][0-9]|2[0-4][0-9]|25[0-5]))$", service)) ? "" :
        "has an unknown protocol. Use a form such as tcp/22, udp/500-510, icmp or protocol/47" if service != null
      ],
      [for index, port in entry.ports : "has an invalid port. Use a number from 1 to 65535" if port < 1 || port > 65535 || index > 1],
      try(entry.ports[0] > entry.ports[1], false) ? "has a reversed port range. Put the lower port first" : "",
      [for name in [entry.name] : [
        can(regex("\\*", name)) ? "has a misplaced wildcard. Use *.example.com for subdomains, or 0.0.0.0/0 for everything" : "",
        length(name) > 253 || can(regex("[^\\pL\\pM\\pN_.-]|^\\.|\\.\\.|[^.]{64}|(^|\\.)[0-9]*$", name)) ?
        "is not a host name. Use labels of 1 to 63 letters, digits, hyphens or underscores, and at most 253 characters" : "",
      ] if entry.network == ""],
    ]))
  ]
  # A pasted URL's credentials, path and query may be secret, and are left out.
  egress_entry_problems = [
    for index, entry in local.egress_entries : format(
      "%s: %.100s %s.", entry.path,
      replace(replace(entry.json, "/^(\"?(?:\\w+://)?).*@/", "$${1}...@"), "/(://[^/?]*/|\\?).+(.)$/", "$${1}...$${2}"),
      local.egress_errors[index][0],
    ) if length(local.egress_errors[index]) > 0
  ]
}

# The size limits, each for all lists together.
locals {
  egress_counts        = { for key in ["allow", "clients"] : key => sum(concat([0], [for list in local.egress_items : length(list.items) if list.key == key])) }
  egress_network_count = length([for entry in local.egress_fields : entry.path if entry.network != "" && !entry.is_client])
  egress_size_problems = [
    for size in [
      { what = "names", count = local.egress_counts.allow - local.egress_network_count, limit = 10000, fix = "Use wildcards" },
      { what = "networks", count = local.egress_network_count, limit = 1000, fix = "Use larger networks" },
      { what = "groups", count = length(local.egress_groups), limit = 32, fix = "Merge groups" },
      { what = "client networks", count = local.egress_counts.clients, limit = 1000, fix = "Use larger networks" },
    ] : "router_egress has ${size.count} ${size.what}, but the limit is ${size.limit}. ${size.fix}." if size.count > size.limit
  ]

  # A misspelled key would also be reported as a missing value.
  egress_problems = concat(
    length(local.egress_key_problems) > 0 ? local.egress_key_problems : local.egress_value_problems,
    local.egress_entry_problems, local.egress_size_problems,
  )
}
