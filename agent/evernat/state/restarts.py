# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track systemd units that still run their old version after a Debian package upgrade.

The policy-rc.d hook (lifecycle/policy_rc.py) keeps an upgrade from restarting the cluster's daemons, and records each
skipped restart here. `evernat status` reports those that are still pending.
"""

from __future__ import annotations

RESTARTS_FILE = "/run/evernat-restarts"  # lines of "UNIT PID"
DAEMONS = {  # unit: process name
    "corosync.service": "corosync",
    "pacemaker.service": "pacemakerd",
    "conntrackd.service": "conntrackd",
    "conntrackd-2.service": "conntrackd",
}


def record(unit: str, process: str) -> None:
    """Record that a unit needs a restart. `process` is the PID of its daemon."""
    with open(RESTARTS_FILE, "a") as file:
        file.write(f"{unit} {process}\n")


def waiting() -> list[str]:
    """Return the recorded units whose old process is still running."""
    try:
        with open(RESTARTS_FILE) as file:
            recorded = [line.split() for line in file if len(line.split()) == 2]
    except OSError:
        return []
    return [unit for unit, process in recorded if unit in DAEMONS and _name_of(process) == DAEMONS[unit]]


def _name_of(process: str) -> str:
    try:
        with open(f"/proc/{process}/comm") as file:
            return file.read().strip()
    except OSError:
        return ""
