# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which hosts can be replaced automatically, and the execution of their replacement plans."""

from __future__ import annotations

import threading
from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.replacement import _execute_all, _has_elastic_ip
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.autoscaling import Host
from ansible_collections.evernat.aws.tests.unit.plugins.plugin_utils.sample_pair import ACCOUNT, instance


@pytest.mark.parametrize(
    ("association", "expected"),
    [({"IpOwnerId": ACCOUNT}, True), ({"IpOwnerId": "amazon"}, False), ({}, False)],
)
def test_a_public_address_that_ec2_has_chosen_is_no_elastic_ip(association: dict[str, Any], expected: bool) -> None:
    host = instance("a", 10)
    host["NetworkInterfaces"][0]["Association"] = association
    assert _has_elastic_ip(Host("nat-a", "", host)) is expected


def test_no_host_waits_for_the_image_of_another_one() -> None:
    both = threading.Barrier(2, timeout=60)

    def plan() -> Plan:
        both.wait()
        yield []

    assert _execute_all({"nat-a": plan, "nat-b": plan}, {}) == ([], [], [], [])


def test_an_error_that_nobody_expected_is_not_taken_for_success() -> None:
    with pytest.raises(KeyError):
        _execute_all({"nat-a": Mock(side_effect=KeyError)}, {})
