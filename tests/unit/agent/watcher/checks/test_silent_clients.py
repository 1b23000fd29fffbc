# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the detection of clients that stopped sending because of their own security groups."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest

from evernat.watcher.checks.silent_clients import ActiveClients, evaluate


def test_active_clients_are_missed_once_no_connection_starts() -> None:
    counts = [(5, 5), (9, 5), (9, 5), (12, 8), None]
    talkers, seen = ActiveClients(Mock(side_effect=counts), Mock(side_effect=[["first"], ["second"], [], []])), []
    for _unused in counts:
        talkers.poll()
        seen.append((talkers.are_answered, talkers.missed))
    assert seen == [(False, []), (False, []), (False, ["second"]), (True, []), (False, [])]


def group(protocol: str, cidr: str) -> dict[str, Any]:
    rule = {"IpProtocol": protocol, "FromPort": 53, "ToPort": 53, "IpRanges": [{"CidrIp": cidr}]}
    return {"GroupId": "sg-1", "IpPermissionsEgress": [rule]}


GROUPS = {
    "tcp": group("tcp", "0.0.0.0/0"),
    "udp": group("udp", "0.0.0.0/0"),
    "ping": group("icmp", "0.0.0.0/0"),
    "inside": group("tcp", "10.0.0.0/16"),
}


@pytest.mark.parametrize(
    ("of_clients", "is_cut_off"),
    [("", False), ("tcp", False), ("udp", False), ("inside tcp", False), ("not-shown", False), ("inside ping", True)],
)
def test_clients_are_cut_off_only_if_none_may_send(of_clients: str, is_cut_off: bool) -> None:
    interfaces = [{"Groups": [{"GroupId": name}]} for name in of_clients.split()]
    assert [each.cuts_off for each in evaluate(interfaces, GROUPS)] == [True] * is_cut_off
