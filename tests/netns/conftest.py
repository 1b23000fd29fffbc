# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures that provide the two-host environment for the agent tests."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.netns import agent_world

# CI runs the rules of Elastic IP failover and the floating ENI's default rules, but not their variants.
SLOW_RULE_SETS = ("nftables", "iptables-addresses", "nftables-addresses")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        parameters = item.callspec.params.values() if hasattr(item, "callspec") else ()
        if item.path.parent == Path(__file__).parent and any(value in SLOW_RULE_SETS for value in parameters):
            item.add_marker("slow")


@pytest.fixture(scope="session")
def whole_world() -> Iterator[agent_world.World]:
    with agent_world.world() as made:
        yield made


@pytest.fixture
def world(whole_world: agent_world.World) -> agent_world.World:
    """Return two healthy hosts, and an ENI that is attached to neither."""
    whole_world.reset()
    return whole_world
