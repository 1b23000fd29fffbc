# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The security groups of a pair: the rules that they need, and how they get them. No I/O. PRIVATE to the collection.

There are two: what clients may send to the interface is none of the hosts' own business, and the cluster's traffic none
of the interface's.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step, query
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    missing_tags,
    tag_list,
    tag_specifications,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import (
    TeardownScope,
    describe_interface,
    ec2,
)

Raw = Mapping[str, Any]
TAGGED = {"SecurityGroups": "describe_security_groups"}
EVERYWHERE = ("0.0.0.0/0",)
OWN_GROUP = ("",)
Key = tuple[str, "int | None", "int | None", str]  # protocol, ports and source of a rule
# What EC2 calls the sources of a rule, and the name of each.
SOURCES = {
    "IpRanges": "CidrIp",
    "Ipv6Ranges": "CidrIpv6",
    "UserIdGroupPairs": "GroupId",
    "PrefixListIds": "PrefixListId",
}
FULL = "RulesPerSecurityGroupLimitExceeded"


class Rule(NamedTuple):
    description: str
    protocol: str  # -1 for all
    first: int | None  # port, or type of ICMP
    last: int | None  # port, or code of ICMP
    sources: Sequence[str]  # CIDRs, or OWN_GROUP, or the id of another group


class Group(NamedTuple):
    name: str
    about: str
    vpc_id: str
    rules: Sequence[Rule]  # what it lets in, and nothing else
    out: Sequence[Rule] = ()  # what it lets out. Without it, that is left as it is


# AWS keeps the state of a tracked flow with the attachment, where nobody can replicate it: after a move it may drop
# what belongs to a flow that it does not know. So nothing but ICMP is tracked (AWS always tracks that, and ICMP errors
# about flows that it does not track need rules of their own: without them there is no path MTU discovery). What comes
# in unasked is dropped by the hosts' own rules (role router): to the interface's address only echo requests and answers
# get in, and only clients' connections are forwarded.
UNTRACKED = (
    Rule("untracked flows", "tcp", 0, 65535, EVERYWHERE),
    Rule("untracked flows", "udp", 0, 65535, EVERYWHERE),
    Rule("unreachable, and path MTU discovery", "icmp", 3, -1, EVERYWHERE),
    Rule("time exceeded", "icmp", 11, -1, EVERYWHERE),
)
SYNC_PORT = 3780  # of the first two hosts. Each further two neighbours have the next one
TUNNEL = Rule("packets of clients that the other host serves", "udp", 4789, 4789, OWN_GROUP)
MONITORED_PORTS = (9100, 9664)
SSH, USERS = "ssh", "provision_open_ports"  # descriptions of rules
EGRESS_RULES = [Rule("", "-1", None, None, EVERYWHERE)]


def _between_hosts(wanted: Raw) -> tuple[Rule, ...]:
    hosts = len(wanted["hosts"])
    last = SYNC_PORT + (hosts - 1 if hosts > 2 else 0)
    return (
        Rule("corosync", "udp", 5405, 5405, OWN_GROUP),
        Rule("connection tracking sync", "udp", SYNC_PORT, last, OWN_GROUP),
        Rule("echo between the hosts", "icmp", 8, -1, OWN_GROUP),
    )


def host_rules(wanted: Raw, admin_cidrs: Sequence[str]) -> list[Rule]:
    monitors, ssh = wanted["monitoring_cidrs"], wanted["ssh_port"]
    return [
        Rule(SSH, "tcp", ssh, ssh, merged_cidrs(admin_cidrs, _room_for_admins(wanted))),
        *_between_hosts(wanted),
        *(Rule("Prometheus", "tcp", port, port, monitors) for port in MONITORED_PORTS if monitors),
        *_of_user(wanted),
    ]


def _of_user(wanted: Raw) -> list[Rule]:
    """Ports that the user has opened. A rule has either networks or one group as its source."""
    rules = []
    for opened in wanted["open_ports"]:
        port, sources = opened["port"], opened["sources"]
        named = [source for source in sources if source.startswith("sg-")]
        cidrs = [source for source in sources if source not in named]
        kinds = [*([source] for source in named), *([cidrs] if cidrs else [])]
        rules += [Rule(USERS, opened.get("protocol") or "tcp", port, port, kind) for kind in kinds]
    return rules


def admin_cidrs(group: Raw) -> list[str]:
    """The networks from which the hosts' group lets ssh in, whatever its port."""
    return [
        each["CidrIp"]
        for permission in group.get("IpPermissions", [])
        for each in permission.get("IpRanges", [])
        if each.get("Description") == SSH
    ]


def interface_rules(wanted: Raw, hosts_group: str, client_cidrs: Sequence[str], served: Sequence[str]) -> list[Rule]:
    """served: the clients that the group lets in already."""
    about_echo = "echo from the hosts, by which the other one knows that the interface is served"
    return [
        Rule("clients", "-1", None, None, merged_cidrs(client_cidrs, _room_for_clients(wanted, served))),
        Rule(about_echo, "icmp", 8, -1, [hosts_group]),
        *(UNTRACKED if wanted["untracked_flows"] else ()),
    ]


def served_cidrs(group: Raw) -> list[str]:
    """The clients that the interface's group lets in."""
    return [
        each["CidrIp"]
        for permission in group.get("IpPermissions", [])
        if permission["IpProtocol"] == "-1"
        for each in permission["IpRanges"]
    ]


def problems(wanted: Raw, admin_cidrs: Sequence[str], client_cidrs: Sequence[str], served: Sequence[str]) -> list[str]:
    """One sentence if there are more networks than a group takes rules."""
    for_clients, for_admins = _room_for_clients(wanted, served), _room_for_admins(wanted)
    clients, admins = len(merged_cidrs(client_cidrs, for_clients)), len(merged_cidrs(admin_cidrs, for_admins))
    found = []
    if clients > for_clients:
        found.append(
            f"The clients are {clients} networks, after neighbours were merged (provision_client_cidrs), and the"
            f" security group of the interface takes {for_clients} beside its own rules."
        )
    if admins > for_admins:
        found.append(
            f"The hosts accept ssh from {admins} networks (provision_admin_cidrs), and their security group takes"
            f" {max(0, for_admins)} beside its own rules and those for provision_monitoring_cidrs and"
            " provision_open_ports."
        )
    quota = (
        f"A group takes {wanted['rules_per_group']} rules, by AWS's quota \"Inbound or outbound rules per security"
        ' group". Name larger networks, or have AWS raise the quota and set provision_rules_per_group to it.'
    )
    return [" ".join([*found, quota])] if found else []


def _room_for_admins(wanted: Raw) -> int:
    of_user = sum(len(rule.sources) for rule in _of_user(wanted))
    others = len(_between_hosts(wanted)) + 1 + len(MONITORED_PORTS) * len(wanted["monitoring_cidrs"]) + of_user
    return int(wanted["rules_per_group"]) - others


def _room_for_clients(wanted: Raw, served: Sequence[str]) -> int:
    """What the group has shows that it takes so many."""
    others = 1 + (len(UNTRACKED) if wanted["untracked_flows"] else 0)
    return max(int(wanted["rules_per_group"]) - others, len(served))


def merged_cidrs(cidrs: Sequence[str], most: int) -> list[str]:
    """The CIDRs, with neighbours as one if there are more than `most`."""
    if len(set(cidrs)) <= int(most):
        return list(cidrs)
    return [str(cidr) for cidr in ipaddress.collapse_addresses(map(ipaddress.IPv4Network, cidrs))]


# --- to make and change them


def plan(found: Raw, wanted: Group, tags: Mapping[str, str]) -> Plan:
    """Make a group, or change what differs. Returns its id.

    Rules that are wanted stay all the time, and new ones come before others go. So no client is cut off.
    """
    surplus = _surplus(found.get("IpPermissions", []), wanted.rules, found.get("GroupId", ""))
    closed = f", which no longer lets in {' and '.join(map(_written, surplus))}" if surplus else ""
    text = f"{'change' if found else 'make'} the security group {wanted.name}{closed}"
    tags = {**tags, "Name": wanted.name}
    if found:
        missing = {"Resources": [found["GroupId"]], "Tags": tag_list(missing_tags(found, tags))}
        yield [Step(text, "ec2", "create_tags", missing)] if missing["Tags"] else []
    else:
        made = {"GroupName": wanted.name, "Description": wanted.about, "VpcId": wanted.vpc_id}
        more = {"TagSpecifications": tag_specifications(tags, "security-group")}
        # It is there already if the answer to a first call was lost.
        yield Step(text, "ec2", "create_security_group", {**made, **more}, tolerates=["InvalidGroup.Duplicate"])
        named = {"group-name": wanted.name, "vpc-id": wanted.vpc_id}
        answer = yield query("describe_security_groups", named, until=lambda answer: bool(answer["SecurityGroups"]))
        found = next(iter(answer.get("SecurityGroups", [])), {})
    group_id = found.get("GroupId", "")
    yield from _let(text, group_id, "ingress", found.get("IpPermissions", []), wanted.rules)
    if wanted.out:
        yield from _let(text, group_id, "egress", found.get("IpPermissionsEgress", []), wanted.out)
    return group_id


def _let(text: str, group_id: str, direction: str, permissions: Sequence[Raw], rules: Sequence[Rule]) -> Plan:
    """Have these rules, and no others. direction: ingress or egress."""
    found, wanted = _by_source(permissions), _by_source(_permissions(rules, group_id))
    missing = [wanted[key] for key in wanted if key not in found]
    surplus = [found[key] for key in found if key not in wanted]
    renamed = [wanted[key] for key in wanted if key in found and _about(found[key]) != _about(wanted[key])]

    def call(operation: str, permissions: Sequence[Raw], *tolerated: str) -> Step:
        return Step(
            text,
            "ec2",
            f"{operation}_{direction}",
            {"GroupId": group_id, "IpPermissions": permissions},
            tolerates=tolerated,
        )

    answer: Raw = {}
    if missing:
        answer = yield call("authorize_security_group", missing, "InvalidPermission.Duplicate", FULL)
    if surplus:
        yield call("revoke_security_group", surplus, "InvalidPermission.NotFound")
    if answer.get("code") == FULL:
        yield call("authorize_security_group", missing)
    if renamed:
        yield call("update_security_group_rule_descriptions", renamed)


def _permissions(rules: Sequence[Rule], own_id: str) -> Iterator[Raw]:
    """Rules in EC2's form, one for each source."""
    for rule in rules:
        ports = {} if rule.first is None else {"FromPort": rule.first, "ToPort": rule.last}
        about = {"Description": rule.description} if rule.description else {}
        for source in rule.sources:
            kind = "IpRanges" if source and not source.startswith("sg-") else "UserIdGroupPairs"
            yield {"IpProtocol": rule.protocol, **ports, kind: [{SOURCES[kind]: source or own_id, **about}]}


def _by_source(permissions: Iterable[Raw]) -> dict[Key, Raw]:
    """Each source by itself: EC2 puts those with the same ports together."""
    found: dict[Key, Raw] = {}
    for permission in permissions:
        ports = {key: permission[key] for key in ("IpProtocol", "FromPort", "ToPort") if key in permission}
        for kind, name in SOURCES.items():
            for source in permission.get(kind) or ():
                key = (ports["IpProtocol"], ports.get("FromPort"), ports.get("ToPort"), source[name])
                found[key] = {**ports, kind: [source]}
    return found


def _about(permission: Raw) -> str:
    ((source,),) = (permission[kind] for kind in SOURCES if kind in permission)
    return str(source.get("Description", ""))


def _surplus(permissions: Sequence[Raw], rules: Sequence[Rule], own_id: str) -> list[Key]:
    return sorted(_by_source(permissions).keys() - _by_source(_permissions(rules, own_id)).keys(), key=str)


def _written(key: Key) -> str:
    """As in "tcp 10050 from 10.0.9.0/24"."""
    protocol, first, last, source = key
    ports = "" if first is None or first < 0 else f" {first}" if last in (first, -1) else f" {first}-{last}"
    return f"{'all' if protocol == '-1' else protocol}{ports} from {source}"


# --- to remove them


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    """The interface's first: a rule of it names the other."""
    groups = sorted(found.of("SecurityGroups"), key=lambda each: str(each["GroupName"]), reverse=True)
    yield from (ec2("delete_security_group", GroupId=each["GroupId"]) for each in groups)


def blockers(found: TeardownScope) -> Iterator[str]:
    """What others use of them."""
    own = {each["GroupId"]: each["GroupName"] for each in found.of("SecurityGroups")}
    for interface in found.foreign_interfaces():
        used = [f"{each['GroupId']} ({own[each['GroupId']]})" for each in interface["Groups"] if each["GroupId"] in own]
        if used:
            yield f"{describe_interface(interface)} has the pair's security group {' and '.join(used)}"
    for group in found.referring_groups:
        if group["GroupId"] not in own:
            yield f"a rule of {group['GroupId']} ({group['GroupName']}) names one of the pair's security groups"


def removal_summary(found: TeardownScope) -> Iterator[str]:
    yield from (f"security group {each['GroupName']}" for each in found.of("SecurityGroups"))
