# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the EC2 calls and return values of the module nat_addresses."""

from __future__ import annotations

from typing import Any
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.modules import nat_addresses

from tests.support.plugins.fake_boto import refusal
from tests.support.plugins.fake_module import AwsModule

IPS = ["10.0.1.4", "10.0.1.5", "10.0.1.6"]


def task(*counts: int, check_mode: bool = False, lost: int = 0) -> tuple[dict[str, Any], mock.Mock]:
    """For three addresses. counts: how many EC2 shows, read by read. lost: so many assignments."""
    boto, listed = mock.Mock(), [{"PrivateIpAddress": each, "Primary": each == IPS[0]} for each in IPS]
    shown = [{"NetworkInterfaces": [{"PrivateIpAddresses": listed[:count]}]} for count in counts]
    boto.describe_network_interfaces.side_effect = shown
    boto.assign_private_ip_addresses.side_effect = [*[refusal("InternalError", status=500)] * lost, {}]
    return AwsModule(boto, check_mode).run(nat_addresses, eni_id="eni-1", count=3), boto


def test_the_missing_addresses_are_assigned_and_waited_for() -> None:
    result, boto = task(1, 1, 2, 3)
    assert result == {"changed": True, "private_ips": IPS}
    boto.assign_private_ip_addresses.assert_called_once_with(
        NetworkInterfaceId="eni-1", SecondaryPrivateIpAddressCount=2
    )
    assert boto.describe_network_interfaces.call_args.kwargs["Filters"][0]["Values"] == ["eni-1"]


@pytest.mark.parametrize(("there", "check_mode"), [(3, False), (3, True), (1, True)])
def test_none_is_assigned_if_there_are_enough_or_in_check_mode(there: int, check_mode: bool) -> None:
    result, boto = task(there, check_mode=check_mode)
    assert result == {"changed": there < 3, "private_ips": IPS[:there]}
    boto.assign_private_ip_addresses.assert_not_called()


@pytest.mark.parametrize(("shown", "calls"), [(3, 1), (1, 2)])
def test_after_a_lost_answer_they_are_assigned_again_only_if_they_do_not_show(shown: int, calls: int) -> None:
    assert task(1, shown, 3, lost=1)[1].assign_private_ip_addresses.call_count == calls


def test_addresses_that_do_not_show_in_time_are_a_failure() -> None:
    assert task(*[1] * 99)[0]["msg"].startswith("eni-1 could not be given 3 private addresses: EC2 did not show 3")
