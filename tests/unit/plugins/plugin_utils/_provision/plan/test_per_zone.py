# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the per-zone plan when a host's ENI is attached to another instance. aws-*.txt covers the other cases."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.per_zone import PerZonePlan

ATTACH = ("attach_network_interface", {"NetworkInterfaceId": "eni-a", "InstanceId": "i-a", "DeviceIndex": 1})
DETACH = ("detach_network_interface", {"AttachmentId": "eni-attach-1"})


@pytest.mark.parametrize(("holder", "calls"), [("i-a", []), ("i-b", [DETACH, ATTACH]), ("i-former", [ATTACH])])
def test_an_interface_is_taken_from_another_host_but_not_from_one_that_is_going(
    holder: str, calls: list[object]
) -> None:
    held = {"AttachmentId": "eni-attach-1", "InstanceId": holder}
    hosts = {"nat-a": {"InstanceId": "i-a"}, "nat-b": {"InstanceId": "i-b"}}
    pair = Mock(instances=hosts, interfaces=[{"TagSet": [{"Key": "Name", "Value": "nat-a"}], "Attachment": held}])
    steps = PerZonePlan._attach(Mock(cluster=pair, instances=hosts, interfaces={"nat-a": "eni-a"}), "nat-a")
    assert [(step.operation, step.parameters) for step in steps] == calls
