# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures that provide the two-host environment for the agent tests."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.netns import agent_world


@pytest.fixture(scope="session")
def whole_world() -> Iterator[agent_world.World]:
    with agent_world.world() as made:
        yield made


@pytest.fixture
def world(whole_world: agent_world.World) -> agent_world.World:
    """Two hosts, nobody holds the interface, nothing is wrong."""
    whole_world.reset()
    return whole_world
