# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Account fixtures for the conformance tests: an emulated account per file, or real AWS (real_account.py)."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest
from conformance import Account, account
from real_account import RealAccount, note

LAUNCHES = int(os.environ.get("CONFORMANCE_LAUNCHES") or 0)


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
def aws(server: Account) -> Account:
    server.fill()
    return server


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if LAUNCHES and report.when == "call" and "test_conformance_" in report.nodeid and not report.skipped:
        note([report.nodeid] * report.passed, [report.nodeid] * report.failed)
