# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Events that wait to be sent, as files, and the settings that say to whom."""

from __future__ import annotations

import contextlib
import json
import os
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any


SETTINGS = "/etc/evernat/events.json"  # written by the role monitoring; without it nobody is told
FOLDER = "/var/lib/evernat/events"
MOST = 1000  # files; the oldest go first
WEBHOOK, TOPIC = "webhook", "topic"  # names of settings and of the spool's folders


def read_settings() -> dict[str, Any]:
    """pair, host, region, and what is used of webhook, token and topic; empty where nobody is to be told."""
    try:
        with open(SETTINGS, encoding="utf-8") as file:
            settings = json.load(file)
    except (OSError, ValueError):
        return {}
    return settings if isinstance(settings, dict) else {}


def enqueue(event: Mapping[str, Any], target: str) -> None:
    """Keep an event until `deliver` has told a target. Where there is no room, it is in the journal alone."""
    with contextlib.suppress(OSError):
        files = waiting(target)
        for old in files[: max(0, len(files) - MOST + 1)]:
            os.unlink(old)
        name = f"{time.time_ns()}-{os.getpid()}.json"
        with open(f"{FOLDER}/{name}", "w", encoding="utf-8") as file:  # not in the target's folder before it is whole
            json.dump(event, file)
        os.rename(f"{FOLDER}/{name}", f"{FOLDER}/{target}/{name}")


def enqueue_for_all(event: Mapping[str, Any], settings: Mapping[str, Any]) -> None:
    """For each target that there is."""
    for target in (WEBHOOK, TOPIC):
        if settings.get(target):
            enqueue(event, target)


def waiting(target: str) -> list[str]:
    """What a target has not been told yet, the oldest first."""
    try:
        names = sorted(os.listdir(f"{FOLDER}/{target}"))
    except OSError:
        return []
    return [f"{FOLDER}/{target}/{name}" for name in names if name.endswith(".json")]
