# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Translate `Network.only(6)` into routes and an nftables table, as rules.py does for IPv4. No I/O.

An ENI without an IPv6 address neither sends nor receives IPv6. The lab's internet is IPv4-only, so routes to gateways
are blackholes.

Security groups apply in both directions. Each attachment has its own set of tracked flows, so a flow that moves to
another ENI or instance needs a rule there for its first packet. Unlike on AWS, flows of rules that are open in both
directions are tracked too, and therefore outlive those rules.
"""

from __future__ import annotations

from collections.abc import Iterator

from lab.vpc import dns64, rules
from lab.vpc.network import Network

NEXT_HOP = "fe80::2"  # on every router device, a permanent neighbor with the ENI's MAC address


def routing(network: Network, live: frozenset[str]) -> rules.Routing:
    """Return the router's routes and rules. `live` has the IDs of the ENIs whose link is up."""

    def route(cidr: str, interface_id: str | None) -> str:
        if interface_id in live and (interface := network.interface(interface_id)):
            return f"{cidr} via {NEXT_HOP} dev {rules.device_name(interface.id)}"
        return f"blackhole {cidr}"

    state: dict[tuple[str, ...], str] = {("route", "main", cidr): route(cidr, None) for cidr in network.cidrs}
    for interface in network.interfaces:
        for address in interface.private_ips:
            state["route", "main", address] = route(address, interface.id)
    for table in network.route_tables:
        for each in table.routes:
            if each.kind != "local":
                state["route", str(rules.table_number(table.id)), each.cidr] = route(each.cidr, each.interface_id)
    return {**state, **rules.table_rules(network)}


def ruleset(network: Network) -> str:
    """Return the nft script that replaces the rules of the table `ip6 vpc`. Tracked flows are kept."""
    chains = [*_filter(network, egress=True), *_filter(network, egress=False), *rules.acl_chains(network, "ip6")]
    return "\n".join(["table ip6 vpc", "flush table ip6 vpc", "table ip6 vpc {", _COMMON, *chains, "}", ""])


_COMMON = f"""\
  set tracked {{ typeof meta iif . ct id; flags dynamic, timeout; timeout 1h; size 1048576; }}
  chain to_router {{
    type filter hook input priority filter; policy drop;
    icmpv6 type nd-neighbor-solicit accept
    ip6 daddr {dns64.ADDRESS} udp dport 53 accept
  }}
  chain from_router {{
    type filter hook output priority filter; policy accept;
    icmpv6 type {{ nd-redirect, time-exceeded, destination-unreachable }} drop
  }}"""


def _filter(network: Network, egress: bool) -> Iterator[str]:
    """Yield the source/destination checks and security groups of the sending ENI, or of the receiving one."""
    name, link, own, peer = ("egress", "iif", "saddr", "daddr") if egress else ("ingress", "oif", "daddr", "saddr")
    flow = f"meta {link} . ct id"
    yield from (f"  chain allow_{name} {{", f"    update @tracked {{ {flow} }}", "    accept", "  }")
    yield from (f"  chain check_{name} {{", "    type filter hook forward priority filter; policy drop;")
    for interface in network.interfaces:
        device = f'    {link}name "{rules.device_name(interface.id)}"'
        if interface.source_dest_check:
            yield f"{device} ip6 {own} != {{ {', '.join(interface.private_ips)} }} drop"
        groups = [group for group in network.security_groups if group.id in interface.security_group_ids]
        allowed = [rule for group in groups for rule in (group.egress if egress else group.ingress)]
        matches = [match for rule in allowed for match in rules.rule_matches(rule, network, f"ip6 {peer}")]
        yield from (f"{device} {match} goto allow_{name}" for match in (f"{flow} @tracked", *matches))
    yield "  }"
