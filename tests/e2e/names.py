# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate a unique lab name for each parallel test worker. The name identifies the test run."""

from __future__ import annotations

import os

from lab.lab import RUN, purge

WORKER = os.environ.get("PYTEST_XDIST_WORKER", "")  # gw0, gw1, ...; empty where one process does it all


def lab_name(kind: str) -> str:
    """A lab's name: no other process has it. The run is the process that started the workers."""
    run = os.getppid() if WORKER else os.getpid()
    return f"{kind}of{run}{WORKER}"


def purge_labs_of_this_run() -> None:
    """Remove what workers left that were ended in the middle of their clean-up. To be called when they are gone."""
    for claim in RUN.glob(f"*of{os.getpid()}gw*.lock"):
        purge(claim.stem)
        claim.unlink(missing_ok=True)
