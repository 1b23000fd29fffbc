# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What would keep a pair, or its clients, off the internet. PRIVATE to the collection.

Pure functions. network: a VPC as module_utils/_aws/vpc_info.py describes it. Each finding is one sentence.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import firewalls, routes
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import (
    Raw,
    default_route,
    table_of,
    target,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import client_subnet_problem

Network = Mapping[str, Any]
Cidr = ipaddress.IPv4Network
NOT_SEEN: Raw = {"id": "", "associations": [], "routes": []}


def problems(
    network: Mapping[str, Any],
    subnet_ids: Sequence[str],
    client_table_ids: Sequence[str],
    client_cidrs: Sequence[str],
    interface_ids: Sequence[str] = (),
    served_cidrs: Sequence[str] = (),
    host_subnet_ids: Sequence[str] = (),
) -> dict[str, list[str]]:
    """What is wrong for sure, and what else is to be known."""
    refused, warned = [], []
    own = list(dict.fromkeys([*subnet_ids, *host_subnet_ids]))
    for subnet_id in (each for each in own if each in subnet_ids or is_public(network, each)):
        blocked, is_sure = block_public_access(network, subnet_id)
        (refused if is_sure else warned).append(blocked)
        forwards = subnet_id in subnet_ids  # else the hosts' own traffic passes, and no client's
        closed = network_acl(network, subnet_id, client_cidrs) if forwards else _network_acl_of(network, subnet_id)
        # Who serves already goes on, and `verify` says it at the end.
        (warned if served_cidrs else refused).append(closed)
    for subnet_id in dict.fromkeys(subnet_ids):
        for cidr in client_cidrs:
            (warned if cidr in served_cidrs else refused).append(no_way_back(network, subnet_id, cidr))
    clients, others = subnets_behind(network, own, client_table_ids, client_cidrs)
    warned += [_network_acl_of(network, subnet_id) for subnet_id in clients]
    for subnet in (each for each in network["subnets"] if each["subnet_id"] in (*clients, *others)):
        problem = client_subnet_problem(subnet, network["route_tables"], client_table_ids, client_cidrs)
        if subnet["subnet_id"] in clients:  # a part of it may be left out on purpose
            warned.append(problem)
            continue
        route = default_route(_table(network, subnet["subnet_id"])["routes"])
        is_here = route.get("network_interface_id") in interface_ids
        has_internet = bool(route) and route.get("state") != "blackhole"
        # If nobody behind the tables is a client, provision_client_cidrs is wrong.
        (refused if not is_here and (has_internet or not clients) else warned).append(problem)
    return {"refused": [each for each in refused if each], "warned": [each for each in warned if each]}


def is_public(network: Network, subnet_id: str) -> bool:
    """Whether the subnet's default route leads to an internet gateway."""
    return target(default_route(_table(network, subnet_id)["routes"])).startswith("igw-")


def block_public_access(network: Network, subnet_id: str) -> tuple[str, bool]:
    """A sentence if VPC Block Public Access stops a NAT in this subnet, and whether that is sure."""
    subnet, exclusions = _subnet(network, subnet_id), network["block_public_access_exclusions"]
    leads = target(default_route(_table(network, subnet_id)["routes"]))
    problem = firewalls.block_public_access(subnet, leads, exclusions or ())
    return problem and f"{problem}.", not problem or exclusions is not None


def network_acl(network: Network, subnet_id: str, client_cidrs: Sequence[str] = ()) -> str:
    """Sentences if the network ACL of the pair's subnet keeps back what the pair needs."""
    return _sentences(firewalls.acl_of_pair(subnet_id, network["network_acls"] or (), client_cidrs))


def _network_acl_of(network: Network, subnet_id: str) -> str:
    """The same of a subnet whose machines only send for themselves."""
    return _sentences(firewalls.acl_of_clients(subnet_id, network["network_acls"] or ()))


def _sentences(gaps: Iterable[firewalls.Gap]) -> str:
    return " ".join(f"{gap.text[:1].upper()}{gap.text[1:]}." for gap in gaps)


def no_way_back(network: Network, subnet_id: str, client_cidr: str) -> str:
    """A sentence if clients outside of the VPC would get no answers from a NAT in this subnet."""
    client, table = Cidr(client_cidr), _table(network, subnet_id)
    vpc = next(iter(network["vpcs"]), {})
    own = [Cidr(each["cidr_block"]) for each in vpc.get("cidr_block_association_set") or [] if each.get("cidr_block")]
    if not own or table is NOT_SEEN or any(client.overlaps(cidr) for cidr in own):
        return ""
    problem = routes.no_way_back(client, vpc["vpc_id"], table["id"], subnet_id, table["routes"])
    return problem and f"{problem[:1].upper()}{problem[1:]}."


def subnets_behind(
    network: Network, subnet_ids: Iterable[str], table_ids: Iterable[str], client_cidrs: Sequence[str]
) -> tuple[list[str], list[str]]:
    """The subnets, but for those of the pair, that use these route tables: those that are clients, and the others."""
    clients, others = [], []
    for subnet in network["subnets"]:
        is_behind = table_of(subnet["subnet_id"], network["route_tables"]).get("id") in table_ids
        if is_behind and subnet.get("cidr_block") and subnet["subnet_id"] not in subnet_ids:
            own = Cidr(subnet["cidr_block"])
            is_client = any(own.overlaps(Cidr(cidr)) for cidr in client_cidrs)
            (clients if is_client else others).append(subnet["subnet_id"])
    return clients, others


def _subnet(network: Network, subnet_id: str) -> Mapping[str, Any]:
    return next((subnet for subnet in network["subnets"] if subnet["subnet_id"] == subnet_id), {})


def _table(network: Network, subnet_id: str) -> Raw:
    """The subnet's route table, or an empty one where it is not seen, as the main one of another account's VPC."""
    return table_of(subnet_id, network["route_tables"]) or NOT_SEEN
