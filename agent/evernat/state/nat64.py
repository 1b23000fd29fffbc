# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read whether NAT64 is on, and store the health of this node's translator.

The role variable cluster_nat64 is a file and not a resource parameter. Changing it therefore makes Pacemaker reload or
restart nothing, and each node gets it together with its own translator.
"""

from __future__ import annotations

import contextlib
import os
import time

INTERFACES_FILE = "/etc/evernat/nat64-interfaces"  # exists only while NAT64 is on
HEALTH_FILE = "/run/evernat-nat64.health"
HEALTH_VALID_SECONDS = 30.0
NEW_SECONDS = 600.0  # time for a deployment to configure the other nodes and to create the routes


class Health:
    """The watcher's latest result.

    problem: why this node cannot translate, or "".
    since: when the translator last failed or recovered, in monotonic seconds.
    repairs: how often the watcher has repaired NAT64 since the boot.
    is_unstable: it has done so repeatedly within the last minutes.
    """

    def __init__(self, problem: str = "", since: float = 0.0, repairs: int = 0, is_unstable: bool = False) -> None:
        self.problem = problem
        self.since = since
        self.repairs = repairs
        self.is_unstable = is_unstable


def is_on() -> bool:
    return os.path.exists(INTERFACES_FILE)


def is_new() -> bool:
    """Return whether NAT64 was turned on so recently that its routes may not exist yet."""
    try:
        return abs(time.time() - os.stat(INTERFACES_FILE).st_mtime) < NEW_SECONDS
    except OSError:
        return False


def interfaces() -> list[str]:
    """Return the IDs of the cluster's ENIs for client traffic, or an empty list if NAT64 is off."""
    try:
        with open(INTERFACES_FILE, encoding="ascii") as file:
            return file.read().split()
    except (OSError, ValueError):
        return []


def read_health(max_age: float = HEALTH_VALID_SECONDS) -> Health | None:
    """Return the translator's health, or None if NAT64 is off or no watcher has checked it recently."""
    if not is_on():
        return None
    with contextlib.suppress(OSError, ValueError), open(HEALTH_FILE, encoding="utf-8") as file:
        at, since, repairs, is_unstable = file.readline().split()[:4]
        if abs(time.monotonic() - float(at)) <= max_age:
            return Health(file.readline().strip(), float(since), int(repairs), is_unstable == "1")
    return None


def write_health(health: Health) -> None:
    """Replace the stored health, which all users may read. If /run is full, it expires instead."""
    with contextlib.suppress(OSError):
        with open(f"{HEALTH_FILE}.new", "w", encoding="utf-8") as file:
            file.write(f"{time.monotonic():.1f} {health.since:.1f} {health.repairs} {health.is_unstable:d}\n")
            file.write(f"{health.problem}\n")
            os.fchmod(file.fileno(), 0o644)
        os.replace(file.name, HEALTH_FILE)


def forget_health() -> None:
    with contextlib.suppress(OSError):
        os.unlink(HEALTH_FILE)
