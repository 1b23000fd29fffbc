# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the dry run of the NAT64 routes. tests/simulation/test_nat64_route.py covers the real calls."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from _evernat_core.routes import NAT64_PREFIX
from evernat.resources.eip import dry_run
from evernat.resources.eip.client import Client
from evernat.state import nat64

TARGETS = {"rtb-1": "<natGatewayId>nat-1</natGatewayId>", "rtb-2": "<networkInterfaceId>eni-2</networkInterfaceId>"}
TABLES = "".join(
    f"<item><routeTableId>{table}</routeTableId><routeSet><item>"
    f"<destinationIpv6CidrBlock>{NAT64_PREFIX}</destinationIpv6CidrBlock>{target}</item></routeSet></item>"
    for table, target in TARGETS.items()
)


@pytest.fixture
def ec2() -> Mock:
    Path(nat64.INTERFACES_FILE).write_text("eni-1 eni-2\n")
    return Mock(**{"ask.return_value": ElementTree.fromstring(f"<r><routeTableSet>{TABLES}</routeTableSet></r>")})


def refusal(ec2: Mock) -> str:
    return dry_run.nat64_refusal(Client(ec2, "eipalloc-1"), "eni-1", [*TARGETS], 60.0)


def test_only_the_clusters_routes_are_tried(ec2: Mock) -> None:
    assert refusal(ec2) == ""
    route = {"RouteTableId": "rtb-2", "DestinationIpv6CidrBlock": NAT64_PREFIX, "NetworkInterfaceId": "eni-1"}
    assert [call.args[0] for call in ec2.dry_run.call_args_list] == [{"Action": "ReplaceRoute", **route}]


@pytest.mark.parametrize(("method", "action"), [("ask", "DescribeRouteTables"), ("dry_run", "ReplaceRoute")])
def test_a_missing_permission_is_named(ec2: Mock, method: str, action: str) -> None:
    getattr(ec2, method).side_effect = ApiError(UNAUTHORIZED_CODE, "denied")
    assert refusal(ec2).endswith(f"would not move 64:ff9b::/96: its role may not call {action}: denied")


def test_without_nat64_there_is_no_call(ec2: Mock) -> None:
    Path(nat64.INTERFACES_FILE).unlink()
    assert (refusal(ec2), ec2.mock_calls) == ("", [])
