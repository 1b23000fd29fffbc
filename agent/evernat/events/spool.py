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

from evernat.events import failures

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any


SETTINGS_FILE = "/etc/evernat/events.json"  # written by the monitoring role; without it, nothing is sent
SPOOL_DIR = "/var/lib/evernat/events"
FALLBACK_DIR = "/run/evernat-events"  # the same layout in memory, used while the disk is full or read-only
MAX_FILES = 1000  # per target; the oldest are dropped first
WEBHOOK, TOPIC = "webhook", "topic"  # target names: keys in SETTINGS_FILE and subdirectories of SPOOL_DIR
TARGET_LABELS = {WEBHOOK: "webhook", TOPIC: "SNS topic"}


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


def targets(settings: Mapping[str, Any]) -> list[str]:
    """Return the names of the configured targets."""
    return [target for target in TARGET_LABELS if settings.get(target)]


def enqueue(event: Mapping[str, Any], target: str) -> None:
    """Queue an event for one target, on disk or else in memory. Record the loss if neither works."""
    queued_files = waiting(target)
    for old in queued_files[: max(0, len(queued_files) - MAX_FILES + 1)]:
        remove(old)
        failures.record(target, f"the queue reached its limit of {MAX_FILES} events", failures.DROPPED)
    try:
        _write(event, SPOOL_DIR, target)
    except OSError as error:
        try:
            _write(event, FALLBACK_DIR, target)
        except OSError:
            failures.record(target, f"cannot write to {SPOOL_DIR}: {error.strerror}", failures.FAILED, failures.DROPPED)


def _write(event: Mapping[str, Any], directory: str, target: str) -> None:
    name = f"{time.time_ns()}-{os.getpid()}.json"
    draft = f"{directory}/{name}"  # renamed into the queue once complete
    try:
        with open(draft, "x", encoding="utf-8") as file:
            os.fchmod(file.fileno(), 0o644)  # hacluster must be able to read root's events, whatever the umask
            json.dump(event, file)
        os.rename(draft, f"{directory}/{target}/{name}")
    except OSError:
        remove(draft)
        raise


def enqueue_for_all(event: Mapping[str, Any], settings: Mapping[str, Any]) -> None:
    """Queue an event for every configured target."""
    for target in targets(settings):
        enqueue(event, target)


def remove(path: str) -> bool:
    """Remove an event's file. Return False if it remains, as on a read-only disk."""
    with contextlib.suppress(OSError):
        os.unlink(path)
    return not os.path.lexists(path)


def waiting(target: str) -> list[str]:
    """Return the paths of a target's queued events, oldest first."""
    paths = []
    for directory in (f"{SPOOL_DIR}/{target}", f"{FALLBACK_DIR}/{target}"):
        with contextlib.suppress(OSError):
            paths += [f"{directory}/{name}" for name in os.listdir(directory) if name.endswith(".json")]
    return sorted(paths, key=os.path.basename)
