# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Account fixtures for the conformance tests: an emulated account per file, or real AWS (real_account.py)."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from tests.support.emulator.conformance import Account, account
from tests.support.emulator.real_account import RealAccount, note

LAUNCHES = int(os.environ.get("CONFORMANCE_LAUNCHES") or 0)
ON_AWS = ("account", "real")  # a test that starts its own emulator confirms nothing


@pytest.fixture(scope="module")
def server() -> Iterator[Account]:
    if not LAUNCHES:
        with account() as made:
            yield made
        return
    real = RealAccount(LAUNCHES)
    try:
        yield real
    finally:
        real.remove()


@pytest.fixture
def aws(server: Account, request: pytest.FixtureRequest) -> Account:
    if isinstance(server, RealAccount):
        request.node.user_properties.append(ON_AWS)
    server.fill()
    return server


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if ON_AWS in report.user_properties and report.when == "call" and not report.skipped:
        note([report.nodeid] * report.passed, [report.nodeid] * report.failed)
