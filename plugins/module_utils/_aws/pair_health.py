# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What is wrong with a pair in AWS. This module util is PRIVATE to the collection.

`find()` judges what EC2 showed, without I/O. Its words are those of `evernat status` on the hosts, which cannot see all
of it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import drift, firewalls
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import led_to

CUT_OFF, DRIFT, HOST_LOST, UNSERVED = drift.CUT_OFF, "drift", "host-lost", "unserved"


def find(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> list[dict[str, str]]:
    """Kind and text of each trouble. pair: as the module returns it. expected: what is not in it is not judged.

    seen: interfaces (of the hosts), tables and groups, as EC2 gave them.
    """
    if "services" in pair:
        found = [*_states(pair, expected), *_services(pair, seen, expected)]
    else:
        found = [*_hosts(pair, expected), *_drift(pair, seen, expected), *_addresses(pair, expected)]
    found += [*_around(pair, seen, expected), *_groups(seen["groups"], expected)]
    return [{"kind": kind, "text": text} for kind, text in found]


def _states(pair: Mapping[str, Any], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    states = {host["name"]: host["state"] for host in pair["hosts"]}
    what = "the clients that it serves or stands in for" if "services" in pair else "the interface"
    for name in expected.get("hosts") or states:
        if states.get(name) != "running":
            yield HOST_LOST, f"{name} is {states.get(name, 'not there')}: nobody could take over {what}"


def _services(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> Iterator[tuple[str, str]]:
    """Each Elastic IP leads to a host, and each route table's clients too. Which host that is, the cluster decides."""
    if pair["source_dest_check"]:
        yield CUT_OFF, drift.CHECK_IS_ON
    served = {value for each in pair["services"] for value in (each["public_ip"], each["allocation_id"])}
    for address in expected.get("elastic_ips") or ():
        if address and address not in served:
            yield UNSERVED, f"nobody serves {address}: it leads to none of the hosts"
    led_here = {route["route_table_id"] for route in pair["routes"]}
    targets = {table["RouteTableId"]: led_to(table["Routes"]) for table in seen["tables"]}
    for table in expected.get("route_table_ids") or ():
        route_target = targets.get(table, "")
        if table not in led_here or drift.leads_nowhere(route_target):
            yield CUT_OFF, f"{drift.describe_default_route(table, route_target)}, and should lead to one of the hosts"


def _hosts(pair: Mapping[str, Any], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    yield from _states(pair, expected)
    running = [host["instance_id"] for host in pair["hosts"] if host["state"] == "running"]
    if pair["holder"] is None:
        yield UNSERVED, f"nobody serves the interface: {pair['eni_id']} is attached to no host"
    elif pair["holder"] not in running:
        yield (
            UNSERVED,
            f"nobody serves the interface: {pair['eni_id']} is attached to {pair['holder']}, which does not run",
        )


def _drift(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> Iterator[tuple[str, str]]:
    """The interface, by the judge that the hosts have; and the hosts' own interfaces."""
    first = pair["addresses"][0]
    wanted = drift.Expected(
        pair["eni_id"], first["private_ip"], tables=expected.get("route_table_ids") or (), elastic_ip=""
    )
    routes = {table["RouteTableId"]: led_to(table["Routes"]) for table in seen["tables"]}
    holder = pair["holder"] or ""
    shown = drift.Seen(bool(pair["source_dest_check"]), "", holder, bool(pair["delete_on_termination"]), "", (), routes)
    for finding in drift.compare(wanted, shown, holder):
        yield (CUT_OFF if finding.cuts_off else DRIFT), finding.text
    for interface in seen["interfaces"]:
        if interface.get("SourceDestCheck") and interface["NetworkInterfaceId"] != pair["eni_id"]:
            yield CUT_OFF, f"{drift.CHECK_IS_ON} by {interface['NetworkInterfaceId']}"


def _around(
    pair: Mapping[str, Any], seen: Mapping[str, Sequence[Mapping[str, Any]]], expected: Mapping[str, Any]
) -> Iterator[tuple[str, str]]:
    """The routes round the interfaces that forward, by the judge that the hosts have."""
    own = [each["eni_id"] for each in (pair, *pair.get("services", ())) if each["eni_id"]]
    subnets = {each["SubnetId"] for each in seen["interfaces"] if each["NetworkInterfaceId"] in own}
    clients = expected.get("route_table_ids") or ()
    found = [finding for subnet_id in sorted(subnets) for finding in drift.way_out(subnet_id, seen["tables"])]
    for finding in (*found, *drift.further_routes(seen["tables"], clients, own)):
        yield (CUT_OFF if finding.cuts_off else DRIFT), finding.text


def _addresses(pair: Mapping[str, Any], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Each private address has its Elastic IP: the given one, or any."""
    wanted = list(expected.get("elastic_ips") or [])
    for number, address in enumerate(pair["addresses"]):
        should = wanted[number] if number < len(wanted) else ""
        if not address["public_ip"]:
            yield CUT_OFF, f"{drift.NO_ELASTIC_IP} on {address['private_ip']}, and should have {should or 'one'}"
        elif should not in ("", address["public_ip"], address["allocation_id"]):
            yield DRIFT, f"the Elastic IP of {address['private_ip']} is {address['public_ip']}, and should be {should}"


def needs_security_groups(expected: Mapping[str, Any]) -> bool:
    """Whether the interface's security groups matter."""
    return bool(expected.get("client_cidrs")) or expected.get("untracked_flows") is not None


def _groups(groups: Sequence[Mapping[str, Any]], expected: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Whom the interface's security groups let in, and whose flows AWS keeps no state of."""
    clients = expected.get("client_cidrs")
    if clients:
        for gap in firewalls.groups_of_interface(groups, clients, is_of_site=True):
            yield (CUT_OFF if gap.cuts_off else DRIFT), gap.text
        strangers = firewalls.non_client_networks(groups, clients)
        if strangers:
            who = ", ".join(strangers)
            yield DRIFT, f"the interface's security group also lets {who} in, for whom the pair doesn't forward"
    if expected.get("untracked_flows") is not None:
        problem = firewalls.tracking_problem(groups, expected["untracked_flows"])
        if problem:
            yield DRIFT, problem
