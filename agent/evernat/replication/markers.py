# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Marker files in /run through which the resource agent and the monitoring daemon share replication state.

The replica is the standby's copy of the active node's conntrack table. The agent's start action (commit.py) records
when it loaded the replica into the kernel. The daemon (follower.py) records whether the replica is complete.

A node that handles several Elastic IPs has markers for each. The argument `service` selects one by its allocation ID.
"""

from __future__ import annotations

import contextlib
import os

# Holds the monotonic time of the last start action. While this file exists, the kernel may have client connections.
START_TIME_FILE = "/run/evernat-connections"
# Holds "1" if the replica is complete, otherwise "0". The start action logs the value.
REPLICA_COMPLETE_FILE = "/run/evernat-replica"


def path_for(service: str, path: str) -> str:
    """Return the path of one Elastic IP's marker, or `path` itself if `service` is empty."""
    return f"{path}-{service}" if service else path


def is_replica_complete(service: str = "") -> bool:
    """Return whether the replica is recorded as complete; False if there is no record."""
    try:
        with open(path_for(service, REPLICA_COMPLETE_FILE), "rb") as file:
            return file.read().strip() == b"1"
    except OSError:
        return False


def record_start_time(began: float, service: str = "") -> None:
    """Record the monotonic time at which the start action began.

    If /run is full, leave no marker: keeping live connections matters more than clearing stale ones.
    """
    for path in dict.fromkeys((START_TIME_FILE, path_for(service, START_TIME_FILE))):
        try:
            write(path, str(began))
        except OSError:
            with contextlib.suppress(OSError):
                os.unlink(path)  # an empty marker would make the daemon flush the new conntrack entries


def read_start_time(service: str = "") -> float | None:
    """Return when the service's last start began here (any service's, if none is given); None without a marker.

    Raise ValueError or OSError if the marker is unreadable.
    """
    try:
        with open(path_for(service, START_TIME_FILE)) as file:
            return float(file.read())
    except FileNotFoundError:
        return None


def write(path: str, text: str) -> None:
    with open(path, "w") as file:
        file.write(text)
