# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove the labs of the end-to-end tests, also after SIGTERM or the crash of a worker."""

from __future__ import annotations

import signal

from tests.support.e2e.names import WORKER, purge_labs_of_this_run


def pytest_configure() -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # clean up after SIGTERM as after Ctrl-C


def pytest_unconfigure() -> None:
    if not WORKER:
        purge_labs_of_this_run()
