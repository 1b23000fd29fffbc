# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the problems ("troubles") of an existing cluster in AWS. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    name_of,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import cidrs, extra_routes, host_access
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.clients import admitted_cidrs
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.found import (
    is_live,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.reachability import (
    problems as reachability_problems,
)


def check(pair: Pair) -> tuple[list[str], list[str]]:
    """Check the existing cluster against its variables, and return (errors, warnings)."""
    expected = {
        "hosts": pair.host_names,
        "route_table_ids": tables_to_verify(pair),
        "elastic_ips": [pair.elastic_ip(name).get("PublicIp", "") for name in pair.elastic_ip_names],
        "client_cidrs": _clients_to_verify(pair),
        "untracked_flows": pair.wanted["untracked_flows"],
        "nat64": pair.has_nat64,
    }
    instances, tables, groups = (pair.found[kind] for kind in ("instances", "tables", "groups"))
    interfaces = [dict(each) for each in pair.interfaces]
    described = pair_info.describe_with_troubles(interfaces, instances, tables, groups, expected)
    reachability = reachability_problems(
        pair.network,
        list(dict.fromkeys(each["SubnetId"] for each in pair.interfaces)),
        pair.routed_table_ids,
        pair.required_cidrs,
        pair.interface_ids,
    )
    refused = [problem.removesuffix(".") for problem in [*foreign_instance_problems(pair), *reachability["refused"]]]
    warned = [*reachability["warned"], *extra_routes.blackhole_warnings(pair.vpc["tables"], pair.route_table_ids)]
    troubles = [*pair.missing_resource_problems(), *(each["text"] for each in described["troubles"]), *refused]
    troubles += [*_unserved_subnets(pair), *pair.bypass.problems()]
    return troubles or _unverifiable(pair), [*warned, *pair.route_warnings(), *pair.bypass.warnings()]


def _clients_to_verify(pair: Pair) -> list[str]:
    """Return the networks that the security group of the forwarding ENIs should admit."""
    optional = [each for each in _admitted_cidrs(pair) if cidrs.covers(pair.optional_cidrs, each)]
    return list(dict.fromkeys([*pair.required_cidrs, *optional]))


def _admitted_cidrs(pair: Pair) -> list[str]:
    return admitted_cidrs(pair.interfaces, pair.found["groups"])


def _unserved_subnets(pair: Pair) -> list[str]:
    admitted = _admitted_cidrs(pair)
    return [
        f"the subnet {each} uses a client route table, but is not admitted as a client: run the playbook site"
        for each in pair.cidrs_using(pair.auto_client_tables)
        if not cidrs.covers(admitted, each)
    ]


def _unverifiable(pair: Pair) -> list[str]:
    """Return the reasons why role_input.hosts() omits hosts, whose problems would otherwise go unnoticed."""
    if pair.is_complete():
        left_out = [name for name in pair.host_names if not host_access.address_of(pair, name)]
        return [f"{name} has no address at which to verify it: run the playbook site" for name in left_out]
    addresses = [each["PublicIp"] for each in map(pair.elastic_ip, pair.elastic_ip_names) if each]
    return [
        "no host can be verified, because the cluster does not match its variables. It has the hosts"
        f" {', '.join(pair.instances)}, the interfaces {', '.join(pair.interface_ids)} and the Elastic IPs"
        f" {', '.join(addresses) or '(none)'}. Run the playbook site, which fixes this or reports what to do"
    ]


def foreign_instance_problems(pair: Pair) -> list[str]:
    """Return an error for each instance outside the cluster that has its tags or one of its ENIs."""
    known = [each["InstanceId"] for each in pair.found["instances"]]
    held = [
        f"{each['NetworkInterfaceId']} has the tags of the cluster's ENI, and is attached to {holder}, which is"
        f" not part of the cluster. Detach it there, or remove the tag {pair_info.PAIR_TAG} from it."
        for each in pair.interfaces
        if (holder := (each.get("Attachment") or {}).get("InstanceId")) and holder not in known
    ]
    return held + [
        f"{each['InstanceId']} has the tags of {name_of(each)}, but not the instance profile {pair.iam_name}, so"
        f" it is not part of the cluster. Remove the tag {pair_info.PAIR_TAG} from it, or terminate it."
        for each in pair.found["instances"]
        if is_live(each) and not pair.has_profile(each)
    ]


def tables_to_verify(pair: Pair) -> list[str]:
    """Return the client route tables that can be verified.

    In a shared VPC some tables are not visible, and a change requested from the owner may take a while.
    """
    seen = {table["RouteTableId"] for table in pair.found["tables"]}
    tables = [each for each in pair.route_table_ids if each not in pair.bypass.table_ids]
    return [each for each in tables if not pair.owner or (each in seen and each not in pair.asked)]
