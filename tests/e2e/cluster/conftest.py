# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster shared by most end-to-end tests: deployed once per process by the playbook, healthy before each test."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab.lab import QUICK_DELAYS, LabSettings
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest, build, lent


@pytest.fixture(scope="package")
def built() -> Iterator[PairUnderTest]:
    with build(LabSettings(name=lab_name("e2e"), delays=QUICK_DELAYS)) as pair:
        yield pair


@pytest.fixture
def pair(built: PairUnderTest) -> Iterator[PairUnderTest]:
    yield from lent(built)
