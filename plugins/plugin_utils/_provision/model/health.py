# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the problems ("troubles") of an existing cluster in AWS. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    name_of,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import cidrs, extra_routes, host_access
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.clients import admitted_cidrs
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import (
    is_live,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.reachability import (
    problems as reachability_problems,
)


def check(cluster: Cluster) -> tuple[list[str], list[str]]:
    """Check the existing cluster against its variables, and return (errors, warnings)."""
    expected = {
        "hosts": cluster.host_names,
        "route_table_ids": tables_to_verify(cluster),
        "elastic_ips": [cluster.elastic_ip(name).get("PublicIp", "") for name in cluster.elastic_ip_names],
        "client_cidrs": _clients_to_verify(cluster),
        "untracked_flows": cluster.wanted["untracked_flows"],
        "nat64": cluster.has_nat64,
    }
    instances, tables, groups = (cluster.found[kind] for kind in ("instances", "tables", "groups"))
    interfaces = [dict(each) for each in cluster.interfaces]
    described = pair_info.describe_with_troubles(interfaces, instances, tables, groups, expected)
    reachability = _reachability(cluster)
    refused = [problem.removesuffix(".") for problem in [*foreign_instance_problems(cluster), *reachability["refused"]]]
    warned = [*reachability["warned"], *extra_routes.blackhole_warnings(cluster.vpc["tables"], cluster.route_table_ids)]
    troubles = [*cluster.missing_resource_problems(), *(each["text"] for each in described["troubles"]), *refused]
    troubles += [*_unserved_subnets(cluster), *cluster.bypass.problems()]
    return troubles or _unverifiable(cluster), [*warned, *cluster.route_warnings(), *cluster.bypass.warnings()]


def _reachability(cluster: Cluster) -> dict[str, list[str]]:
    """Return the errors ("refused") and warnings ("warned") about the clients' path to the internet.

    A subnet whose table is not listed has NAT too, if the table leads to the cluster and the cluster admits it. No
    variable asks for that, so its problems are only warnings.
    """
    subnet_ids = list(dict.fromkeys(each["SubnetId"] for each in cluster.interfaces))
    tables, required = cluster.routed_table_ids, cluster.required_cidrs
    admitted = _clients_to_verify(cluster)
    unlisted = [
        each
        for each in cluster.cidrs_using(tables)
        if cidrs.covers(admitted, each) and not cidrs.covers(required, each)
    ]
    of_required = reachability_problems(cluster.network, subnet_ids, tables, required, cluster.interface_ids)
    of_all = reachability_problems(cluster.network, subnet_ids, tables, [*required, *unlisted], cluster.interface_ids)
    of_unlisted = [each for each in of_all["refused"] if each not in of_required["refused"]]
    return {"refused": of_required["refused"], "warned": [*of_all["warned"], *of_unlisted]}


def _clients_to_verify(cluster: Cluster) -> list[str]:
    """Return the networks that the security group of the forwarding ENIs should admit."""
    optional = [each for each in _admitted_cidrs(cluster) if cidrs.covers(cluster.optional_cidrs, each)]
    return list(dict.fromkeys([*cluster.required_cidrs, *optional]))


def _admitted_cidrs(cluster: Cluster) -> list[str]:
    return admitted_cidrs(cluster.interfaces, cluster.found["groups"])


def _unserved_subnets(cluster: Cluster) -> list[str]:
    admitted = _admitted_cidrs(cluster)
    return [
        f"the subnet {each} uses a client route table, but is not admitted as a client: run the playbook site"
        for each in cluster.cidrs_using(cluster.auto_client_tables)
        if not cidrs.covers(admitted, each)
    ]


def _unverifiable(cluster: Cluster) -> list[str]:
    """Return the reasons why role_input.hosts() omits hosts, whose problems would otherwise go unnoticed."""
    if cluster.is_complete():
        left_out = [name for name in cluster.host_names if not host_access.address_of(cluster, name)]
        return [f"{name} has no address at which to verify it: run the playbook site" for name in left_out]
    addresses = [each["PublicIp"] for each in map(cluster.elastic_ip, cluster.elastic_ip_names) if each]
    return [
        "no host can be verified, because the cluster does not match its variables. It has the hosts"
        f" {', '.join(cluster.instances)}, the interfaces {', '.join(cluster.interface_ids)} and the Elastic IPs"
        f" {', '.join(addresses) or '(none)'}. Run the playbook site, which fixes this or reports what to do"
    ]


def foreign_instance_problems(cluster: Cluster) -> list[str]:
    """Return an error for each instance outside the cluster that has its tags or one of its ENIs."""
    known = [each["InstanceId"] for each in cluster.found["instances"]]
    held = [
        f"{each['NetworkInterfaceId']} has the tags of the cluster's ENI, and is attached to {holder}, which is"
        f" not part of the cluster. Detach it there, or remove the tag {pair_info.PAIR_TAG} from it."
        for each in cluster.interfaces
        if (holder := (each.get("Attachment") or {}).get("InstanceId")) and holder not in known
    ]
    return held + [
        f"{each['InstanceId']} has the tags of {name_of(each)}, but not the instance profile {cluster.iam_name}, so"
        f" it is not part of the cluster. Remove the tag {pair_info.PAIR_TAG} from it, or terminate it."
        for each in cluster.found["instances"]
        if is_live(each) and not cluster.has_profile(each)
    ]


def tables_to_verify(cluster: Cluster) -> list[str]:
    """Return the client route tables that can be verified.

    In a shared VPC some tables are not visible, and a change requested from the owner may take a while.
    """
    seen = {table["RouteTableId"] for table in cluster.found["tables"]}
    tables = [each for each in cluster.route_table_ids if each not in cluster.bypass.table_ids]
    return [each for each in tables if not cluster.owner or (each in seen and each not in cluster.asked)]
