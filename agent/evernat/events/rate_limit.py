# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limit the notifications about an action that keeps failing, because the cluster retries it without end."""

from __future__ import annotations

import contextlib
import time

from evernat.events import spool

LIMIT = 3  # notifications about the same action on this node
WINDOW_SECONDS = 3600.0


def admit(resource: str, task: str) -> bool:
    """Count a notification about a failed action, and return whether it is within the limit."""
    path = f"{spool.FALLBACK_DIR}/{resource}.{task}.sent"  # the monotonic times of the last notifications
    now = time.monotonic()
    recent = [at for at in _read(path) if now - at < WINDOW_SECONDS]
    if len(recent) >= LIMIT:
        return False
    with contextlib.suppress(OSError), open(path, "w", encoding="ascii") as file:
        file.write(" ".join(map(str, [*recent, now])))
    return True


def _read(path: str) -> list[float]:
    try:
        with open(path, encoding="ascii") as file:
            return [float(word) for word in file.read().split()]
    except (OSError, ValueError):
        return []
