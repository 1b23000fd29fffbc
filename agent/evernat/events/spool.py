# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""On-disk queue of cluster events: one JSON file per event, in one directory per target (webhook or SNS topic).

Pacemaker's alert agent, the health check and the Spot interruption handler add events, such as a failover.
`evernat deliver` sends and removes them.
"""

from __future__ import annotations

import contextlib
import json
import os
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any


SETTINGS_FILE = "/etc/evernat/events.json"  # written by the monitoring role; without it, nothing is sent
SPOOL_DIR = "/var/lib/evernat/events"
MAX_FILES = 1000  # per target; the oldest are dropped first
WEBHOOK, TOPIC = "webhook", "topic"  # target names: keys in SETTINGS_FILE and subdirectories of SPOOL_DIR


def read_settings() -> dict[str, Any]:
    """Return the notification settings, or {} if notifications are not configured.

    The keys are `pair` (the cluster name), `host`, `region`, and optionally `webhook`, `token` and `topic`.
    """
    try:
        with open(SETTINGS_FILE, encoding="utf-8") as file:
            settings = json.load(file)
    except (OSError, ValueError):
        return {}
    return settings if isinstance(settings, dict) else {}


def enqueue(event: Mapping[str, Any], target: str) -> None:
    """Queue an event for one target. If the disk is full, the event appears only in the journal."""
    with contextlib.suppress(OSError):
        queued_files = waiting(target)
        for old in queued_files[: max(0, len(queued_files) - MAX_FILES + 1)]:
            os.unlink(old)
        name = f"{time.time_ns()}-{os.getpid()}.json"
        with open(f"{SPOOL_DIR}/{name}", "w", encoding="utf-8") as file:  # renamed into the queue once complete
            json.dump(event, file)
        os.rename(f"{SPOOL_DIR}/{name}", f"{SPOOL_DIR}/{target}/{name}")


def enqueue_for_all(event: Mapping[str, Any], settings: Mapping[str, Any]) -> None:
    """Queue an event for every configured target."""
    for target in (WEBHOOK, TOPIC):
        if settings.get(target):
            enqueue(event, target)


def waiting(target: str) -> list[str]:
    """Return the paths of a target's undelivered events, oldest first."""
    try:
        names = sorted(os.listdir(f"{SPOOL_DIR}/{target}"))
    except OSError:
        return []
    return [f"{SPOOL_DIR}/{target}/{name}" for name in names if name.endswith(".json")]
