# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Do network ACLs and security groups let a NAT's packets pass? The one judge of that. PRIVATE to the collection.

No I/O. Both are read in EC2's own spelling and in that of amazon.aws's modules. A network ACL keeps no state: answers
need a rule of their own. Sets of ports are numbers with a bit for each port.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple, Optional

from .routes import Raw, field

Cidr = ipaddress.IPv4Network
PRIVATE = [
    Cidr(cidr)
    for cidr in ("10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16")
]
EVERYONE = "0.0.0.0/0"
PAIR_TAG = "evernat:pair"  # on what `site` has made
TCP, UDP = "TCP", "UDP"
NAMES = {TCP: ("6", "tcp"), UDP: ("17", "udp")}  # in network ACLs, and in security groups
EVERY_PROTOCOL = "-1"
# What each host must hear of the others, with the names that groups have for it, and its port.
BETWEEN_HOSTS = (
    ("Corosync (UDP 5405)", (EVERY_PROTOCOL, "17", "udp"), 5405),
    ("echo requests (ICMP)", (EVERY_PROTOCOL, "1", "icmp"), 0),
)
EXCLUDED = ("create-complete", "create-in-progress", "update-complete", "update-in-progress")
DENIED_ON_PURPOSE = 1 / 4  # of the internet: an ACL may keep some countries away


def ports(first: int, last: int) -> int:
    return (1 << last + 1) - (1 << first)


EVERY_PORT = ports(0, 65535)
OF_PAIR = ports(1024, 65535)  # from which it sends for its clients
OF_CLIENTS = ports(49152, 60999)  # from which each system sends, with more of its own


class Gap(NamedTuple):
    """What is kept back. cuts_off: clients lose connections by it."""

    text: str
    cuts_off: bool = True


class Passing(NamedTuple):
    """What passes between a subnet and some addresses: how many these are, and the ports out and in."""

    addresses: int
    out: int
    into: int


class _Entry(NamedTuple):
    """A rule for addresses from `start` to before `end`."""

    start: int
    end: int
    ports: int
    is_allowed: bool


# --- network ACLs ----------------------------------------------------------------------------------------------------


def acl_of(subnet_id: str, acls: Iterable[Raw]) -> Raw:
    """The network ACL of a subnet, or an empty one if it is not among them."""
    for acl in acls:
        if any(field(each, "SubnetId") == subnet_id for each in field(acl, "Associations") or ()):
            return acl
    return {}


def acl_of_pair(subnet_id: str, acls: Iterable[Raw], clients: Sequence[str]) -> list[Gap]:
    """What the network ACL of the pair's subnet keeps back. clients: their CIDRs."""
    acl = acl_of(subnet_id, acls)
    if not acl:
        return []
    name = _named(acl, subnet_id)
    found = [*_beyond(acl, subnet_id, OF_PAIR, "the pair sends from 1024-65535")]
    mute = [cidr for cidr in clients if not _lets_clients(acl, cidr, egress=False, needed=EVERY_PORT)]
    if mute:
        found.append(Gap(f"{name} lets nothing of the clients {', '.join(mute)} in"))
    deaf = [cidr for cidr in clients if not _lets_clients(acl, cidr, egress=True, needed=OF_CLIENTS)]
    if deaf:
        found.append(Gap(f"{name} lets no answers out to the clients {', '.join(deaf)}"))
    return found


def acl_of_clients(subnet_id: str, acls: Iterable[Raw]) -> list[Gap]:
    """What the network ACL of a subnet with clients keeps back."""
    acl = acl_of(subnet_id, acls)
    return [*_beyond(acl, subnet_id, OF_CLIENTS, "its machines send from such ports")] if acl else []


def _named(acl: Raw, subnet_id: str) -> str:
    return f"the network ACL {field(acl, 'NetworkAclId')} of {subnet_id}"


def _beyond(acl: Raw, subnet_id: str, needed: int, why: str) -> Iterator[Gap]:
    """Towards the internet. What is let out wants an answer; a protocol that is not let out wants none."""
    name = _named(acl, subnet_id)
    missing: dict[int, list[str]] = {}
    for protocol in (TCP, UDP):
        asked = [each for each in passing(acl, protocol) if each.out]
        if not asked and protocol == TCP:
            yield Gap(f"{name} lets no TCP out to the internet")
        elif asked:
            lacking = _lacking(asked, needed)
            if lacking:
                missing.setdefault(lacking, []).append(protocol)
    for lacking, protocols in missing.items():
        kinds = " and ".join(protocols)
        if lacking == needed:
            or_else = ": let them in, or let no UDP out" if protocols == [UDP] else ""
            yield Gap(f"{name} lets no {kinds} answers in from the internet{or_else}")
        else:
            yield Gap(f"{name} lets no {kinds} answers in to the ports {format_ports(lacking)}: {why}")


def _lacking(asked: Sequence[Passing], needed: int) -> int:
    """The ports that no answer reaches, for as many addresses as nobody keeps away on purpose."""
    answers: dict[int, int] = {}
    for each in asked:
        answers[needed & ~each.into] = answers.get(needed & ~each.into, 0) + each.addresses
    cut = sum(addresses for lacking, addresses in answers.items() if lacking)
    if cut <= DENIED_ON_PURPOSE * sum(answers.values()):
        return 0
    return max((addresses, lacking) for lacking, addresses in answers.items() if lacking)[1]


def _lets_clients(acl: Raw, cidr: str, egress: bool, needed: int) -> bool:
    """Whether TCP passes to or from some of these addresses, on one port at least."""
    entries = [*_entries(acl, TCP, egress)]
    return any(_open(entries, start) & needed for start, _unused in _parts([entries], [Cidr(cidr)]))


def passing(acl: Raw, protocol: str) -> list[Passing]:
    """What passes between a subnet and each part of the internet that the rules treat alike."""
    ways = [[*_entries(acl, protocol, egress)] for egress in (True, False)]
    public = Cidr(EVERYONE)
    return [
        Passing(end - start, *(_open(entries, start) for entries in ways))
        for start, end in _parts(ways, [public, *PRIVATE])
        if not any(int(each[0]) <= start <= int(each[-1]) for each in PRIVATE)
    ]


def _entries(acl: Raw, protocol: str, egress: bool) -> Iterator[_Entry]:
    """The rules of one direction that this protocol meets, in their order."""
    for entry in sorted(field(acl, "Entries"), key=lambda entry: int(field(entry, "RuleNumber"))):
        kind, cidr = str(field(entry, "Protocol")), field(entry, "CidrBlock")
        if (field(entry, "Egress") in (True, "true")) != egress or not cidr:  # or of IPv6
            continue
        if kind == EVERY_PROTOCOL or kind in NAMES[protocol]:
            span = field(entry, "PortRange")
            allowed = EVERY_PORT if kind == EVERY_PROTOCOL or not span else _span(span, "From", "To")
            first, last = _ends(Cidr(cidr))
            yield _Entry(first, last, allowed, field(entry, "RuleAction") == "allow")


def _span(raw: Raw, first: str, last: str) -> int:
    """The ports that a rule names: all if none, or -1."""
    start, end = (int(-1 if field(raw, name) in (None, "") else field(raw, name)) for name in (first, last))
    return EVERY_PORT if start < 0 else ports(start, end)


def _ends(cidr: Cidr) -> tuple[int, int]:
    start = int(cidr.network_address)
    return start, start + cidr.num_addresses


def _parts(ways: Sequence[Sequence[_Entry]], cidrs: Sequence[Cidr]) -> Iterator[tuple[int, int]]:
    """The addresses of the first of these networks, cut wherever a rule or another network begins or ends."""
    ends = {end for cidr in cidrs for end in _ends(cidr)}
    ends |= {end for entries in ways for each in entries for end in (each.start, each.end)}
    first, last = _ends(cidrs[0])
    inside = sorted(end for end in ends if first <= end <= last)
    return zip(inside, inside[1:])


def _open(entries: Sequence[_Entry], address: int) -> int:
    """The ports at which packets pass: for each, the first rule that matches decides."""
    undecided, allowed = EVERY_PORT, 0
    for entry in entries:
        if entry.start <= address < entry.end:
            allowed |= entry.ports & undecided if entry.is_allowed else 0
            undecided &= ~entry.ports
    return allowed


def format_ports(mask: int) -> str:
    """Ports as people write them: 22, 1024-32767."""
    found, start = [], 0
    while mask >> start:
        start += ((mask >> start) & -(mask >> start)).bit_length() - 1
        rest = ~(mask >> start)
        end = start + (rest & -rest).bit_length() - 2
        found.append(str(start) if start == end else f"{start}-{end}")
        start = end + 1
    return ", ".join(found)


# --- VPC Block Public Access -----------------------------------------------------------------------------------------


def block_public_access(subnet: Raw, leads_to: str, exclusions: Iterable[Raw]) -> str:
    """Why VPC Block Public Access stops a NAT in this subnet. leads_to: the target of its default route."""
    mode = field(field(subnet, "BlockPublicAccessStates") or {}, "InternetGatewayBlockMode") or "off"
    if mode == "off" or (leads_to and not leads_to.startswith(("igw-", "vpce-"))):
        return ""
    subnet_id = field(subnet, "SubnetId")
    for exclusion in exclusions:
        if (
            field(exclusion, "ResourceArn").rpartition("/")[2] in (subnet_id, field(subnet, "VpcId"))
            and field(exclusion, "InternetGatewayExclusionMode") == "allow-bidirectional"
            and (field(exclusion, "State") or EXCLUDED[0]) in EXCLUDED
        ):
            return ""
    return (
        f"VPC Block Public Access ({mode}) keeps {subnet_id} off the internet gateway: it lets NAT gateways through,"
        " and no instance. Have an exclusion made for the subnet, with the mode allow-bidirectional"
    )


# --- security groups -------------------------------------------------------------------------------------------------


class Rule(NamedTuple):
    """What one rule of a security group lets pass, and to or from where. cidr: None for a group or a prefix list."""

    protocol: str
    ports: int
    cidr: Optional[Cidr]

    def lets(self, protocol: str) -> bool:
        return self.protocol == EVERY_PROTOCOL or self.protocol in NAMES[protocol]


def rules(groups: Iterable[Raw], egress: bool = False) -> list[Rule]:
    """Of all these groups together, as an interface that has them all."""
    found = []
    for permission in (each for group in groups for each in field(group, _PERMISSIONS[egress]) or ()):
        kind = str(field(permission, "IpProtocol"))
        has_ports = kind in (*NAMES[TCP], *NAMES[UDP])  # ICMP has its type and code there
        span = _span(permission, "FromPort", "ToPort") if has_ports else EVERY_PORT
        found += [Rule(kind, span, Cidr(field(each, "CidrIp"))) for each in field(permission, "IpRanges") or ()]
        found += [Rule(kind, span, None) for each in field(permission, "UserIdGroupPairs") or ()]
        found += [Rule(kind, span, None) for each in field(permission, "PrefixListIds") or ()]
    return found


_PERMISSIONS = {False: "IpPermissions", True: "IpPermissionsEgress"}


def groups_of_interface(groups: Sequence[Raw], clients: Sequence[str], is_of_site: bool = False) -> list[Gap]:
    """What the security groups of the pair's interface keep back of these clients.

    Groups keep state, so answers pass. Who named other groups or prefix lists as clients is not judged. is_of_site:
    `site` has made the groups, so they let in all that the clients send; else they are asked. Others may let in a part.
    """
    into, out, name = rules(groups), rules(groups, egress=True), _group_names(groups)
    found = []
    if not out and any(field(group, "IpPermissionsEgress") is not None for group in groups):
        found.append(Gap(f"{name} nothing out"))
    if any(rule.cidr is None and rule.lets(TCP) for rule in into):
        return found
    letting = [rule.cidr for rule in into if rule.lets(TCP) and rule.cidr is not None]
    cut = [cidr for cidr in clients if not any(Cidr(cidr).overlaps(each) for each in letting)]
    if cut:
        found.append(Gap(f"{name} nothing of the clients {', '.join(cut)} in"))
    elif is_of_site or all(_is_of_site(group) for group in groups):
        part = _outside(clients, [rule for rule in into if rule.protocol == EVERY_PROTOCOL])
        if part:
            found.append(Gap(f"{name} only a part of what the clients {', '.join(part)} send in", cuts_off=False))
    return found


def groups_of_hosts(groups: Sequence[Raw], others: Sequence[str]) -> list[Gap]:
    """What the security groups of a host's own interface keep back of the other hosts, by their addresses.

    A rule that names a group counts, because the hosts share one.
    """
    into, name = rules(groups), _group_names(groups)
    closed = [
        what
        for what, kinds, port in BETWEEN_HOSTS
        if _outside(others, [rule for rule in into if rule.protocol in kinds and rule.ports >> port & 1])
        and not any(rule.cidr is None and rule.protocol in kinds and rule.ports >> port & 1 for rule in into)
    ]
    return [Gap(f"{name} no {' and no '.join(closed)} in from the other host", cuts_off=False)] if closed else []


def non_client_networks(groups: Sequence[Raw], clients: Sequence[str]) -> list[str]:
    """Networks that may send anything, and are no clients."""
    letting = [rule for rule in rules(groups) if rule.protocol == EVERY_PROTOCOL and rule.cidr is not None]
    own = [Rule(EVERY_PROTOCOL, EVERY_PORT, Cidr(cidr)) for cidr in clients]
    return _outside([str(rule.cidr) for rule in letting], own)


def tracking_problem(groups: Sequence[Raw], wanted: Optional[bool] = None) -> str:
    """What is wrong with the rules by which AWS keeps no state of the clients' flows. Empty if nothing is.

    wanted: whether they are to be there. None: as `site` makes all of them or none, the one for path MTU discovery
    tells it. Groups that others made are not judged by that.
    """
    if wanted is None and not all(_is_of_site(group) for group in groups):
        return ""
    to_all = [rule for rule in rules(groups) if rule.cidr == Cidr(EVERYONE)]
    untracked = [name for name in (TCP, UDP) if any(rule.lets(name) and rule.ports == EVERY_PORT for rule in to_all)]
    if wanted is None:
        wanted = bool(untracked) or any(rule.protocol == "icmp" for rule in to_all)
    should_be = [TCP, UDP] if wanted else []
    if untracked == should_be:
        return ""
    return (
        f"AWS leaves {' and '.join(untracked) or 'nothing'} untracked, and should leave"
        f" {' and '.join(should_be) or 'nothing'}: tracked connections may be lost in a move"
    )


def _is_of_site(group: Raw) -> bool:
    return any(field(each, "Key") == PAIR_TAG for each in field(group, "Tags") or ())


def _group_names(groups: Sequence[Raw]) -> str:
    names = sorted(str(field(group, "GroupId")) for group in groups)
    return f"the security group {names[0]} lets" if len(names) == 1 else f"the security groups {', '.join(names)} let"


def _outside(cidrs: Sequence[str], letting: Sequence[Rule]) -> list[str]:
    """Those of these networks that the rules do not cover as a whole."""
    covered = [*ipaddress.collapse_addresses(rule.cidr for rule in letting if rule.cidr is not None)]
    return [cidr for cidr in cidrs if not any(Cidr(cidr).subnet_of(each) for each in covered)]
