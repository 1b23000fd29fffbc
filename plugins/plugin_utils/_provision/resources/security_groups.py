# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Define the rules of a cluster's two security groups, and plan their creation, update and deletion.

The group <cluster>-hosts admits SSH, monitoring and cluster traffic to the instances. The group <cluster>-nat admits
client traffic to the ENIs that forward it. They are separate so that neither admits the other's traffic.

Provisioning, the preflight checks and teardown call this module. No I/O. PRIVATE to the collection.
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
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import group_tags
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import (
    TeardownScope,
    describe_interface,
    ec2,
)

# Role variables, or an AWS resource in boto3's format.
JsonObject = Mapping[str, Any]
# The response key and API call with which teardown finds these resources by tag.
TAGGED = {"SecurityGroups": "describe_security_groups"}
ANY_IPV4 = ("0.0.0.0/0",)
ANY_IPV6 = ("::/0",)
OWN_GROUP = ("",)  # as a rule's source: the group that contains the rule
RuleKey = tuple[str, "int | None", "int | None", str]  # protocol, ports and source of a rule
# The source lists of a rule in the EC2 API, and the key that identifies an entry of each.
SOURCE_KEYS = {
    "IpRanges": "CidrIp",
    "Ipv6Ranges": "CidrIpv6",
    "UserIdGroupPairs": "GroupId",
    "PrefixListIds": "PrefixListId",
}
QUOTA_ERROR = "RulesPerSecurityGroupLimitExceeded"


class Rule(NamedTuple):
    description: str
    protocol: str  # -1 for all
    first: int | None  # first port of the range, or the ICMP type
    last: int | None  # last port of the range, or the ICMP code
    sources: Sequence[str]  # CIDRs, or OWN_GROUP, or the id of another group


class Group(NamedTuple):
    name: str
    description: str
    vpc_id: str
    rules: Sequence[Rule]  # the complete inbound rules
    out: Sequence[Rule] = ()  # the outbound rules; left unchanged if empty


# AWS stores the state of a tracked flow with the ENI attachment, where it cannot be replicated, so it may drop existing
# flows after a failover. Rules open to 0.0.0.0/0 make TCP and UDP untracked. ICMP is always tracked, and ICMP errors
# about untracked flows need their own rules, without which path MTU discovery fails. The instances' firewall (router
# role) drops unsolicited traffic: the ENI's address accepts only echo requests and replies, and only client connections
# are forwarded.
UNTRACKED_RULES = (
    Rule("untracked flows", "tcp", 0, 65535, ANY_IPV4),
    Rule("untracked flows", "udp", 0, 65535, ANY_IPV4),
    Rule("unreachable, and path MTU discovery", "icmp", 3, -1, ANY_IPV4),
    Rule("time exceeded", "icmp", 11, -1, ANY_IPV4),
)
SYNC_PORT = 3780  # conntrackd port of the first two hosts; each further link in the ring uses the next port
TUNNEL_RULE = Rule("packets of clients that the other host serves", "udp", 4789, 4789, OWN_GROUP)
EXPORTER_PORTS = (9100, 9664)
# Descriptions of rules.
SSH = "ssh"
OPEN_PORTS = "provision_open_ports"
EGRESS_RULES = [Rule("", "-1", None, None, ANY_IPV4)]
# ICMPv6 errors come only from clients, so they need no rule of their own.
NAT64_UNTRACKED_RULES = tuple(Rule("untracked NAT64 flows", each, 0, 65535, ANY_IPV6) for each in ("tcp", "udp"))
NAT64_EGRESS_RULE = Rule("NAT64", "-1", None, None, ANY_IPV6)


def _cluster_rules(wanted: Settings) -> tuple[Rule, ...]:
    hosts = len(wanted["hosts"])
    last = SYNC_PORT + (hosts - 1 if hosts > 2 else 0)
    return (
        Rule("corosync", "udp", 5405, 5405, OWN_GROUP),
        Rule("connection tracking sync", "udp", SYNC_PORT, last, OWN_GROUP),
        Rule("echo between the hosts", "icmp", 8, -1, OWN_GROUP),
    )


def host_rules(wanted: Settings, admin_cidrs: Sequence[str]) -> list[Rule]:
    monitors, ssh = wanted["monitoring_cidrs"], wanted["ssh_port"]
    return [
        Rule(SSH, "tcp", ssh, ssh, merged_cidrs(admin_cidrs, _max_admin_rules(wanted))),
        *_cluster_rules(wanted),
        *(Rule("Prometheus", "tcp", port, port, monitors) for port in EXPORTER_PORTS if monitors),
        *_open_port_rules(wanted),
    ]


def _open_port_rules(wanted: Settings) -> list[Rule]:
    """Return the rules for provision_open_ports. A rule's source is either a list of CIDRs or one group."""
    rules = []
    for opened in wanted["open_ports"]:
        port, sources = opened["port"], opened["sources"]
        named = [source for source in sources if source.startswith("sg-")]
        cidrs = [source for source in sources if source not in named]
        kinds = [*([source] for source in named), *([cidrs] if cidrs else [])]
        rules += [Rule(OPEN_PORTS, opened.get("protocol") or "tcp", port, port, kind) for kind in kinds]
    return rules


def admin_cidrs(group: JsonObject) -> list[str]:
    """Return the CIDRs from which the hosts' group allows SSH, on any port."""
    return [
        each["CidrIp"]
        for permission in group.get("IpPermissions", [])
        for each in permission.get("IpRanges", [])
        if each.get("Description") == SSH
    ]


def interface_rules(
    wanted: Settings, hosts_group: str, client_cidrs: Sequence[str], served: Sequence[str]
) -> list[Rule]:
    """Return the inbound rules of the forwarding ENIs. `served` lists the client CIDRs that are already allowed."""
    description = "echo from the hosts, by which the other one knows that the interface is served"
    return [
        Rule("clients", "-1", None, None, merged_cidrs(client_cidrs, _max_client_rules(wanted, served))),
        Rule(description, "icmp", 8, -1, [hosts_group]),
        *(UNTRACKED_RULES if wanted["untracked_flows"] else ()),
    ]


def nat64_rules(wanted: Settings, client_cidrs: Sequence[str]) -> list[Rule]:
    """Return the additional inbound rules of the forwarding ENIs for these IPv6 clients."""
    return [
        Rule("NAT64 clients", "-1", None, None, merged_cidrs(client_cidrs, _max_nat64_rules(wanted))),
        *(NAT64_UNTRACKED_RULES if wanted["untracked_flows"] else ()),
    ]


def nat64_problems(wanted: Settings, client_cidrs: Sequence[str]) -> Iterator[str]:
    """Yield an error if the IPv6 clients need more rules than a security group can hold."""
    limit = _max_nat64_rules(wanted)
    count = len(merged_cidrs(client_cidrs, limit))
    if count > limit:
        yield (
            f"There are {count} IPv6 client networks after merging adjacent ones, and the security group of the ENI has"
            f' room for {limit}. Have AWS raise the quota "Inbound or outbound rules per security group", and set'
            " provision_rules_per_group to it."
        )


def _max_nat64_rules(wanted: Settings) -> int:
    """Return the number of rules available for IPv6 clients. The quota is per family, and a group counts in both."""
    return int(wanted["rules_per_group"]) - 1 - (len(NAT64_UNTRACKED_RULES) if wanted["untracked_flows"] else 0)


def served_cidrs(group: JsonObject) -> list[str]:
    """Return the client CIDRs that the forwarding ENIs' group allows."""
    return [
        each["CidrIp"]
        for permission in group.get("IpPermissions", [])
        if permission["IpProtocol"] == "-1"
        for each in permission["IpRanges"]
    ]


def problems(
    wanted: Settings, admin_cidrs: Sequence[str], client_cidrs: Sequence[str], served: Sequence[str]
) -> list[str]:
    """Return an error if the networks need more rules than a security group can hold."""
    max_clients, max_admins = _max_client_rules(wanted, served), _max_admin_rules(wanted)
    clients, admins = len(merged_cidrs(client_cidrs, max_clients)), len(merged_cidrs(admin_cidrs, max_admins))
    found = []
    if clients > max_clients:
        is_multi_az = any(host.get("route_table_ids") for host in wanted["hosts"])
        setting = "client_cidrs in provision_hosts" if is_multi_az else "provision_client_cidrs"
        found.append(
            f"There are {clients} client networks after merging adjacent ones ({setting}), and the"
            f" security group of the ENI has room for {max_clients} besides its own rules."
        )
    if admins > max_admins:
        found.append(
            f"The hosts accept ssh from {admins} networks (provision_admin_cidrs), and their security group has room"
            f" for {max(0, max_admins)} besides its own rules and those for provision_monitoring_cidrs and"
            " provision_open_ports."
        )
    quota = (
        f"A group holds {wanted['rules_per_group']} rules, by AWS's quota"
        ' "Inbound or outbound rules per security group". Name larger networks, or have AWS raise the quota and set'
        " provision_rules_per_group to it."
    )
    return [" ".join([*found, quota])] if found else []


def _max_admin_rules(wanted: Settings) -> int:
    open_ports = sum(len(rule.sources) for rule in _open_port_rules(wanted))
    others = len(_cluster_rules(wanted)) + 1 + len(EXPORTER_PORTS) * len(wanted["monitoring_cidrs"]) + open_ports
    return int(wanted["rules_per_group"]) - others


def _max_client_rules(wanted: Settings, served: Sequence[str]) -> int:
    """Return the number of rules available for clients. The existing rules prove that at least that many fit."""
    others = 1 + (len(UNTRACKED_RULES) if wanted["untracked_flows"] else 0)
    return max(int(wanted["rules_per_group"]) - others, len(served))


def merged_cidrs(cidrs: Sequence[str], limit: int) -> list[str]:
    """Return the CIDRs, merging adjacent ones if there are more than `limit`."""
    if len(set(cidrs)) <= int(limit):
        return list(cidrs)
    networks: list[Any] = [ipaddress.ip_network(cidr) for cidr in cidrs]  # all of one IP version
    return [str(cidr) for cidr in ipaddress.collapse_addresses(networks)]


# --- creating and updating


def plan(found: JsonObject, wanted: Group, tags: Mapping[str, str]) -> Plan:
    """Create or update a security group and return its ID.

    Desired rules stay in place, and new rules are added before old ones are revoked, so no client loses access.
    """
    surplus = _surplus(found.get("IpPermissions", []), wanted.rules, found.get("GroupId", ""))
    closed = f", which no longer allows {' and '.join(map(_format_rule, surplus))}" if surplus else ""
    text = f"{'change' if found else 'create'} the security group {wanted.name}{closed}"
    tags = {**group_tags.for_security_group(tags), "Name": wanted.name}
    if found:
        missing = {"Resources": [found["GroupId"]], "Tags": tag_list(missing_tags(found, tags))}
        yield [Step(text, "ec2", "create_tags", missing)] if missing["Tags"] else []
    else:
        group = {"GroupName": wanted.name, "Description": wanted.description, "VpcId": wanted.vpc_id}
        more = {"TagSpecifications": tag_specifications(tags, "security-group")}
        # A retry finds the group already there if the first response was lost.
        yield Step(text, "ec2", "create_security_group", {**group, **more}, tolerates=["InvalidGroup.Duplicate"])
        named = {"group-name": wanted.name, "vpc-id": wanted.vpc_id}
        answer = yield query("describe_security_groups", named, until=lambda answer: bool(answer["SecurityGroups"]))
        found = next(iter(answer.get("SecurityGroups", [])), {})
    group_id = found.get("GroupId", "")
    yield from _sync_rules(text, group_id, "ingress", found.get("IpPermissions", []), wanted.rules)
    if wanted.out:
        yield from _sync_rules(text, group_id, "egress", found.get("IpPermissionsEgress", []), wanted.out)
    return group_id


def _sync_rules(
    text: str, group_id: str, direction: str, permissions: Sequence[JsonObject], rules: Sequence[Rule]
) -> Plan:
    """Make `rules` the group's only rules in one direction, "ingress" or "egress"."""
    found, wanted = _by_source(permissions), _by_source(_permissions(rules, group_id))
    missing = [wanted[key] for key in wanted if key not in found]
    surplus = [found[key] for key in found if key not in wanted]
    renamed = [wanted[key] for key in wanted if key in found and _description(found[key]) != _description(wanted[key])]

    def call(operation: str, permissions: Sequence[JsonObject], *tolerated: str) -> Step:
        return Step(
            text,
            "ec2",
            f"{operation}_{direction}",
            {"GroupId": group_id, "IpPermissions": permissions},
            tolerates=tolerated,
        )

    answer: JsonObject = {}
    if missing:
        answer = yield call("authorize_security_group", missing, "InvalidPermission.Duplicate", QUOTA_ERROR)
    if surplus:
        yield call("revoke_security_group", surplus, "InvalidPermission.NotFound")
    if answer.get("code") == QUOTA_ERROR:
        yield call("authorize_security_group", missing)
    if renamed:
        yield call("update_security_group_rule_descriptions", renamed)


def _permissions(rules: Sequence[Rule], own_id: str) -> Iterator[JsonObject]:
    """Yield the rules in EC2's format, one per source."""
    for rule in rules:
        ports = {} if rule.first is None else {"FromPort": rule.first, "ToPort": rule.last}
        about = {"Description": rule.description} if rule.description else {}
        for source in rule.sources:
            ranges = "Ipv6Ranges" if ":" in source else "IpRanges"
            kind = ranges if source and not source.startswith("sg-") else "UserIdGroupPairs"
            yield {"IpProtocol": rule.protocol, **ports, kind: [{SOURCE_KEYS[kind]: source or own_id, **about}]}


def _by_source(permissions: Iterable[JsonObject]) -> dict[RuleKey, JsonObject]:
    """Split the permissions into one per source. EC2 groups the sources that have the same ports."""
    found: dict[RuleKey, JsonObject] = {}
    for permission in permissions:
        ports = {key: permission[key] for key in ("IpProtocol", "FromPort", "ToPort") if key in permission}
        for kind, name in SOURCE_KEYS.items():
            for source in permission.get(kind) or ():
                key = (ports["IpProtocol"], ports.get("FromPort"), ports.get("ToPort"), source[name])
                found[key] = {**ports, kind: [source]}
    return found


def _description(permission: JsonObject) -> str:
    ((source,),) = (permission[kind] for kind in SOURCE_KEYS if kind in permission)
    return str(source.get("Description", ""))


def _surplus(permissions: Sequence[JsonObject], rules: Sequence[Rule], own_id: str) -> list[RuleKey]:
    return sorted(_by_source(permissions).keys() - _by_source(_permissions(rules, own_id)).keys(), key=str)


def _format_rule(key: RuleKey) -> str:
    """Format a rule, for example as "tcp 10050 from 10.0.9.0/24"."""
    protocol, first, last, source = key
    ports = "" if first is None or first < 0 else f" {first}" if last in (first, -1) else f" {first}-{last}"
    return f"{'all' if protocol == '-1' else protocol}{ports} from {source}"


# --- teardown


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    """Delete the groups, NAME-nat first, because one of its rules references NAME-hosts."""
    groups = sorted(found.of("SecurityGroups"), key=lambda each: str(each["GroupName"]), reverse=True)
    yield from (ec2("delete_security_group", GroupId=each["GroupId"]) for each in groups)


def blockers(found: TeardownScope) -> Iterator[str]:
    """Yield an error for each ENI or security group outside the cluster that uses one of its groups."""
    own = {each["GroupId"]: each["GroupName"] for each in found.of("SecurityGroups")}
    for interface in found.foreign_interfaces():
        used = [f"{each['GroupId']} ({own[each['GroupId']]})" for each in interface["Groups"] if each["GroupId"] in own]
        if used:
            yield f"{describe_interface(interface)} has the cluster's security group {' and '.join(used)}"
    for group in found.referring_groups:
        if group["GroupId"] not in own:
            yield f"a rule of {group['GroupId']} ({group['GroupName']}) references one of the cluster's security groups"


def removal_summary(found: TeardownScope) -> Iterator[str]:
    yield from (f"security group {each['GroupName']}" for each in found.of("SecurityGroups"))
