# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls by which a host moves an Elastic IP and its routes, each with all of its parameters."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from eip.association import Association
from eip.client import Client, eagerly

ANSWER = "<r><associationId>eipassoc-2</associationId><addressesSet><item/></addressesSet></r>"
TO_OWN = {"AllocationId": "eipalloc-1", "NetworkInterfaceId": "eni-1", "PrivateIpAddress": "10.0.1.20"}
BY_FILTER = {"Filter.1.Name": "allocation-id", "Filter.1.Value.1": "eipalloc-1"}
ROUTE = {"RouteTableId": "rtb-1", "DestinationCidrBlock": "0.0.0.0/0", "NetworkInterfaceId": "eni-1"}
NO_CLAIM = {"ResourceId.1": "eipalloc-1", "Tag.1.Key": "evernat:serves", "Tag.1.Value": "i-1 0"}


@pytest.mark.parametrize(
    ("method", "arguments", "action", "parameters"),
    [
        ("describe", [3.0], "DescribeAddresses", BY_FILTER),
        ("disassociate", ["eipassoc-1", 3.0], "DisassociateAddress", {"AssociationId": "eipassoc-1"}),
        ("associate", ["eni-1", "10.0.1.20", 3.0], "AssociateAddress", {**TO_OWN, "AllowReassociation": "false"}),
        ("associate", ["eni-1", "10.0.1.20", 3.0, True], "AssociateAddress", {**TO_OWN, "AllowReassociation": "true"}),
        ("keep", ["eni-1", "10.0.1.20", 3.0], "AssociateAddress", {**TO_OWN, "AllowReassociation": "false"}),
        ("put_route", ["rtb-1", "eni-1", 3.0], "ReplaceRoute", ROUTE),
        ("claim", ["i-1", 0, 3.0], "CreateTags", NO_CLAIM),
    ],
)
def test_what_ec2_is_asked(method: str, arguments: list[Any], action: str, parameters: dict[str, str]) -> None:
    ec2 = Mock(clock_error=0.0, **{"ask.return_value": ElementTree.fromstring(ANSWER)})
    getattr(Client(ec2, "eipalloc-1"), method)(*arguments)
    assert [call.args[0] for call in ec2.ask.call_args_list] == [{"Action": action, **parameters}]


def test_a_claim_is_tried_again_at_once_at_first_and_more_slowly_later() -> None:
    longest = Mock(uniform=max)
    assert [eagerly(times, longest) for times in (1, 8, 20)] == [0.1, 0.1, 0.7]


def test_an_elastic_ip_leads_to_one_address_of_an_interface() -> None:
    seen = Association("eipalloc-1", "eipassoc-1", "eni-1", "10.0.1.20")
    places = (("eni-1", "10.0.1.20"), ("eni-1", "10.0.1.21"), ("eni-2", "10.0.1.20"))
    assert [seen.leads_to(*place) for place in places] == [True, False, False]
