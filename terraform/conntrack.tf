# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Validates settings.router_conntrack, so that plan reports a wrong entry. checks.tf shows local.conntrack_problems.
# tests/emulator/terraform/test_conntrack_input.py compares the rules with those of plugins/plugin_utils/_settings/rules/conntrack.py.

locals {
  conntrack_flag    = [0, 1]
  conntrack_seconds = [0, 8589934]
  conntrack_states = {
    tcp  = "close close_wait established fin_wait last_ack max_retrans syn_recv syn_sent time_wait unacknowledged"
    sctp = "closed cookie_echoed cookie_wait established heartbeat_acked heartbeat_sent shutdown_ack_sent shutdown_recd shutdown_sent"
    dccp = "closereq closing open partopen request respond timewait"
    udp  = "stream"
    gre  = "stream"
  }

  # The inclusive limits of each writable number in /proc/sys/net/netfilter.
  conntrack_ranges = merge(
    { for name in ["buckets", "expect_max", "frag6_high_thresh", "frag6_low_thresh", "max"] : "nf_conntrack_${name}" => [1, 2147483647] },
    { for name in ["acct", "checksum", "dccp_loose", "helper", "timestamp"] : "nf_conntrack_${name}" => local.conntrack_flag },
    { for name in ["be_liberal", "ignore_invalid_rst", "loose"] : "nf_conntrack_tcp_${name}" => local.conntrack_flag },
    { for name in ["log_invalid", "tcp_max_retrans"] : "nf_conntrack_${name}" => [0, 255] },
    { for name in ["frag6", "generic", "gre", "icmp", "icmpv6", "udp"] : "nf_conntrack_${name}_timeout" => local.conntrack_seconds },
    { for name in ["tcp", "udp"] : "nf_flowtable_${name}_timeout" => local.conntrack_seconds },
    { nf_conntrack_events = [0, 2], nf_hooks_lwtunnel = local.conntrack_flag, nf_log_all_netns = local.conntrack_flag },
    [
      for protocol, states in local.conntrack_states :
      { for state in split(" ", states) : "nf_conntrack_${protocol}_timeout_${state}" => local.conntrack_seconds }
    ]...
  )
  conntrack_events = can(regex("^(?i)(false|no|off|0|n|f)$", trimspace(local.setting.router_replication))) ? 2 : 1

  # The setting may be a JSON string. The instances check any other string.
  conntrack_given = try(jsondecode(local.setting.router_conntrack), local.setting.router_conntrack)
  conntrack_texts = {
    for key in try(keys(local.conntrack_given), []) :
    key => try(trimspace(nonsensitive(local.conntrack_given[key])), trimspace(local.conntrack_given[key]), "")
  }
  conntrack_names = {
    for key in keys(local.conntrack_texts) : key => replace(replace(trimspace(key), "/", "."), "/^([.]proc[.]sys[.])?net[.](netfilter[.])?/", "")
  }
  conntrack_entries = [for key, text in local.conntrack_texts : {
    key    = key
    text   = text
    name   = local.conntrack_names[key]
    limits = try(local.conntrack_ranges[local.conntrack_names[key]], [0, 0])
    number = try(
      parseint(regex("^([0-9]+)(?:[.]0*)?$", text)[0], 10),
      parseint(regex("^0x([0-9a-fA-F]+)$", text)[0], 16),
      local.conntrack_ranges[local.conntrack_names[key]] == local.conntrack_flag ? index(["false", "true"], lower(text)) : -1,
      -1,
    )
  }]

  # The first problem of each entry, or "".
  conntrack_results = { for entry in local.conntrack_entries : entry.key => (
    can(regex("^nf_log[.]([0-9]|1[0-2])$", entry.name)) ?
    (can(regex("^\\w+$", entry.text)) ? "" : "is ${jsonencode(entry.text)}: it must be the name of a logger.") :
    !contains(keys(local.conntrack_ranges), entry.name) ?
    "is not a writable setting of net.netfilter. `sysctl net.netfilter` lists the names." :
    entry.number != reverse([for other in local.conntrack_entries : other.number if other.name == entry.name])[0] ?
    "is set twice, to different values. Remove one entry." :
    entry.name == "nf_conntrack_events" && entry.number != local.conntrack_events ?
    "is ${jsonencode(entry.text)}, but router_replication sets it to ${local.conntrack_events}. Remove the entry." :
    entry.number < entry.limits[0] || entry.number > entry.limits[1] ?
    "is ${jsonencode(entry.text)}: it must be a whole number${entry.limits == local.conntrack_seconds ? " of seconds" : ""} from ${entry.limits[0]} to ${entry.limits[1]}." :
    ""
  ) }
  conntrack_problems = [for key, problem in local.conntrack_results : "router_conntrack: ${key} ${problem}" if problem != ""]
}
