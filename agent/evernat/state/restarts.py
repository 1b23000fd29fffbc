# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The units that still run what was there before an upgrade of Debian's packages."""

from __future__ import annotations

FILE = "/run/evernat-restarts"  # a unit and its process, one a line
DAEMONS = {  # unit: its process
    "corosync.service": "corosync",
    "pacemaker.service": "pacemakerd",
    "conntrackd.service": "conntrackd",
    "conntrackd-2.service": "conntrackd",
}


def record(unit: str, process: str) -> None:
    """process: its number."""
    with open(FILE, "a") as file:
        file.write(f"{unit} {process}\n")


def waiting() -> list[str]:
    """Those that were noted, and run on."""
    try:
        with open(FILE) as file:
            noted = [line.split() for line in file if len(line.split()) == 2]
    except OSError:
        return []
    return [unit for unit, process in noted if unit in DAEMONS and _name_of(process) == DAEMONS[unit]]


def _name_of(process: str) -> str:
    try:
        with open(f"/proc/{process}/comm") as file:
            return file.read().strip()
    except OSError:
        return ""
