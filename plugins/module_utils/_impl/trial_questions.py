# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the module trial_questions does: it asks EC2 what its documentation leaves open. PRIVATE to the collection.

It asks with network interfaces, an Elastic IP and a route table of its own, which nobody uses. They have the tags that
it was given, by which the caller removes them.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Callable

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError, Clock
from ansible_collections.evernat.aws.plugins.module_utils._impl.trial_read_lag import INTERVAL, SHOWN_SECONDS, measure

DRY_RUN = "DryRunOperation"
TAG = "evernat:trial-change"  # the number of the change
NOWHERE = "192.0.2.0/24"  # for documentation, so nobody sends there

Answer = dict[str, str]


def run(ec2: Ec2, clock: Clock, deadline: float, subnet_id: str, tags: dict[str, str]) -> dict[str, Any]:
    """answers: the questions with what was seen. ages: how old EC2's answers were."""
    answers = [
        _answer(
            "May all interfaces be listed at once? Large accounts must say where to look.",
            lambda: ec2.request("describe_network_interfaces"),
        )
    ]
    ages: list[dict[str, Any]] = []
    try:
        things = _make(ec2, subnet_id, tags)
        answers += _of_addresses(ec2, clock, things)
        for what, change, ask in _changes(ec2, clock, things):
            ages.append(measure(clock, deadline, what, change, ask))
    except ApiError as error:
        answers.append({"question": "How does EC2 treat what moves?", "seen": f"not asked to the end: {error}"})
    return {"answers": answers, "ages": ages}


@dataclass(frozen=True)
class Things:
    """What is asked with: nobody uses it."""

    address: str
    interfaces: tuple[str, str]
    table: str


def _make(ec2: Ec2, subnet_id: str, tags: dict[str, str]) -> Things:
    tagged = [{"Key": key, "Value": value} for key, value in tags.items()]

    def with_tags(kind: str) -> list[dict[str, Any]]:
        return [{"ResourceType": kind, "Tags": tagged}]

    def interface() -> dict[str, Any]:
        wanted = {"SubnetId": subnet_id, "TagSpecifications": with_tags("network-interface")}
        return dict(ec2.request("create_network_interface", **wanted)["NetworkInterface"])

    address = ec2.request("allocate_address", Domain="vpc", TagSpecifications=with_tags("elastic-ip"))["AllocationId"]
    first, second = interface(), interface()
    table = ec2.request("create_route_table", VpcId=first["VpcId"], TagSpecifications=with_tags("route-table"))
    return Things(
        address, (first["NetworkInterfaceId"], second["NetworkInterfaceId"]), table["RouteTable"]["RouteTableId"]
    )


def _associate(ec2: Ec2, things: Things, number: int, again: bool, dry_run: bool = False) -> str:
    answer = ec2.request(
        "associate_address",
        AllocationId=things.address,
        NetworkInterfaceId=things.interfaces[number % 2],
        AllowReassociation=again,
        DryRun=dry_run,
    )
    return str(answer["AssociationId"])


def _of_addresses(ec2: Ec2, clock: Clock, things: Things) -> list[Answer]:
    stale = _once_known(clock, lambda: _associate(ec2, things, 0, again=False))
    found = [
        _answer(
            "What does a DryRun say of an association that exists?",
            lambda: _associate(ec2, things, 0, again=False, dry_run=True),
        ),
        _answer(
            "Is an Elastic IP taken from its owner without AllowReassociation?",
            lambda: _associate(ec2, things, 1, again=False),
        ),
    ]
    _associate(ec2, things, 1, again=True)
    found.append(
        _answer(
            "Does an old association ID still disassociate the address?",
            lambda: ec2.request("disassociate_address", AssociationId=stale),
        )
    )
    return found


def _changes(ec2: Ec2, clock: Clock, things: Things) -> list[tuple[str, Callable[[int], Any], Callable[[], Any]]]:
    """What a pair with a host per zone changes and reads when it moves a service, with the calls for it."""
    route = {"RouteTableId": things.table, "DestinationCidrBlock": NOWHERE}

    def address() -> dict[str, Any]:
        wanted = [{"Name": "allocation-id", "Values": [things.address]}]
        return dict(next(iter(ec2.request("describe_addresses", Filters=wanted)["Addresses"]), {}))

    def tag(number: int) -> str:
        ec2.request("create_tags", Resources=[things.address], Tags=[{"Key": TAG, "Value": str(number)}])
        return str(number)

    def put_route(number: int) -> str:
        put, target = "create_route" if number == 1 else "replace_route", things.interfaces[number % 2]
        _once_known(clock, lambda: ec2.request(put, **route, NetworkInterfaceId=target))
        return target

    def target() -> Any:
        wanted = [{"Name": "route-table-id", "Values": [things.table]}]
        tables = ec2.request("describe_route_tables", Filters=wanted)["RouteTables"]
        routes = [each for table in tables for each in table["Routes"] if each.get("DestinationCidrBlock") == NOWHERE]
        return routes[0].get("NetworkInterfaceId") if routes else None

    return [
        (
            "a new tag on an Elastic IP",
            tag,
            lambda: {each["Key"]: each["Value"] for each in address().get("Tags", [])}.get(TAG),
        ),
        (
            "an Elastic IP that has moved",
            lambda number: _associate(ec2, things, number + 1, again=True),  # it is on the second interface
            lambda: address().get("AssociationId"),
        ),
        ("a changed route", put_route, target),
    ]


def _once_known(clock: Clock, call: Callable[[], Any]) -> Any:
    """The call's result, once EC2 knows what was made a moment ago. Raises ApiError."""
    began = clock.now()
    while True:
        try:
            return call()
        except ApiError as error:
            if not error.code.endswith(".NotFound") or clock.now() - began > SHOWN_SECONDS:
                raise
        clock.sleep(INTERVAL)


def _answer(question: str, call: Callable[[], Any]) -> Answer:
    """The question, with EC2's answer to one call."""
    try:
        call()
    except ApiError as error:
        return {"question": question, "seen": "it is allowed" if error.code == DRY_RUN else f"no: {error.code}"}
    return {"question": question, "seen": "yes"}
