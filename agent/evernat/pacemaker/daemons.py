# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pacemaker's daemons on this host.

pacemakerd starts one again that has ended. It never does for one that ended while Corosync did not answer for a moment,
or for the hundredth time. Without the fencer, the controller does nothing but try to reach it, and is killed for that
each 47 s (Pacemaker 3.0.0).
"""

from __future__ import annotations

import os

PROC = "/proc"
PARENT = "pacemakerd"
DAEMONS = (
    "pacemaker-attrd",
    "pacemaker-based",
    "pacemaker-controld",
    "pacemaker-execd",
    "pacemaker-fenced",
    "pacemaker-schedulerd",
)
NAME_LENGTH = 15  # of a process, in the kernel


def missing() -> list[str]:
    """Those that do not run while pacemakerd does."""
    running = {_name_of(entry) for entry in os.listdir(PROC) if entry.isdigit()}
    return [name for name in DAEMONS if name[:NAME_LENGTH] not in running] if PARENT in running else []


def _name_of(process: str) -> str:
    try:
        with open(f"{PROC}/{process}/comm") as file:
            return file.read().rstrip("\n")
    except (OSError, ValueError):
        return ""  # it has ended, or has a name that is no text
