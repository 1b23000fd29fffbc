# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect that the active node's conntrackd loses kernel events, so that connections are missing from the replica.

conntrackd resynchronizes with the kernel 30 s after its last overrun. A large commit also overruns the event buffer,
but loader.py repairs that at once, so it is not reported.
"""

from __future__ import annotations

import contextlib

from evernat.replication import conntrackd, markers

INTERVAL = 10.0  # seconds between readings
WARNING_SECONDS = 300.0  # longer than the delay of the alert EvernatWarning, so that a single overrun raises it


class Detector:
    """Reads the overrun counter of the conntrackd with the number `link`, and records when it has increased."""

    def __init__(self, run: conntrackd.CommandRunner, link: int) -> None:
        self._run = run
        self._link = link
        self._count: int | None = None
        self._due = 0.0

    def step(self, is_active: bool, now: float) -> None:
        """Take a reading if one is due. Call this every second, so that no commit goes unnoticed."""
        if not is_active or markers.is_loading(self._link):
            self._count, self._due = None, now + INTERVAL
        elif now >= self._due:
            self._due = now + INTERVAL
            with contextlib.suppress(conntrackd.ReplicaError, OSError):  # the next reading covers this interval too
                self._read(now)

    def _read(self, now: float) -> None:
        output = self._run([conntrackd.COMMAND, "-s", "runtime"], conntrackd.STATISTICS_SECONDS)
        count = conntrackd.read_overruns(output)
        if count is not None and self._count is not None and count > self._count:
            markers.write(markers.OVERRUN_FILE, str(now))
        self._count = count


def is_recent(now: float) -> bool:
    """Return whether an overrun was recorded within WARNING_SECONDS."""
    try:
        with open(markers.OVERRUN_FILE) as file:
            return 0 <= now - float(file.read()) <= WARNING_SECONDS
    except (OSError, ValueError):
        return False
