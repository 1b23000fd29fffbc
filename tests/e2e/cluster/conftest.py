# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster shared by most end-to-end tests: deployed once per process by the playbook, healthy before each test."""

from __future__ import annotations

import signal
import sys
from collections.abc import Iterator

import pytest
from names import WORKER, lab_name, purge_labs_of_this_run
from pair_under_test import PairUnderTest, build, lent

from lab import ROOT
from lab.lab import QUICK_DELAYS, LabSettings

sys.path.append(str(ROOT / "tests/agent"))  # for the egress filter's cases and servers


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Run tests with their own lab first, because a process can have only one AWS emulator at a time."""
    items.sort(key=lambda item: "built" in getattr(item, "fixturenames", ()))


def pytest_configure() -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # clean up after SIGTERM as after Ctrl-C


def pytest_unconfigure() -> None:
    if not WORKER:
        purge_labs_of_this_run()


@pytest.fixture(scope="session")
def built() -> Iterator[PairUnderTest]:
    with build(LabSettings(name=lab_name("e2e"), delays=QUICK_DELAYS)) as pair:
        yield pair


@pytest.fixture
def pair(built: PairUnderTest) -> Iterator[PairUnderTest]:
    yield from lent(built)
