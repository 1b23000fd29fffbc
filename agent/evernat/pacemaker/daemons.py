# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect Pacemaker daemons that are not running on this node, for `health.snapshot`.

pacemakerd respawns a daemon that exits, unless it exited while Corosync was briefly unresponsive or has exited 100
times. Without pacemaker-fenced, pacemaker-controld only retries connecting to it and is killed for that every 47 s
(Pacemaker 3.0.0).
"""

from __future__ import annotations

import os

PROC_DIR = "/proc"
PARENT_DAEMON = "pacemakerd"
DAEMONS = (
    "pacemaker-attrd",
    "pacemaker-based",
    "pacemaker-controld",
    "pacemaker-execd",
    "pacemaker-fenced",
    "pacemaker-schedulerd",
)
NAME_LENGTH = 15  # the kernel truncates process names to this length


def missing() -> list[str]:
    """Return the daemons that are not running. The list is empty if pacemakerd itself is not running."""
    running = {_name_of(entry) for entry in os.listdir(PROC_DIR) if entry.isdigit()}
    return [name for name in DAEMONS if name[:NAME_LENGTH] not in running] if PARENT_DAEMON in running else []


def _name_of(process: str) -> str:
    try:
        with open(f"{PROC_DIR}/{process}/comm") as file:
            return file.read().rstrip("\n")
    except (OSError, ValueError):
        return ""  # the process has exited, or its name cannot be decoded
