# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Detect drift: differences between a cluster's expected AWS settings and those that EC2 reports.

`compare()` returns findings, each with the API call that would repair it, and `calls()` selects the allowed repairs.
Used by the drift check on the nodes and by the nat_pair_info module. No I/O.

Nodes store a finding as "[KIND] message", with the prefix "cut-off: " if it blocks client traffic. Readers decide on
the prefix and the kind, never on the message.

PRIVATE to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

from . import bypass as _bypass
from . import routes as _routes
from .routes import AwsObject, DeletedTarget, leads_nowhere

# Kinds of findings. Other releases read them, so they must not change.
SOURCE_DEST_CHECK = "source_dest_check"
DELETE_ON_TERMINATION = "delete_on_termination"
ELASTIC_IP = "elastic_ip"
ROUTE = "route"
REPAIRABLE_KINDS = (SOURCE_DEST_CHECK, DELETE_ON_TERMINATION, ELASTIC_IP, ROUTE)
ATTACHMENT = "attachment"
SECURITY_GROUPS = "security_groups"
NETWORK_ACL = "network_acl"
EGRESS_ROUTE = "vpc_path"  # the NAT subnet's routes to the internet and the clients, and VPC Block Public Access
CLIENT_SETUP = "clients"  # the clients' own security groups and route table associations
PRIVATE_IP = "private_ip"
EXTRA_ROUTE = "extra_route"  # a client route to the cluster other than the default route
DELETED_TABLE = "deleted_table"
BYPASS = "bypass"  # see bypass.py
# A deployment does not fix these, because the resource does not belong to the cluster.
UNMANAGED_KINDS = (NETWORK_ACL, EGRESS_ROUTE, CLIENT_SETUP)
DEFAULT_ROUTE = _routes.DEFAULT_ROUTE_CIDR
SOURCE_DEST_CHECK_MESSAGE = "the source/dest check is on: EC2 drops forwarded packets"
NO_ELASTIC_IP_MESSAGE = "the interface has no Elastic IP"
CUT_OFF = "cut-off"  # a finding that blocks client traffic is stored with this prefix and reported under this name
STORED_KIND_PATTERN = re.compile(r"(?<!\S)\[([a-z0-9_]+)\] ")


class Expected:
    """The expected settings of the ENI. If groups, tables or elastic_ip is empty, it is not checked."""

    def __init__(
        self,
        interface_id: str,
        private_ip: str,
        elastic_ip: str = "",
        groups: Iterable[str] = (),
        tables: Iterable[str] = (),
        may_create_routes: bool = True,
    ) -> None:
        self.interface_id = interface_id
        self.private_ip = private_ip
        self.elastic_ip = elastic_ip  # allocation ID
        self.groups = frozenset(groups)  # security group IDs
        self.tables = tuple(tables)  # client route table IDs
        self.may_create_routes = may_create_routes  # False: a missing route is reported, but not repaired

    def without(self, ids: Sequence[str]) -> Expected:
        """Return a copy that does not check the Elastic IP or route tables with these IDs."""
        elastic_ip = "" if self.elastic_ip in ids else self.elastic_ip
        tables = [table for table in self.tables if table not in ids]
        return Expected(self.interface_id, self.private_ip, elastic_ip, self.groups, tables, self.may_create_routes)


class Observed:
    """The ENI's settings as EC2 reports them. instance_id and elastic_ip are empty if it has none.

    routes: the default route's target for each route table that was found.
    bypass_id: the value of the ENI's bypass tag, if it has one.
    """

    def __init__(
        self,
        source_dest_check: bool,
        attachment_id: str,
        instance_id: str,
        delete_on_termination: bool,
        elastic_ip: str,
        groups: Iterable[str],
        routes: Mapping[str, str],
        vpc_id: str = "",
        subnet_id: str = "",
        tables: Sequence[AwsObject] = (),
        bypass_id: str = "",
    ) -> None:
        self.bypass_id = bypass_id
        self.source_dest_check = source_dest_check
        self.attachment_id = attachment_id
        self.instance_id = instance_id
        self.delete_on_termination = delete_on_termination
        self.elastic_ip = elastic_ip
        self.groups = frozenset(groups)
        self.routes = routes
        self.vpc_id = vpc_id
        self.subnet_id = subnet_id
        self.tables = tables  # the route tables of the VPC

    @property
    def bypassed_tables(self) -> list[str]:
        return [table for table, target in self.routes.items() if self.bypass_id and _bypass.is_gateway(target)]


class Finding:
    """One difference from the expected settings.

    repair: the parameters of the API call that fixes it, or None if there is no such call.
    cuts_off: whether it blocks client traffic. If so, the stored `reason` starts with "cut-off".
    """

    def __init__(self, kind: str, text: str, repair: Mapping[str, str] | None = None, cuts_off: bool = False) -> None:
        self.kind = kind
        self.text = text
        self.repair = repair
        self.cuts_off = cuts_off

    @property
    def with_kind(self) -> str:
        return f"[{self.kind}] {self.text}"

    @property
    def reason(self) -> str:
        return f"{CUT_OFF}: {self.with_kind}" if self.cuts_off else self.with_kind


def compare(expected: Expected, seen: Observed, here: str) -> list[Finding]:
    """Return the differences. `here` is the ID of the instance that has the ENI's network device."""
    found = []
    if seen.instance_id != here:
        where = f"attached to {seen.instance_id}" if seen.instance_id else "detached"
        found.append(Finding(ATTACHMENT, f"EC2 shows the ENI as {where}, but its network device is on {here}"))
    if seen.source_dest_check:
        repair = _modify(expected, {"SourceDestCheck.Value": "false"})
        found.append(Finding(SOURCE_DEST_CHECK, SOURCE_DEST_CHECK_MESSAGE, repair, cuts_off=True))
    if seen.delete_on_termination:
        changed = {"Attachment.AttachmentId": seen.attachment_id, "Attachment.DeleteOnTermination": "false"}
        reason = "DeleteOnTermination is on: the ENI would be deleted with this instance"
        found.append(Finding(DELETE_ON_TERMINATION, reason, _modify(expected, changed)))
    if expected.elastic_ip and seen.elastic_ip != expected.elastic_ip:
        found.append(_elastic_ip(expected, seen))
    if expected.groups - seen.groups:  # an added group, such as Firewall Manager's, cannot block traffic
        reason = f"the security groups are {_names(seen.groups)}, and should include {_names(expected.groups)}"
        found.append(Finding(SECURITY_GROUPS, reason))
    tables = expected.without(seen.bypassed_tables).tables
    found += [finding for table in tables for finding in _route(expected, seen, table)]
    if seen.bypass_id:
        gateways = {table: seen.routes[table] for table in expected.tables if table not in tables}
        found.append(Finding(BYPASS, _bypass.describe(seen.bypass_id, gateways)))
    return found


def _modify(expected: Expected, changed: Mapping[str, str]) -> dict[str, str]:
    return {"Action": "ModifyNetworkInterfaceAttribute", "NetworkInterfaceId": expected.interface_id, **changed}


def _elastic_ip(expected: Expected, seen: Observed) -> Finding:
    if seen.elastic_ip:  # a deliberate change: reverting it would disassociate that address
        return Finding(ELASTIC_IP, f"the Elastic IP is {seen.elastic_ip}, and should be {expected.elastic_ip}")
    repair = {
        "Action": "AssociateAddress",
        "AllocationId": expected.elastic_ip,
        "NetworkInterfaceId": expected.interface_id,
        "PrivateIpAddress": expected.private_ip,
        "AllowReassociation": "false",
    }
    text = f"{NO_ELASTIC_IP_MESSAGE}, and should have {expected.elastic_ip}"
    return Finding(ELASTIC_IP, text, None if seen.bypass_id else repair, cuts_off=True)  # a gateway may be taking it


def _route(expected: Expected, seen: Observed, table: str) -> list[Finding]:
    if table not in seen.routes:
        return [Finding(DELETED_TABLE, f"the route table {table} no longer exists")]
    target = seen.routes[table]
    if target == expected.interface_id:
        return []
    repair = {
        "Action": "ReplaceRoute" if target else "CreateRoute",
        "RouteTableId": table,
        "DestinationCidrBlock": DEFAULT_ROUTE,
        "NetworkInterfaceId": expected.interface_id,
    }
    # An internet gateway drops traffic from clients without a public IP.
    is_cut = leads_nowhere(target) or target.startswith("igw-")
    text = describe_wrong_route(table, target)
    return [Finding(ROUTE, text, repair if target or expected.may_create_routes else None, cuts_off=is_cut)]


def describe_wrong_route(table: str, target: str) -> str:
    """Describe a default route that does not lead to the cluster, in the same words for the nodes and `verify`."""
    where = f"points to {target}" if target else "is missing"
    blackhole = " (a blackhole)" if isinstance(target, DeletedTarget) else ""
    return f"{DEFAULT_ROUTE} of {table} {where}{blackhole}, and should point to the NAT ENI"


def egress_route_findings(subnet_id: str, tables: Sequence[AwsObject], is_of_site: bool = True) -> Iterator[Finding]:
    """Yield a finding if the cluster's subnet has lost its route to the internet.

    is_of_site: the `site` playbook created the resources. It rejects a subnet that routes through another NAT or a
    firewall, whereas users who bring their own resources may use one.
    """
    table = _routes.table_of(subnet_id, tables)
    routes = _routes.field(table, "Routes") or ()
    problem = _routes.internet_route_problem(routes) if table else ""
    if problem and (is_of_site or leads_nowhere(_routes.default_route_target(routes))):
        name = _routes.field(table, "RouteTableId")
        yield Finding(EGRESS_ROUTE, f"{name}, the route table of the NAT subnet {subnet_id}, {problem}", cuts_off=True)


def extra_route_findings(
    tables: Iterable[AwsObject], clients: Sequence[str], interfaces: Sequence[str]
) -> Iterator[Finding]:
    """Report non-default client routes to the cluster: they let a compromised node intercept VPC traffic."""
    for table in tables:
        name = _routes.field(table, "RouteTableId")
        if name in clients:
            for destination, interface in _routes.non_default_routes(_routes.field(table, "Routes") or (), interfaces):
                text = (
                    f"{destination} of {name} points to the NAT ENI {interface}: delete the route unless you added it"
                )
                yield Finding(EXTRA_ROUTE, text)


def _names(identifiers: Iterable[str]) -> str:
    return ", ".join(sorted(identifiers)) or "none"


def reasons(found: Iterable[Finding]) -> list[str]:
    """Return the texts to store. Findings that block traffic come first, because Pacemaker truncates the text."""
    return [finding.reason for finding in sorted(found, key=lambda finding: not finding.cuts_off)]


def kinds_of(stored: str) -> list[str]:
    """Return the kinds in stored text with one or more reasons. Earlier releases stored none."""
    return STORED_KIND_PATTERN.findall(stored)


def without_kinds(stored: str) -> str:
    return STORED_KIND_PATTERN.sub("", stored)


def calls(found: Iterable[Finding], allowed: Sequence[str]) -> list[tuple[Mapping[str, str], str]]:
    """Return the API parameters and the reason for each repair whose kind is allowed."""
    return [(each.repair, each.reason) for each in found if each.repair is not None and each.kind in allowed]
