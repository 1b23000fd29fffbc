# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find network ACLs, security groups and VPC Block Public Access settings that block NAT traffic.

The NAT instances use this module to detect configuration drift, and the playbooks use it in their checks. No I/O.
Input may have boto3's CamelCase keys or the snake_case keys of amazon.aws. Network ACLs are stateless, so replies need
their own rule. Client networks may be IPv6 (NAT64), but the internet side is always IPv4.

PRIVATE to the collection.
"""

from __future__ import annotations

import ipaddress
import itertools
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple, Union

from .routes import AwsObject, field

Cidr = ipaddress.IPv4Network
AnyCidr = Union[ipaddress.IPv4Network, ipaddress.IPv6Network]
# Address ranges that are not part of the internet.
PRIVATE = [
    Cidr(cidr)
    for cidr in ("10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16")
]
ANY_ADDRESS = "0.0.0.0/0"
PAIR_TAG = "evernat:pair"  # marks the cluster resources that the `site` playbook created
TCP, UDP = "TCP", "UDP"
PROTOCOL_NAMES = {TCP: ("6", "tcp"), UDP: ("17", "udp")}  # in network ACLs, and in security groups
EVERY_PROTOCOL = "-1"
# Traffic that the nodes must accept from each other: (description, matching security group protocols, port).
CLUSTER_TRAFFIC = (
    ("Corosync (UDP 5405)", (EVERY_PROTOCOL, "17", "udp"), 5405),
    ("echo requests (ICMP)", (EVERY_PROTOCOL, "1", "icmp"), 0),
)
# The states in which an exclusion from VPC Block Public Access counts as effective.
ACTIVE_EXCLUSION_STATES = ("create-complete", "create-in-progress", "update-complete", "update-in-progress")
# An ACL that blocks up to this fraction of all internet addresses, such as some countries, is taken as intentional.
MAX_BLOCKED_SHARE = 1 / 4


def ports(first: int, last: int) -> int:
    """Return the set of ports from `first` to `last`, inclusive, as an integer with one bit per port."""
    return (1 << last + 1) - (1 << first)


EVERY_PORT = ports(0, 65535)
NAT_SOURCE_PORTS = ports(1024, 65535)  # the source ports of translated connections
CLIENT_SOURCE_PORTS = ports(49152, 60999)  # the ephemeral ports that all operating systems have in common


class BlockedTraffic(NamedTuple):
    """A description of blocked traffic. `cuts_off` is true if clients lose connections as a result."""

    text: str
    cuts_off: bool = True


class AllowedPorts(NamedTuple):
    """The size of an address range, and the outbound and inbound ports that an ACL allows for it."""

    addresses: int
    out: int  # outbound port set
    into: int  # inbound port set


class _Entry(NamedTuple):
    """A network ACL rule for the addresses from `start` up to, but excluding, `end`."""

    start: int
    end: int
    ports: int
    is_allowed: bool


# --- network ACLs ----------------------------------------------------------------------------------------------------


def acl_of(subnet_id: str, acls: Iterable[AwsObject]) -> AwsObject:
    """Return a subnet's network ACL, or an empty dictionary if it is not in `acls`."""
    for acl in acls:
        if any(field(each, "SubnetId") == subnet_id for each in field(acl, "Associations") or ()):
            return acl
    return {}


def acl_of_cluster(
    subnet_id: str, acls: Iterable[AwsObject], clients: Sequence[str], protocols: Sequence[str] = (TCP, UDP)
) -> list[BlockedTraffic]:
    """Return the traffic that the network ACL of the cluster's subnet blocks. `clients` holds CIDRs."""
    acl = acl_of(subnet_id, acls)
    if not acl:
        return []
    name = _acl_name(acl, subnet_id)
    found = [*_internet_gaps(acl, subnet_id, NAT_SOURCE_PORTS, "NAT uses the source ports 1024-65535", protocols)]
    blocked_in = [cidr for cidr in clients if not _allows_clients(acl, cidr, egress=False, needed=EVERY_PORT)]
    if blocked_in:
        found.append(BlockedTraffic(f"{name} blocks inbound traffic from the clients {', '.join(blocked_in)}"))
    blocked_out = [cidr for cidr in clients if not _allows_clients(acl, cidr, egress=True, needed=CLIENT_SOURCE_PORTS)]
    if blocked_out:
        found.append(BlockedTraffic(f"{name} blocks replies to the clients {', '.join(blocked_out)}"))
    return found


def acl_of_clients(subnet_id: str, acls: Iterable[AwsObject]) -> list[BlockedTraffic]:
    """Return the traffic that the network ACL of a client subnet blocks."""
    acl = acl_of(subnet_id, acls)
    return [*_internet_gaps(acl, subnet_id, CLIENT_SOURCE_PORTS, "clients use them as source ports")] if acl else []


def _acl_name(acl: AwsObject, subnet_id: str) -> str:
    return f"the network ACL {field(acl, 'NetworkAclId')} of {subnet_id}"


def _internet_gaps(
    acl: AwsObject, subnet_id: str, needed: int, why: str, checked: Sequence[str] = (TCP, UDP)
) -> Iterator[BlockedTraffic]:
    """Yield blocked internet traffic. Replies are required only for protocols that are allowed out."""
    name = _acl_name(acl, subnet_id)
    missing: dict[int, list[str]] = {}
    for protocol in checked:
        outbound = [each for each in passing(acl, protocol) if each.out]
        if not outbound and protocol == TCP:
            yield BlockedTraffic(f"{name} blocks outbound TCP to the internet")
        elif outbound:
            blocked = _blocked_reply_ports(outbound, needed)
            if blocked:
                missing.setdefault(blocked, []).append(protocol)
    for blocked, protocols in missing.items():
        kinds = " and ".join(protocols)
        if blocked == needed:
            fix = ": allow them, or deny outbound UDP too" if protocols == [UDP] else ""
            yield BlockedTraffic(f"{name} blocks {kinds} replies from the internet{fix}")
        else:
            yield BlockedTraffic(f"{name} blocks {kinds} replies to the ports {format_ports(blocked)}: {why}")


def _blocked_reply_ports(outbound: Sequence[AllowedPorts], needed: int) -> int:
    """Return the blocked reply ports, or 0 if so few addresses are affected that it may be deliberate."""
    counts: dict[int, int] = {}
    for each in outbound:
        counts[needed & ~each.into] = counts.get(needed & ~each.into, 0) + each.addresses
    cut = sum(addresses for blocked, addresses in counts.items() if blocked)
    if cut <= MAX_BLOCKED_SHARE * sum(counts.values()):
        return 0
    return max((addresses, blocked) for blocked, addresses in counts.items() if blocked)[1]


def _allows_clients(acl: AwsObject, cidr: str, egress: bool, needed: int) -> bool:
    """Return whether the ACL allows TCP for at least one address in `cidr` on at least one needed port."""
    network = ipaddress.ip_network(cidr)
    entries = [*_entries(acl, TCP, egress, network.version)]
    return any(_open_ports(entries, start) & needed for start, _unused in _split_ranges([entries], [network]))


def passing(acl: AwsObject, protocol: str) -> list[AllowedPorts]:
    """Return the allowed ports for each range of public addresses that the ACL treats alike."""
    directions = [[*_entries(acl, protocol, egress)] for egress in (True, False)]
    public = Cidr(ANY_ADDRESS)
    return [
        AllowedPorts(end - start, *(_open_ports(entries, start) for entries in directions))
        for start, end in _split_ranges(directions, [public, *PRIVATE])
        if not any(int(each[0]) <= start <= int(each[-1]) for each in PRIVATE)
    ]


def _entries(acl: AwsObject, protocol: str, egress: bool, version: int = 4) -> Iterator[_Entry]:
    """Yield the rules for one protocol, direction and IP version, in evaluation order."""
    for entry in sorted(field(acl, "Entries"), key=lambda entry: int(field(entry, "RuleNumber"))):
        kind, cidr = str(field(entry, "Protocol")), field(entry, "CidrBlock" if version == 4 else "Ipv6CidrBlock")
        if (field(entry, "Egress") in (True, "true")) != egress or not cidr:
            continue
        if kind == EVERY_PROTOCOL or kind in PROTOCOL_NAMES[protocol]:
            span = field(entry, "PortRange")
            allowed = EVERY_PORT if kind == EVERY_PROTOCOL or not span else _span(span, "From", "To")
            first, last = _ends(ipaddress.ip_network(cidr))
            yield _Entry(first, last, allowed, field(entry, "RuleAction") == "allow")


def _span(raw: AwsObject, first: str, last: str) -> int:
    """Return a rule's port set. A missing port or -1 means all ports."""
    start, end = (int(-1 if field(raw, name) in (None, "") else field(raw, name)) for name in (first, last))
    return EVERY_PORT if start < 0 else ports(start, end)


def _ends(cidr: AnyCidr) -> tuple[int, int]:
    start = int(cidr.network_address)
    return start, start + cidr.num_addresses


def _split_ranges(directions: Sequence[Sequence[_Entry]], cidrs: Sequence[AnyCidr]) -> Iterator[tuple[int, int]]:
    """Split the first network into ranges at every boundary of a rule or of another network."""
    ends = {end for cidr in cidrs for end in _ends(cidr)}
    ends |= {end for entries in directions for each in entries for end in (each.start, each.end)}
    first, last = _ends(cidrs[0])
    inside = sorted(end for end in ends if first <= end <= last)
    return itertools.pairwise(inside)


def _open_ports(entries: Sequence[_Entry], address: int) -> int:
    """Return the ports allowed for an address. For each port, the first matching rule decides."""
    undecided, allowed = EVERY_PORT, 0
    for entry in entries:
        if entry.start <= address < entry.end:
            allowed |= entry.ports & undecided if entry.is_allowed else 0
            undecided &= ~entry.ports
    return allowed


def format_ports(mask: int) -> str:
    """Format a port set, such as "22, 1024-32767"."""
    found, start = [], 0
    while mask >> start:
        start += ((mask >> start) & -(mask >> start)).bit_length() - 1
        rest = ~(mask >> start)
        end = start + (rest & -rest).bit_length() - 2
        found.append(str(start) if start == end else f"{start}-{end}")
        start = end + 1
    return ", ".join(found)


# --- VPC Block Public Access -----------------------------------------------------------------------------------------


def block_public_access(subnet: AwsObject, leads_to: str, exclusions: Iterable[AwsObject]) -> str:
    """Return a message if VPC Block Public Access blocks a NAT instance in this subnet, or an empty string.

    leads_to: the target of the subnet's default route.
    """
    mode = field(field(subnet, "BlockPublicAccessStates") or {}, "InternetGatewayBlockMode") or "off"
    if mode == "off" or (leads_to and not leads_to.startswith(("igw-", "vpce-"))):
        return ""
    subnet_id = field(subnet, "SubnetId")
    for exclusion in exclusions:
        if (
            field(exclusion, "ResourceArn").rpartition("/")[2] in (subnet_id, field(subnet, "VpcId"))
            and field(exclusion, "InternetGatewayExclusionMode") == "allow-bidirectional"
            and (field(exclusion, "State") or ACTIVE_EXCLUSION_STATES[0]) in ACTIVE_EXCLUSION_STATES
        ):
            return ""
    return (
        f"VPC Block Public Access ({mode}) blocks internet access for NAT instances in {subnet_id}."
        " Create an exclusion for the subnet, with the mode allow-bidirectional"
    )


# --- security groups -------------------------------------------------------------------------------------------------


class Rule(NamedTuple):
    """One security group rule. `cidr` is None if the rule refers to a group or a prefix list."""

    protocol: str
    ports: int
    cidr: AnyCidr | None

    def lets(self, protocol: str) -> bool:
        return self.protocol == EVERY_PROTOCOL or self.protocol in PROTOCOL_NAMES[protocol]

    def lets_port(self, protocol: str, port: int) -> bool:
        return self.lets(protocol) and bool(self.ports & (1 << port))  # one bit for each port


def rules(groups: Iterable[AwsObject], egress: bool = False, version: int = 4) -> list[Rule]:
    """Return the combined rules of the groups for an IP version, as they apply to an ENI that has all of them."""
    ranges, key = ("IpRanges", "CidrIp") if version == 4 else ("Ipv6Ranges", "CidrIpv6")
    found = []
    for permission in (each for group in groups for each in field(group, _PERMISSIONS[egress]) or ()):
        kind = str(field(permission, "IpProtocol"))
        has_ports = kind in (*PROTOCOL_NAMES[TCP], *PROTOCOL_NAMES[UDP])  # ICMP uses the port fields for type and code
        span = _span(permission, "FromPort", "ToPort") if has_ports else EVERY_PORT
        found += [Rule(kind, span, ipaddress.ip_network(field(each, key))) for each in field(permission, ranges) or ()]
        found += [Rule(kind, span, None) for each in field(permission, "UserIdGroupPairs") or ()]
        found += [Rule(kind, span, None) for each in field(permission, "PrefixListIds") or ()]
    return found


_PERMISSIONS = {False: "IpPermissions", True: "IpPermissionsEgress"}


def groups_of_interface(
    groups: Sequence[AwsObject], clients: Sequence[str], is_of_site: bool = False
) -> list[BlockedTraffic]:
    """Return the client traffic that the security groups of the cluster's ENI block.

    Security groups are stateful, so replies always pass. Inbound rules are not checked if one admits TCP from a group
    or a prefix list. Groups created by `site` must admit all client traffic; other groups may admit only part of it.

    is_of_site: the groups are known to come from `site`. If False, their tags decide.
    """
    into, out, name = [*rules(groups), *rules(groups, version=6)], rules(groups, egress=True), _groups_block(groups)
    found = []
    if not out and any(field(group, "IpPermissionsEgress") is not None for group in groups):
        found.append(BlockedTraffic(f"{name} all outbound traffic"))
    if any(rule.cidr is None and rule.lets(TCP) for rule in into):
        return found
    allowing = [rule.cidr for rule in into if rule.lets(TCP) and rule.cidr is not None]
    cut = [cidr for cidr in clients if not any(ipaddress.ip_network(cidr).overlaps(each) for each in allowing)]
    if cut:
        found.append(BlockedTraffic(f"{name} inbound traffic from the clients {', '.join(cut)}"))
    elif is_of_site or any(map(has_pair_tag, groups)):
        part = _uncovered(clients, [rule for rule in into if rule.protocol == EVERY_PROTOCOL])
        if part:
            found.append(
                BlockedTraffic(f"{name} some of the traffic from the clients {', '.join(part)}", cuts_off=False)
            )
    return found


def groups_of_hosts(groups: Sequence[AwsObject], others: Sequence[str]) -> list[BlockedTraffic]:
    """Return the cluster traffic from the addresses `others` that a node's own security groups block.

    A rule that refers to a group is assumed to admit the other nodes, because the nodes share a group.
    """
    into, name = rules(groups), _groups_block(groups)
    closed = [
        what
        for what, kinds, port in CLUSTER_TRAFFIC
        if _uncovered(others, [rule for rule in into if rule.protocol in kinds and rule.ports >> port & 1])
        and not any(rule.cidr is None and rule.protocol in kinds and rule.ports >> port & 1 for rule in into)
    ]
    return [BlockedTraffic(f"{name} {' and '.join(closed)} from the other node", cuts_off=False)] if closed else []


def non_client_networks(groups: Sequence[AwsObject], clients: Sequence[str]) -> list[str]:
    """Return the IPv4 networks that the groups admit for all protocols although they are not clients."""
    allowing = [rule for rule in rules(groups) if rule.protocol == EVERY_PROTOCOL and rule.cidr is not None]
    own = [Rule(EVERY_PROTOCOL, EVERY_PORT, ipaddress.ip_network(cidr)) for cidr in clients]
    return _uncovered([str(rule.cidr) for rule in allowing], own)


def tracking_problem(groups: Sequence[AwsObject], wanted: bool | None = None) -> str:
    """Check the rules that exempt client flows from security group tracking. Return a message, or an empty string.

    wanted: whether the rules should exist. If None, they should if the cluster's own group has any of them, including
    the one for path MTU discovery, because `site` creates all or none of them.
    """
    if wanted is None:
        own = [group for group in groups if has_pair_tag(group)]
        wanted = bool(untracked_protocols(own)) or any(rule.protocol == "icmp" for rule in _open_rules(own))
        if not wanted:
            return ""
    untracked = untracked_protocols(groups)
    should_be = [TCP, UDP] if wanted else []
    if untracked == should_be:
        return ""
    return (
        f"AWS leaves {' and '.join(untracked) or 'nothing'} untracked, and should leave"
        f" {' and '.join(should_be) or 'nothing'}: tracked connections may be lost in a failover"
    )


def untracked_protocols(groups: Sequence[AwsObject]) -> list[str]:
    """Return those of TCP and UDP that the groups admit from anywhere on every port, so that AWS tracks no flows."""
    on_all_ports = [rule for rule in _open_rules(groups) if rule.ports == EVERY_PORT]
    return [name for name in (TCP, UDP) if any(rule.lets(name) for rule in on_all_ports)]


def _open_rules(groups: Sequence[AwsObject]) -> list[Rule]:
    return [rule for rule in rules(groups) if rule.cidr == Cidr(ANY_ADDRESS)]


def has_pair_tag(group: AwsObject) -> bool:
    return any(field(each, "Key") == PAIR_TAG for each in field(group, "Tags") or ())


def _groups_block(groups: Sequence[AwsObject]) -> str:
    """Return the subject and verb of a message."""
    names = sorted(str(field(group, "GroupId")) for group in groups)
    return (
        f"the security group {names[0]} blocks" if len(names) == 1 else f"the security groups {', '.join(names)} block"
    )


def _uncovered(cidrs: Sequence[str], allowing: Sequence[Rule]) -> list[str]:
    """Return the networks that the rules do not cover completely."""
    networks = [rule.cidr for rule in allowing if rule.cidr is not None]
    covered: list[AnyCidr] = [
        *ipaddress.collapse_addresses(each for each in networks if isinstance(each, ipaddress.IPv4Network)),
        *ipaddress.collapse_addresses(each for each in networks if isinstance(each, ipaddress.IPv6Network)),
    ]
    return [cidr for cidr in cidrs if not is_within(ipaddress.ip_network(cidr), covered)]


def is_within(network: AnyCidr, others: Iterable[AnyCidr]) -> bool:
    """Return whether one of `others` contains the whole network. Unlike `subnet_of`, this accepts mixed IP versions."""
    return any(network[0] in each and network[-1] in each for each in others)
