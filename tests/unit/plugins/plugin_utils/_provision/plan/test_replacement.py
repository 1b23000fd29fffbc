# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the concurrent execution of the hosts' replacement plans."""

from __future__ import annotations

import threading
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.replacement import _execute_all


def test_no_host_waits_for_the_image_of_another_one() -> None:
    both = threading.Barrier(2, timeout=60)

    def plan() -> Plan:
        both.wait()
        yield []

    assert _execute_all({"nat-a": plan, "nat-b": plan}, {}) == ([], [], [], [])


def test_an_unexpected_error_is_not_taken_for_success() -> None:
    with pytest.raises(KeyError):
        _execute_all({"nat-a": Mock(side_effect=KeyError)}, {})
