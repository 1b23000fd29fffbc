# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the ENI lookup that runs before a deployment changes an ENI setting."""

from __future__ import annotations

from typing import Any
from unittest import mock
from xml.etree import ElementTree

from _evernat_core.api import ApiError
from evernat.resources import eni_lookup

ANSWER = ElementTree.fromstring(
    """<answer xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><networkInterfaceSet><item>
    <networkInterfaceId>eni-0000000a</networkInterfaceId><status>available</status>
    <macAddress>06:00:00:00:00:0A</macAddress><privateIpAddress>10.0.1.100</privateIpAddress>
    <privateIpAddressesSet>
      <item><privateIpAddress>10.0.1.99</privateIpAddress></item>
      <item><privateIpAddress>10.0.1.100</privateIpAddress></item>
    </privateIpAddressesSet></item></networkInterfaceSet></answer>"""
)
FOUND = {"interfaces": [{"id": "eni-0000000a", "mac": "06:00:00:00:00:0a", "addresses": ["10.0.1.100", "10.0.1.99"]}]}


def looked_up(answers: Any) -> tuple[dict[str, Any], float]:
    """Return the output for these answers of EC2, and the seconds that the lookup has waited."""
    pauses: list[float] = []
    clock = mock.Mock(now=lambda: sum(pauses), sleep=pauses.append)
    client = mock.Mock(ask=mock.Mock(side_effect=answers))
    return eni_lookup.look_up(client, {"network-interface-id": ["eni-0000000a"]}, clock), sum(pauses)


def test_an_unattached_eni_is_described_with_its_primary_address_first() -> None:
    assert looked_up([ANSWER]) == (FOUND, 0)


def test_a_throttled_call_is_repeated() -> None:
    assert looked_up([ApiError("RequestLimitExceeded"), ANSWER])[0] == FOUND


def test_a_denial_is_reported_at_once() -> None:
    assert looked_up(ApiError("UnauthorizedOperation", "denied")) == ({"error": "UnauthorizedOperation: denied"}, 0)


def test_the_retries_end() -> None:
    output, waited = looked_up(ApiError("Timeout"))
    assert output == {"error": "Timeout"}
    assert 15 < waited < 20
