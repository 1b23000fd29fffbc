# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Validation of settings.router_egress, so that a bad allow list fails the plan. checks.tf reports local.egress_problems and local.egress_widenings.
# The instances parse the list with plugins/plugin_utils/_egress/, and tests/emulator/terraform/test_egress_input.py compares both.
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
    [{ path = "router_egress", value = local.egress_value, keys = ["mode", "verify", "allow", "groups", "ipv6"] }],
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
      for key, choices in { mode = ["off", "monitor", "enforce"], verify = ["certificate", "dns"], ipv6 = ["unfiltered"] } :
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
        is_string = startswith(jsonencode(item), "\"")
        whole = try(trimspace(replace(
          replace(replace(replace(replace(lower(item), "/(^|[\\s\\pZ])#.*/", ""), "/[\u3002\uff0e\uff61]/", "."), "\uff1a", ":"), "\uff0a", "*"),
          "/[\\s\\pZ]+/", " ",
        )), "")
        plain = try(trimspace(item), "")
      } if !try(list.key == "allow" && length(item) < 64 && regex("^(?:\\*?\\.)?(?:\\w[\\w-]*\\.)+[a-z]{2,}$", item) != "", false)
    ]
  ])

  egress_texts = [
    for entry in local.egress_entries : merge(entry, { text = !entry.is_string ? "" : entry.is_client ? entry.plain : trimsuffix(entry.whole, " verify=none") })
    if !entry.is_string || entry.is_client || entry.whole != "" # otherwise it is a comment or a blank line
  ]

  egress_url_pattern = "^(?:(?P<scheme>[a-z][a-z0-9+.-]*)://)?(?P<authority>(?P<host>[^/?#:]*)(?::(?P<port>[^/?#]*))?)"
  egress_parsed = [
    for entry in local.egress_texts : merge(entry, regex(local.egress_url_pattern, entry.text), { cidr = null, service = null, by_address = null }, try(
      regex("^(?P<cidr>[0-9.]+(?:/[0-9]*)?)(?::(?P<range>[^ :]*)| (?P<service>(?:tcp|udp)/(?P<service_range>.*)|.*))?$", entry.text),
      regex("^(?P<host>[^ /?#:@,]+) (?P<by_address>(?:tcp|udp)/(?P<service_range>.*)|tcp|udp|(?:icmp|protocol)(?:/.*)?)$", entry.text),
      {},
    ))
  ]
  egress_fields = [
    for entry in local.egress_parsed : merge(entry, {
      is_ipv6 = entry.is_client && can(regex(":.*:", entry.text))
      is_url  = !entry.is_client && entry.cidr == null && entry.by_address == null
      name    = replace(entry.host, "/^\\*?\\.|\\.$/", "")
      network = entry.is_client ? entry.text : entry.cidr != null ? entry.cidr : try(regex("^[0-9.]+$", entry.host), "")
      ports = [
        for port in try(split("-", entry.range), split("-", entry.service_range), entry.cidr == null && entry.port != null ? split("-", entry.port) : []) :
        try(tonumber(regex("^[0-9]{1,5}$", port)), 0) if !entry.is_client
      ]
    })
  ]
  # The canonical form of each valid network.
  egress_cidrs = {
    for network in toset(local.egress_fields[*].network) : network => try(cidrsubnet(network, 0, 0), cidrsubnet("${network}/32", 0, 0), "")
    if !can(regex("(^|\\.)0[0-9]|:", network))
  }
  egress_ipv6_cidrs = {
    for network in toset(local.egress_fields[*].network) : network => try(cidrsubnet(network, 0, 0), cidrsubnet("${network}/128", 0, 0), "")
    if can(regex("^([0-9a-fA-F]{0,4}:)+[0-9a-fA-F]{0,4}(/[0-9]+)?$", network))
  }

  # For each entry, the end of a sentence for each rule that it breaks. Only the first is reported.
  egress_errors = [
    for entry in local.egress_fields : compact(flatten([
      entry.text == "" && !entry.is_client ? "is not a name or network. Use a string such as \"api.example.com\" or \"192.0.2.0/24 tcp/22\"" : "",
      entry.text == "" && entry.is_client ? "is not an IPv4 address or CIDR. Use a form such as 192.0.2.0/24" : "",
      !entry.is_url ? [] : [
        can(regex(" ", entry.text)) || can(regex(",", entry.authority)) ? "contains a space or comma. Use one entry per name and port: a.com:8443, or a.com tcp/22" : "",
        can(regex("@", entry.authority)) ? "contains credentials. Use only the host name" : "",
        contains(["http", "https", "ws", "wss"], coalesce(entry.scheme, "https")) ? "" : "is not an HTTP(S) URL. Use NAME:PORT for TLS, or NAME tcp/PORT for other protocols",
        can(regex(":", entry.port)) ? "has more than one colon. Use a name or an IPv4 network: the NAT reaches no IPv6 servers" : "",
        entry.network != "" && entry.scheme == null ? "is not a network. Use a form such as 192.0.2.0/24 or 192.0.2.0/24 tcp/22" : "",
      ],
      entry.is_client || entry.by_address == null ? [] : [
        can(regex("^(tcp|udp)/", entry.by_address)) ? "" : "has no TCP or UDP port. Use a form such as example.com tcp/22, or a network",
        can(regex("^\\.|\\*", entry.host)) ? "has a wildcard, which DNS cannot resolve. List each name, or use *.example.com:PORT for TLS" : "",
      ],
      [for cidr in [try(local.egress_cidrs[entry.network], "")] : [
        cidr == "" ? "is not an IPv4 address or CIDR. Use a form such as 192.0.2.0/24" : "",
        split("/", cidr)[0] != split("/", entry.network)[0] ? "has host bits set. Use ${cidr}" : "",
      ] if entry.network != "" && !entry.is_ipv6],
      [for cidr in [try(local.egress_ipv6_cidrs[entry.network], "")] : [
        cidr == "" ? "is not an IPv6 address or CIDR. Use a form such as 2001:db8:0:1::/64" : "",
        try(cidrhost(cidr, 0) != cidrhost("${split("/", entry.network)[0]}/128", 0), false) ? "has host bits set. Use ${cidr}" : "",
      ] if entry.is_ipv6],
      [
        for service in [entry.service] : can(regex("^(icmp|(tcp|udp)(/.*)?|protocol/0{0,2}([1-9][0-9]?|1[0-9][0-9]|2[0-4][0-9]|25[0-5]))$", service)) ? "" :
        "has an unknown protocol. Use a form such as tcp/22, udp/500-510, icmp or protocol/47" if service != null
      ],
      [for index, port in entry.ports : "has an invalid port. Use a number from 1 to 65535" if port < 1 || port > 65535 || index > 1],
      try(entry.ports[0] > entry.ports[1], false) ? "has a reversed port range. Put the lower port first" : "",
      [for name in [entry.name] : [
        can(regex("\\*[^.]*(\\*|[^[:ascii:]]|(\\.[^.]*)?$)|[^[:ascii:]][^.]*\\*", name)) ?
        "has a misplaced wildcard. Use at most one per label, before the domain, as in *.example.com or api.*.example.com, or 0.0.0.0/0 for everything" : "",
        length(name) > 253 || can(regex("[^\\pL\\pM\\pN_.*-]|^\\.|\\.\\.|[^.]{64}|(^|\\.)[0-9]*$", name)) ?
        "is not a host name. Use labels of 1 to 63 letters, digits, hyphens or underscores, and at most 253 characters" : "",
      ] if entry.network == ""],
      endswith(entry.whole, " verify=none") && (entry.network != "" || entry.by_address != null) ?
      "is allowed by address, so it cannot skip the address check. Remove verify=none" : "",
    ]))
  ]
  # A pasted URL's credentials, path and query may be secret, and are left out.
  egress_subjects = [
    for entry in local.egress_texts : format(
      "%s: %.100s", entry.path,
      replace(replace(entry.json, "/^(\"?(?:\\w+://)?).*@/", "$${1}...@"), "/(://[^/?]*/|\\?).+(.)$/", "$${1}...$${2}"),
    )
  ]
  egress_entry_problems = [for index, errors in local.egress_errors : "${local.egress_subjects[index]} ${errors[0]}." if length(errors) > 0]
}

# Valid input that may not mean what it looks like.
locals {
  egress_nameless_ports = [21, 22, 23, 25, 110, 143, 389, 587, 873, 1433, 1521, 2525, 2587, 3306, 3389, 5222, 5432, 5439, 5672, 9418]
  egress_udp_ports      = [53, 123, 500, 4500, 51820]

  # The filter cannot see a path, query or fragment. In enforce mode, that is an error. / and /* mean every path.
  egress_has_path     = [for entry in local.egress_fields : entry.is_url && can(regex("^([a-z]+://)?[^/?#]*[^/?#:](/[^ *]|/\\*[^ ]|[?#])", entry.text))]
  egress_ignored_path = "is read only up to its host and port, so it allows every path there. Remove the rest, and use one entry per port or network"
  egress_widenings = [
    for index, subject in local.egress_subjects : "${subject} ${local.egress_ignored_path}."
    if local.egress_mode == "enforce" && local.egress_has_path[index] && length(local.egress_errors[index]) == 0
  ]

  egress_doubts = [
    for index, entry in local.egress_fields : entry.is_client ? [] : compact(flatten([
      entry.network == "" && can(regex("^([^.]*|-.*|[0-9]+(\\.[0-9x]+){3})$", trimsuffix(entry.host, "."))) ?
      "is read as a host name. Use a full domain name, or a network such as 192.0.2.0/24 udp/123" : "",
      local.egress_has_path[index] ? local.egress_ignored_path : "",
      [for port in distinct(entry.ports) : [
        contains(local.egress_udp_ports, port) ? "allows only TCP. For UDP, replace :${port} with a space and udp/${port}" : "",
        contains(local.egress_nameless_ports, port) && entry.network == "" ?
        "allows only TLS and HTTP, which are unusual on this port. For other protocols, use NAME tcp/${port}" : "",
      ] if length(distinct(entry.ports)) == 1 && can(regex(":", entry.text))],
      contains(["0.0.0.0", "0.0.0.0/32"], entry.network) ? "is a single address. For all addresses, use 0.0.0.0/0" : "",
    ]))
  ]
  egress_mode = try(tostring(local.egress.mode), "off")
  egress_warnings = length(local.egress_problems) > 0 || !contains(["monitor", "enforce"], local.egress_mode) ? [] : concat(
    [
      for index, doubts in local.egress_doubts : "${local.egress_subjects[index]} ${doubts[0]}."
      if length(doubts) > 0 && !(local.egress_mode == "enforce" && local.egress_has_path[index])
    ],
    local.egress_mode == "enforce" && local.egress_entry_count == 0 ? ["router_egress enforces an empty list, which blocks all clients. Add entries to allow."] : [],
  )
}

# The size limits, each for all lists together.
locals {
  egress_counts        = { for key in ["allow", "clients"] : key => sum(concat([0], [for list in local.egress_items : length(list.items) if list.key == key])) }
  egress_entry_count   = local.egress_counts.allow - length(local.egress_entries) + length(local.egress_texts) # without comments and blank lines
  egress_network_count = length([for entry in local.egress_fields : entry.path if entry.network != "" && !entry.is_client])
  egress_size_problems = [
    for size in [
      { what = "names", count = local.egress_entry_count - local.egress_network_count, limit = 10000, fix = "Use wildcards" },
      { what = "names with a protocol", count = length([for entry in local.egress_fields : entry.path if entry.by_address != null]), limit = 200, fix = "Use networks, or NAME:PORT for TLS" },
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

# This file must work without the others, because its test evaluates it alone.
# tflint-ignore: terraform_standard_module_structure
output "egress_warnings" {
  description = "Parts of `settings.router_egress` that are valid but may not mean what they look like."
  value       = local.egress_warnings
}
