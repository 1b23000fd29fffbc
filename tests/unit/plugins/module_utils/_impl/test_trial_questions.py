# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the trial's EC2 API probes: their temporary resources, calls and results."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.module_utils._impl import trial_questions

from tests.support.virtual_time import VirtualClock

TAGS = {"evernat:trial": "nat", "team": "network"}


class Ec2:
    """Has one Elastic IP and one route table. It doesn't know a new address or route at first."""

    def __init__(self, refuses: str = "", code: str = "UnauthorizedOperation") -> None:
        self._code, self._looks = code, 0
        self.made: list[Any] = []
        self.address: dict[str, Any] = {}
        self.routes: list[Any] = []
        self.asked: dict[str, Any] = {}
        self._refuses, self._knows, self._associations = refuses, False, 0

    def request(self, operation: str, **asked: Any) -> Any:
        self.asked[operation] = asked
        if operation == self._refuses:
            raise ApiError(self._code, "no")
        assert asked.get("NetworkInterfaceId", "eni-2") in ("eni-2", "eni-3")
        self.made += asked.get("TagSpecifications", [])
        if operation == "associate_address":
            return self._associate(**asked)
        if operation == "disassociate_address" and asked["AssociationId"] != self.address["AssociationId"]:
            raise ApiError("InvalidAssociationID.NotFound")
        if operation == "create_tags":
            self.address["Tags"] = asked["Tags"]
        if operation.endswith("_route"):
            assert operation == ("replace_route" if self.routes else "create_route")
            self.routes = [asked]
        return {
            "AllocationId": "eipalloc-1",
            "NetworkInterface": {"NetworkInterfaceId": f"eni-{len(self.made)}", "VpcId": "vpc-1"},
            "RouteTable": {"RouteTableId": "rtb-1"},
            "Addresses": [self.address],
            "RouteTables": [{"Routes": [{"DestinationCidrBlock": "10.0.0.0/16"}, *self._shown(operation)]}],
        }

    def _shown(self, operation: str) -> list[Any]:
        self._looks += operation == "describe_route_tables"
        return self.routes if self._looks > 1 else []

    def _associate(self, **asked: Any) -> Any:
        knew, self._knows = self._knows, True
        assert not (asked["DryRun"] and asked["AllowReassociation"]), "that would be another question"
        if not knew or asked["DryRun"]:
            raise ApiError("DryRunOperation" if knew else "InvalidAllocationID.NotFound")
        if self.address and not asked["AllowReassociation"]:
            raise ApiError("Resource.AlreadyAssociated")
        assert asked["NetworkInterfaceId"] != self.address.get("NetworkInterfaceId"), "nothing would change"
        self._associations += 1
        self.address.update(asked, AssociationId=f"eipassoc-{self._associations}")
        return self.address


def asked_of(ec2: Any) -> dict[str, Any]:
    clock = VirtualClock()
    return trial_questions.run(ec2, clock, clock.now() + 600, "subnet-1", TAGS)


def test_each_question_gets_what_ec2_has_answered() -> None:
    told = asked_of(Ec2())
    seen = ["yes", "it is allowed", *["no: Resource.AlreadyAssociated"] * 2, "no: InvalidAssociationID.NotFound"]
    assert [each["seen"] for each in told["answers"]] == seen
    assert [each["question"].split()[0] for each in told["answers"]] == ["May", "What", "Can", "Is", "Does"]
    changes = ["a new tag on an Elastic IP", "an Elastic IP that has moved", "a changed route"]
    assert [(each["what"], each["n"], each["not_shown"]) for each in told["ages"]] == [(each, 5, 0) for each in changes]


def test_all_that_it_makes_has_the_tags_by_which_it_is_removed() -> None:
    ec2 = Ec2()
    asked_of(ec2)
    kinds = ["elastic-ip", "network-interface", "network-interface", "route-table"]
    tags = [{"Key": "evernat:trial", "Value": "nat"}, {"Key": "team", "Value": "network"}]
    assert ec2.made == [{"ResourceType": kind, "Tags": tags} for kind in kinds]
    assert ec2.routes[0]["DestinationCidrBlock"] == "192.0.2.0/24"


def test_a_refusal_ends_the_questions_and_not_the_trial() -> None:
    told = asked_of(Ec2(refuses="create_route_table"))
    assert (told["answers"][-1]["seen"], told["ages"]) == ("the probes did not finish: UnauthorizedOperation: no", [])
    assert told["answers"][-1]["question"] == "How does EC2 handle the calls of a failover?"


def test_it_reads_and_changes_its_own_things_alone() -> None:
    ec2 = Ec2()
    asked_of(ec2)
    for operation, name, value in (
        ("allocate_address", "Domain", "vpc"),
        ("create_network_interface", "SubnetId", "subnet-1"),
        ("create_route_table", "VpcId", "vpc-1"),
        ("associate_address", "AllocationId", "eipalloc-1"),
        ("create_tags", "Resources", ["eipalloc-1"]),
        ("replace_route", "RouteTableId", "rtb-1"),
        ("describe_addresses", "Filters", [{"Name": "allocation-id", "Values": ["eipalloc-1"]}]),
        ("describe_route_tables", "Filters", [{"Name": "route-table-id", "Values": ["rtb-1"]}]),
    ):
        assert ec2.asked[operation][name] == value


@pytest.mark.parametrize(("code", "seconds"), [("UnauthorizedOperation", 0), ("InvalidAllocationID.NotFound", 30)])
def test_only_not_found_errors_are_retried_and_not_forever(code: str, seconds: int) -> None:
    ec2: Any = Ec2("associate_address", code)
    clock = VirtualClock()
    began = clock.now()
    told = trial_questions.run(ec2, clock, began + 600, "subnet-1", TAGS)
    assert code in told["answers"][-1]["seen"]
    assert clock.now() - began == pytest.approx(seconds, abs=1)
