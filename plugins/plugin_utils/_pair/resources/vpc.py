# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the creation and deletion of a dedicated VPC, with its subnets, route tables and internet gateway.

The `provision` role creates this VPC (through plan/base.py) if the user sets provision_network. The `teardown` playbook
deletes it. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step, query
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import PAIR_TAG, tag_specifications
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import (
    internet_destinations,
    leads_to_firewall,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair, tagged
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.wording import join_words
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.routes import set_default_route
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import (
    TeardownScope,
    describe_interface,
    ec2,
)

AwsObject = Mapping[str, Any]


# The resource types that teardown finds by tag. Each entry maps the key in EC2's response to the boto3 call.
TAGGED = {
    "Subnets": "describe_subnets",
    "RouteTables": "describe_route_tables",
    "InternetGateways": "describe_internet_gateways",
    "Vpcs": "describe_vpcs",
}
# Resources that make DeleteVpc fail, as (API call, response key, ID key, name of the VPC filter).
DEPENDENT_KINDS = (
    ("describe_subnets", "Subnets", "SubnetId", "vpc-id"),
    ("describe_route_tables", "RouteTables", "RouteTableId", "vpc-id"),
    ("describe_security_groups", "SecurityGroups", "GroupId", "vpc-id"),
    ("describe_network_acls", "NetworkAcls", "NetworkAclId", "vpc-id"),
    ("describe_vpc_endpoints", "VpcEndpoints", "VpcEndpointId", "vpc-id"),
    ("describe_internet_gateways", "InternetGateways", "InternetGatewayId", "attachment.vpc-id"),
    ("describe_vpn_gateways", "VpnGateways", "VpnGatewayId", "attachment.vpc-id"),
)
MAX_LISTED_RESOURCES = 5  # a message names at most this many resources


class Placement(NamedTuple):
    """The cluster's VPC, subnet and client route tables. An ID is empty until its resource exists."""

    vpc_id: str
    subnet_id: str
    route_table_ids: Sequence[str]


def steps(pair: Pair, tags: Mapping[str, str]) -> Plan:
    """Create the missing parts of the network and return the Placement."""
    network = pair.wanted["network"]
    vpc_id = pair.vpc_id or (yield from _vpc(pair, tags))
    gateway = yield from _gateway(pair, vpc_id, tags)
    public = yield from _subnet(pair, vpc_id, network["public_cidr"], "public", tags)
    private = []
    for cidr in network["private_cidrs"]:
        private.append((yield from _subnet(pair, vpc_id, cidr, "private", tags)))
    yield from _table(pair, vpc_id, "public", [public], tags, gateway)
    table = yield from _table(pair, vpc_id, "private", private, tags)
    return Placement(vpc_id, public, [table] if table else [])


def _vpc(pair: Pair, tags: Mapping[str, str]) -> Plan:
    """Create the VPC and return its ID."""
    cidr, named = pair.wanted["network"]["cidr"], {**tags, "Name": pair.name}
    text = f"create the VPC {cidr}"
    vpc = yield from _create(text, "vpc", {"CidrBlock": cidr}, named, {"cidr": cidr})
    yield Step(text, "ec2", "modify_vpc_attribute", {"VpcId": vpc, "EnableDnsHostnames": {"Value": True}})
    return vpc


def _gateway(pair: Pair, vpc_id: str, tags: Mapping[str, str]) -> Plan:
    """Ensure an attached internet gateway and return its ID. Reuse one that an interrupted run left unattached."""
    found = {each["InternetGatewayId"]: each["Attachments"] for each in pair.found["gateways"]}
    for gateway, attachments in found.items():
        if any(each.get("VpcId") == vpc_id for each in attachments):
            return gateway
    text, named = "create its internet gateway", {**tags, "Name": pair.name}
    gateway = next(iter(found), "") or (yield from _create(text, "internet-gateway", {}, named))
    settings = {"InternetGatewayId": gateway, "VpcId": vpc_id}
    yield Step(text, "ec2", "attach_internet_gateway", settings, tolerates=["Resource.AlreadyAssociated"])
    return gateway


def _subnet(pair: Pair, vpc_id: str, cidr: str, kind: str, tags: Mapping[str, str]) -> Plan:
    """Create or update a subnet and return its ID."""
    named = {**tags, "Name": f"{pair.name}-{kind}"}
    found: AwsObject = next((each for each in tagged(pair.vpc["subnets"], named) if each["CidrBlock"] == cidr), {})
    if not found:
        settings = {"VpcId": vpc_id, "CidrBlock": cidr, "AvailabilityZone": pair.wanted["network"]["zone"]}
        return (yield from _create(f"create the {kind} subnet {cidr}", "subnet", settings, named, {"cidr-block": cidr}))
    own = {"SubnetId": found["SubnetId"]}
    if found.get("MapPublicIpOnLaunch"):
        disabled = {**own, "MapPublicIpOnLaunch": {"Value": False}}
        yield Step(f"change the {kind} subnet {cidr}", "ec2", "modify_subnet_attribute", disabled)
    return found["SubnetId"]


def _table(
    pair: Pair, vpc_id: str, kind: str, subnets: Sequence[str], tags: Mapping[str, str], gateway: str = ""
) -> Plan:
    """Create or update a route table and return its ID.

    gateway: the target of its default route, unless the user has put a firewall endpoint in between.
    """
    named = {**tags, "Name": f"{pair.name}-{kind}"}
    found: AwsObject = next(iter(tagged(pair.vpc["tables"], named)), {})
    text = f"{'change' if found else 'create'} the {kind} route table"
    table = found.get("RouteTableId") or (yield from _create(text, "route-table", {"VpcId": vpc_id}, named))
    routes = found.get("Routes", [])
    if gateway and not (internet_destinations(routes) or leads_to_firewall(routes)):
        yield from set_default_route(text, table, GatewayId=gateway)
    used = {each.get("SubnetId") for each in found.get("Associations", [])}
    for subnet in (each for each in subnets if each not in used):
        for other in _associations(pair, subnet):
            yield Step(text, "ec2", "disassociate_route_table", {"AssociationId": other})
        yield Step(text, "ec2", "associate_route_table", {"RouteTableId": table, "SubnetId": subnet})
    return table


def _associations(pair: Pair, subnet: str) -> Iterator[str]:
    """Return the IDs of a subnet's current route table associations. A subnet can have only one."""
    associations = (each for table in pair.vpc["tables"] for each in table.get("Associations", []))
    return (each["RouteTableAssociationId"] for each in associations if subnet and each.get("SubnetId") == subnet)


def _create(
    text: str, kind: str, settings: AwsObject, tags: Mapping[str, str], filters: Mapping[str, str] | None = None
) -> Plan:
    """Create a resource and return its ID. `kind` is an EC2 resource type, such as "route-table"."""
    name = kind.title().replace("-", "")
    lookup = query(
        f"describe_{kind.replace('-', '_')}s",
        {f"tag:{PAIR_TAG}": tags[PAIR_TAG], "tag:Name": tags["Name"], **(filters or {})},
        until=lambda answer: bool(answer[f"{name}s"]),
    )
    wanted = {**settings, "TagSpecifications": tag_specifications(tags, kind)}
    answer = yield Step(text, "ec2", f"create_{kind.replace('-', '_')}", wanted, unless=lookup)
    created: AwsObject = answer.get(name) or next(iter(answer.get(f"{name}s", [])), {})
    return created.get(f"{name}Id", "")


# --- teardown


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    yield from (ec2("delete_subnet", SubnetId=each["SubnetId"]) for each in found.of("Subnets"))
    yield from (ec2("delete_route_table", RouteTableId=each["RouteTableId"]) for each in found.of("RouteTables"))
    for gateway in found.of("InternetGateways"):
        own = {"InternetGatewayId": gateway["InternetGatewayId"]}
        for attachment in gateway.get("Attachments", []):
            yield ec2("detach_internet_gateway", **own, VpcId=attachment["VpcId"])
        yield ec2("delete_internet_gateway", **own)
    yield from (ec2("delete_vpc", VpcId=each["VpcId"]) for each in found.of("Vpcs"))


def blockers(found: TeardownScope) -> Iterator[str]:
    """Yield an error if the cluster's dedicated VPC contains other resources."""
    own = {each["VpcId"] for each in found.of("Vpcs")}
    seen = {describe_interface(each) for each in found.foreign_interfaces() if each["VpcId"] in own}
    others = sorted(
        seen | {name for name, raw in found.vpc_dependents if not found.owns(raw) and not _is_vpc_default(raw)}
    )
    if others:
        more = [f"{len(others) - MAX_LISTED_RESOURCES} more"] if len(others) > MAX_LISTED_RESOURCES else []
        yield (
            f"{join_words(sorted(own))}, which is deleted with the cluster, still contains"
            f" {join_words(others[:MAX_LISTED_RESOURCES] + more)}"
        )


def _is_vpc_default(raw: AwsObject) -> bool:
    """Return whether EC2 creates and deletes a resource with its VPC: the main route table, default group and ACL."""
    is_main = any(each.get("Main") for each in raw.get("Associations", []))
    return is_main or raw.get("GroupName") == "default" or bool(raw.get("IsDefault"))


def removal_summary(found: TeardownScope) -> Iterator[str]:
    ids = {
        "Subnets": "SubnetId",
        "RouteTables": "RouteTableId",
        "InternetGateways": "InternetGatewayId",
        "Vpcs": "VpcId",
    }
    yield from (each[key] for kind, key in ids.items() for each in found.of(kind))
