# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which states of the VPC make a standby's own ENI unfit for client traffic."""

from __future__ import annotations

from typing import Any

import pytest

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from evernat.aws.own_interface import why_unfit
from evernat.health import reports
from evernat.kernel.data_path import DataPath
from tests.support.node.standby_vpc import ENI, MAC, OWN_IP, PEER_IP, StandbyVpc

CLOSED_GROUP = {"groupSet": [{"groupId": "sg-closed"}]}
PATH_FAULTS = [
    (CLOSED_GROUP, "sg-closed blocks inbound traffic from the clients 10.0.8.0/24, 10.0.9.0/24"),
    ({"subnetId": "subnet-filtered"}, "acl-closed of subnet-filtered blocks outbound TCP"),
    ({"subnetId": "subnet-private"}, "rtb-private, the route table of"),
]


@pytest.fixture(autouse=True)
def _clients(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(DataPath, "clients", lambda self: ["10.0.8.0/24", "10.0.9.0/24"])


def reason(vpc: Any) -> str:
    return why_unfit(vpc, ENI, OWN_IP, MAC, 20.0, peer_ip=PEER_IP, data_path=None)


@pytest.mark.parametrize(("own", "calls"), [({}, 2), ({"subnetId": "subnet-b"}, 6)])
def test_a_healthy_interface_is_fit(own: dict[str, Any], calls: int) -> None:
    vpc = StandbyVpc(own)
    assert (reason(vpc), len(vpc.calls)) == ("", calls)


def test_a_subnet_without_its_own_route_table_is_checked_with_the_main_one(monkeypatch: pytest.MonkeyPatch) -> None:
    main = {"routeTableId": "rtb-main", "associationSet": [{"main": "true"}]}
    peers = {"routeTableId": "rtb-a", "associationSet": [{"subnetId": "subnet-a"}]}
    monkeypatch.setattr("tests.support.node.standby_vpc.TABLES", [main, peers])
    assert "rtb-main, the route table of" in reason(StandbyVpc({"subnetId": "subnet-b"}))


def test_an_additional_security_group_blocks_nothing() -> None:
    assert reason(StandbyVpc({"groupSet": [{"groupId": "sg-closed"}, {"groupId": "sg-open"}]})) == ""


@pytest.mark.parametrize(
    ("own", "text"),
    [
        ({"sourceDestCheck": "true"}, f"{ENI} has its source/destination check on"),
        ({"attachment": ""}, "is not attached"),
        ({"attachment": {"status": "detaching"}}, "is not attached"),
        ({"privateIpAddressesSet": [{"privateIpAddress": "10.0.1.9"}]}, f"lacks the address {OWN_IP}"),
        ({"networkInterfaceId": "eni-other"}, f"EC2 shows no {ENI}"),
        ({"subnetId": "subnet-blocked"}, "VPC Block Public Access"),
        *PATH_FAULTS,
    ],
)
def test_each_fault_is_named_and_is_no_outage(own: dict[str, Any], text: str) -> None:
    found = reason(StandbyVpc(own))
    assert text in found
    assert not reports.cuts_off(found)


@pytest.mark.parametrize("fault", [fault for fault, _text in PATH_FAULTS])
def test_a_fault_that_the_peer_shares_prevents_no_switchover(fault: dict[str, Any]) -> None:
    assert reason(StandbyVpc(fault, fault)) == ""


@pytest.mark.parametrize("action", ["DescribeNetworkInterfaces", "DescribeSecurityGroups"])
def test_a_denied_read_is_skipped_and_a_failed_one_raises(action: str) -> None:
    vpc = StandbyVpc(CLOSED_GROUP)
    vpc.errors[action] = UNAUTHORIZED_CODE
    assert reason(vpc) == ""
    vpc.errors[action] = "Unavailable"
    with pytest.raises(ApiError, match="Unavailable"):
        reason(vpc)
