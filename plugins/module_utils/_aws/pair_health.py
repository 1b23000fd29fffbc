# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the problems ("troubles") of a NAT cluster ("pair") in its EC2 resource descriptions.

pair_info.py calls `find()`, which does no I/O. Each problem has one of the kinds below. `evernat status` uses the same
kinds, although the nodes cannot detect all of these problems themselves.

cut-off: an AWS setting blocks client traffic.
drift: an AWS setting differs from the configuration.
host-lost: an instance is missing or not running.
unserved: no running node has the floating ENI, or an Elastic IP is on no node.

PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import drift, firewalls, nat64_vpc
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import default_route_target

CUT_OFF = drift.CUT_OFF
DRIFT = "drift"
HOST_LOST = "host-lost"
UNSERVED = "unserved"


def find(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> list[dict[str, str]]:
    """Return the kind and text of each problem.

    pair: the cluster as nat_pair_info returns it. Only Elastic IP failover has the key `services` (its egress IPs).
    seen: boto3's descriptions of the nodes' ENIs, the route tables and the security groups.
    expected: the configured values. A check is skipped if its value is absent.
    """
    if "services" in pair:
        problems = [*_states(pair, expected), *_services(pair, seen, expected)]
    else:
        problems = [*_hosts(pair, expected), *_drift(pair, seen, expected), *_addresses(pair, expected)]
    problems += [*_vpc_routes(pair, seen, expected), *_groups(seen["groups"], expected)]
    return [{"kind": kind, "text": text} for kind, text in problems]


def _states(pair: Mapping[str, Any], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    states = {host["name"]: host["state"] for host in pair["hosts"]}
    workload = "the clients assigned to that node" if "services" in pair else "the floating ENI"
    for name in expected.get("hosts") or states:
        if states.get(name) != "running":
            yield HOST_LOST, f"{name} is {states.get(name, 'missing')}: no standby could take over {workload}"


def _services(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> Iterator[tuple[str, str]]:
    """Check that each Elastic IP and client route points to a node. Any node will do: the cluster chooses."""
    if pair["source_dest_check"]:
        yield CUT_OFF, drift.SOURCE_DEST_CHECK_MESSAGE
    served = {value for each in pair["services"] for value in (each["public_ip"], each["allocation_id"])}
    for address in expected.get("elastic_ips") or ():
        if address and address not in served:
            yield UNSERVED, f"no node is active for {address}: it is not associated with any node"
    routed_tables = {route["route_table_id"] for route in pair["routes"]}
    targets = {table["RouteTableId"]: default_route_target(table["Routes"]) for table in seen["tables"]}
    for table in expected.get("route_table_ids") or ():
        route_target = targets.get(table, "")
        if table not in routed_tables or drift.leads_nowhere(route_target):
            yield CUT_OFF, f"{drift.describe_wrong_route(table, route_target)} of one of the nodes"


def _hosts(pair: Mapping[str, Any], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    yield from _states(pair, expected)
    running = [host["instance_id"] for host in pair["hosts"] if host["state"] == "running"]
    if pair["holder"] is None:
        yield UNSERVED, f"no node is active for the floating ENI: {pair['eni_id']} is not attached"
    elif pair["holder"] not in running:
        yield (
            UNSERVED,
            f"no node is active for the floating ENI: {pair['eni_id']} is attached to {pair['holder']},"
            " which is not running",
        )


def _drift(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> Iterator[tuple[str, str]]:
    """Check the floating ENI with the nodes' own drift check, then the source/dest check of their other ENIs."""
    first = pair["addresses"][0]
    wanted = drift.Expected(
        pair["eni_id"], first["private_ip"], tables=expected.get("route_table_ids") or (), elastic_ip=""
    )
    routes = {table["RouteTableId"]: default_route_target(table["Routes"]) for table in seen["tables"]}
    holder = pair["holder"] or ""
    shown = drift.Observed(
        bool(pair["source_dest_check"]), "", holder, bool(pair["delete_on_termination"]), "", (), routes
    )
    for finding in drift.compare(wanted, shown, holder):
        yield (CUT_OFF if finding.cuts_off else DRIFT), finding.text
    for interface in seen["interfaces"]:
        if interface.get("SourceDestCheck") and interface["NetworkInterfaceId"] != pair["eni_id"]:
            yield CUT_OFF, f"{drift.SOURCE_DEST_CHECK_MESSAGE} on {interface['NetworkInterfaceId']}"


def _vpc_routes(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> Iterator[tuple[str, str]]:
    """Check the NAT subnets' internet routes and any extra routes to the cluster, as the nodes do."""
    own = [each["eni_id"] for each in (pair, *pair.get("services", ())) if each["eni_id"]]
    subnets = {each["SubnetId"] for each in seen["interfaces"] if each["NetworkInterfaceId"] in own}
    clients = expected.get("route_table_ids") or ()
    found = [
        finding for subnet_id in sorted(subnets) for finding in drift.egress_route_findings(subnet_id, seen["tables"])
    ]
    tables = nat64_vpc.without_prefix_routes(seen["tables"]) if expected.get("nat64") else seen["tables"]
    for finding in (*found, *drift.extra_route_findings(tables, clients, own)):
        yield (CUT_OFF if finding.cuts_off else DRIFT), finding.text


def _addresses(pair: Mapping[str, Any], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Check that each private IP has its expected Elastic IP, or any Elastic IP if none is specified."""
    wanted = list(expected.get("elastic_ips") or [])
    for number, address in enumerate(pair["addresses"]):
        expected_ip = wanted[number] if number < len(wanted) else ""
        if not address["public_ip"]:
            yield (
                CUT_OFF,
                f"{drift.NO_ELASTIC_IP_MESSAGE} on {address['private_ip']}, and should have {expected_ip or 'one'}",
            )
        elif expected_ip not in ("", address["public_ip"], address["allocation_id"]):
            yield (
                DRIFT,
                f"the Elastic IP of {address['private_ip']} is {address['public_ip']}, and should be {expected_ip}",
            )


def needs_security_groups(expected: Mapping[str, Any]) -> bool:
    """Return whether checking `expected` requires the ENI's security groups."""
    return bool(expected.get("client_cidrs")) or expected.get("untracked_flows") is not None


def _groups(groups: Sequence[Mapping[str, Any]], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Check which networks the ENI's security groups admit, and which flows they leave untracked."""
    own = [each for each in groups if firewalls.has_pair_tag(each)]
    added = [each for each in groups if own and each not in own]
    clients = expected.get("client_cidrs")
    if clients:
        for gap in firewalls.groups_of_interface(groups, clients, is_of_site=True):
            yield (CUT_OFF if gap.cuts_off else DRIFT), gap.text
        non_clients = firewalls.non_client_networks(groups, clients)
        if non_clients:
            networks = ", ".join(non_clients)
            fix = _fix_for_added([each for each in added if firewalls.non_client_networks([each], clients)])
            yield DRIFT, f"the NAT ENI's security group also admits {networks}, which the cluster does not serve{fix}"
    if expected.get("untracked_flows") is not None:
        problem = firewalls.tracking_problem(groups, expected["untracked_flows"])
        if problem and expected["untracked_flows"]:
            yield DRIFT, problem
        elif problem:
            yield DRIFT, problem + _fix_for_added([each for each in added if firewalls.untracked_protocols([each])])


def _fix_for_added(groups: Sequence[Mapping[str, Any]]) -> str:
    """Return the end of a message about rules in groups that are not the cluster's, which `site` does not change."""
    if not groups:
        return ""
    names = " and ".join(sorted(each["GroupId"] for each in groups))
    return f". Limit the rule in the added group {names} to the ports that it needs, or remove the group from the ENI"
