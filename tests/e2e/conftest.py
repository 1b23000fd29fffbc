# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save the logs of a failed test's lab. Remove all labs at the end, also after SIGTERM or the crash of a worker."""

from __future__ import annotations

import re
import signal
from collections.abc import Generator

import pytest

from lab.lab import Lab
from lab.logs import save_logs
from tests.support.e2e.names import WORKER, purge_labs_of_this_run


def pytest_configure() -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # clean up after SIGTERM as after Ctrl-C


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Function) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and report.when == "call":
        candidates = (getattr(fixture, "lab", fixture) for fixture in item.funcargs.values())
        for lab in {each for each in candidates if isinstance(each, Lab) and each.hosts}:
            folder = save_logs(lab, re.sub(r"\W+", "_", item.name))
            report.sections.append(("Logs of the lab", str(folder)))
    return report


def pytest_unconfigure() -> None:
    if not WORKER:
        purge_labs_of_this_run()
