# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Troubles as events: one that lasts is told, and so is its end. Of all hosts, one tells it.

Pacemaker's alerts say what happened. They do not say that nobody serves, or that a maintenance mode was forgotten.
"""

from __future__ import annotations

import json
import os
import time

from evernat.events import alert, spool
from evernat.health import catalog, snapshot, troubles

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from typing import Any

    from evernat.health.catalog import Trouble
    from evernat.health.snapshot import Snapshot

    Memory = dict[str, dict[str, Any]]  # by the trouble: since when, seen last (monotonic seconds), told, event


FILE = "/run/evernat-troubles"
LASTS = {catalog.CRITICAL: 30.0, catalog.WARNING: 120.0}  # seconds, as for the alerts of evernat.rules.yml
OVER = 60.0  # seconds without it, after which it is over
BEGIN, END = "trouble", "trouble-over"


def queue_events(surveys: Sequence[Snapshot]) -> None:
    """What is new goes to the journal and into the spool. Raises OSError."""
    ours = (each for each in troubles.find_all(surveys) if each.level != catalog.INFO and _is_ours(each, surveys))
    present = {_name(each): _event(each, surveys[0]) for each in ours}
    memory, new = follow(_recall(), present, time.monotonic())
    with open(f"{FILE}.new", "w", encoding="utf-8") as file:
        json.dump(memory, file)
    os.replace(f"{FILE}.new", FILE)
    settings = spool.read_settings()
    for event in new:
        alert.to_journal(
            {
                "MESSAGE": event["text"],
                "PRIORITY": str(alert.NOTICE if event["event"] == END else alert.WARNING),
                "SYSLOG_IDENTIFIER": "evernat",
                "EVERNAT_EVENT": event["event"],
                "EVERNAT_HOST": event["host"],
            }
        )
        spool.enqueue_for_all({"pair": settings.get("pair"), "at": int(time.time()), **event}, settings)


def follow(memory: Memory, present: Mapping[str, dict[str, Any]], now: float) -> tuple[Memory, list[dict[str, Any]]]:
    """Pure: what is known from now on, and the events that are to be sent. present: an event for each trouble."""
    left: Memory = {}
    new = []
    for name, event in present.items():
        known = memory.get(name, {"since": now, "told": False})
        is_due = not known["told"] and now - known["since"] >= LASTS[event["level"]]
        left[name] = {**known, "seen": now, "told": known["told"] or is_due, "event": event}
        if is_due:
            new.append(event)
    for name, known in memory.items():
        if name not in present and known["told"]:
            if now - known["seen"] < OVER:
                left[name] = known
            else:
                new.append(
                    {**known["event"], "event": END, "text": f"It is over: {known['event']['text']}", "remedy": ""}
                )
    return left, new


def _name(trouble: Trouble) -> str:
    return f"{trouble.kind} {trouble.host} {trouble.service}"


def _event(trouble: Trouble, seen: Snapshot) -> dict[str, Any]:
    return {
        "event": BEGIN,
        "host": trouble.host or seen.name,
        **({"service": trouble.service} if trouble.service else {}),
        "text": f"{trouble.level.upper()} {trouble.kind}: {trouble.text}",
        "kind": trouble.kind,
        "level": trouble.level,
        "remedy": trouble.remedy,
    }


def _is_ours(trouble: Trouble, surveys: Sequence[Snapshot]) -> bool:
    """A host tells of itself. Of the pair, and of a host that is lost, the first one tells that is there."""
    if trouble.kind == catalog.ELSEWHERE:
        return False
    there = [name for name, host in snapshot.hosts_of(surveys).items() if host.online]
    own = surveys[0].name
    return own == (trouble.host if trouble.host in there else next(iter(there), own))


def _recall() -> Memory:
    try:
        with open(FILE, encoding="utf-8") as file:
            return dict(json.load(file))
    except (OSError, ValueError):
        return {}
