# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect Pacemaker daemons that are not running on this node, for the cluster's health report.

pacemakerd normally restarts a daemon that exits. It does not if Corosync was unresponsive at that moment, or if the
daemon has exited 100 times. One missing daemon can disable others: without pacemaker-fenced, pacemaker-controld does
nothing but try to connect to it, and is killed every 47 s as a result (Pacemaker 3.0.0).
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
