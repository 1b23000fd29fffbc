# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the guards of the route writes that accompany a reassociation."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from evernat.aws.hedging import ApiHealth
from evernat.resources.eip.client import ROUTE_SECONDS
from evernat.resources.eip.early_routes import EarlyRoutes
from evernat.resources.eip.routes import ACTIVE, Route, Target
from evernat.util.deadline import Deadline
from tests.support.virtual_time import VirtualClock

ROUTE = Route("rtb-1")


def begin(pause=0.0):
    """Begin the writes on a node that pauses before it has found the routes."""
    client = Mock(call_with_retries=lambda call, timeout: call(timeout))
    client.read_routes.return_value = {ROUTE: Target(ACTIVE, "eni-own")}
    deps = Mock(clock=VirtualClock(), api_health=ApiHealth(), elastic_ip=client)
    early = EarlyRoutes(Mock(interface_id="eni-own"), deps, Mock())
    early.begin(lambda: deps.clock.sleep(pause) or [ROUTE], "eni-peer")
    early.wait_until_sent()
    return early, deps


def written(deps):
    return [call.args[1] for call in deps.elastic_ip.put_route.call_args_list]


@pytest.mark.parametrize("holder", ["eni-peer", "eni-own", "eni-other", ""])
def test_the_routes_return_only_to_a_peer_that_has_the_address(holder):
    early, deps = begin()
    deps.elastic_ip.describe.return_value.interface_id = holder
    early.undo(Deadline(60))
    assert written(deps) == (["eni-own", "eni-peer"] if holder == "eni-peer" else ["eni-own"])


def test_a_node_that_was_paused_writes_no_route():
    early, deps = begin(pause=ROUTE_SECONDS + 1)
    early.undo(Deadline(60))
    assert written(deps) == []


def test_an_old_write_does_not_count():
    early, deps = begin()
    assert early.has_written(ROUTE, 60)
    deps.clock.sleep(ROUTE_SECONDS + 1)
    assert not early.has_written(ROUTE, 60)
