# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate a unique lab name for each parallel test worker. The name identifies the test run."""

from __future__ import annotations

import os

from lab.lab import RUN, purge

WORKER = os.environ.get("PYTEST_XDIST_WORKER", "")  # gw0, gw1, ...; empty without parallel workers


def lab_name(kind: str) -> str:
    """Return a lab name that is unique to this process. It contains the PID of the main pytest process."""
    run = os.getppid() if WORKER else os.getpid()
    return f"{kind}of{run}{WORKER}"


def purge_labs_of_this_run() -> None:
    """Remove the labs of workers that were killed during cleanup. Call this after they have exited."""
    for claim in RUN.glob(f"*of{os.getpid()}gw*.lock"):
        purge(claim.stem)
        claim.unlink(missing_ok=True)
