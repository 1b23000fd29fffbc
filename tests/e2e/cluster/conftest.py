# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared cluster: deployed once per process and topology by the playbook `site`, and healthy before each test."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.lab import QUICK_DELAYS, LabSettings
from lab.topologies import ELASTIC_IP, ENI
from tests.support.e2e import elastic_ip_pair
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest, build, lent


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep each test on the topologies that its marker and --topology name, and run the floating ENI last."""

    def topology(item: pytest.Item) -> str | None:
        return (
            item.callspec.params["built"]
            if item.path.parent == Path(__file__).parent and "built" in item.fixturenames
            else None
        )

    def applies(item: pytest.Item) -> bool:
        marker = item.get_closest_marker("topologies")
        wanted = config.getoption("topology")
        return topology(item) in (marker.args if marker else (ELASTIC_IP,)) and wanted in (None, topology(item))

    omitted = {item for item in items if topology(item) and not applies(item)}
    config.hook.pytest_deselected(items=list(omitted))
    items[:] = sorted((item for item in items if item not in omitted), key=lambda item: topology(item) == ENI)


@pytest.fixture(scope="package", params=[ELASTIC_IP, ENI])
def built(request: pytest.FixtureRequest) -> Iterator[PairUnderTest]:
    name = lab_name("e2e")
    settings = LabSettings(name=name, delays=QUICK_DELAYS)
    with build(settings) if request.param == ENI else elastic_ip_pair.build(name) as pair:
        yield pair


@pytest.fixture
def pair(built: PairUnderTest) -> Iterator[PairUnderTest]:
    yield from lent(built)
