# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a host's systemd journal."""

from __future__ import annotations

import json
import time
from collections.abc import Iterable
from dataclasses import dataclass

CLOCK_SECONDS = 120.0  # by which this machine's wall clock may be set, or run ahead, while a lab is watched


@dataclass(frozen=True)
class Entry:
    """One line of a journal; `moment` is in monotonic seconds."""

    moment: float
    source: str
    text: str


def since(moment: float) -> str:
    """journalctl's option for what came after a monotonic moment, or a bit earlier: it knows the wall clock alone."""
    return f"--since=@{time.time() - (time.monotonic() - moment) - CLOCK_SECONDS:.3f}"


def entries(lines: Iterable[str]) -> list[Entry]:
    """The entries of `journalctl --output=json` that are text."""
    found = []
    for line in lines:
        entry = json.loads(line)
        text = entry.get("MESSAGE")
        if isinstance(text, str):
            moment = int(entry["__MONOTONIC_TIMESTAMP"]) / 1e6
            found.append(Entry(moment, entry.get("SYSLOG_IDENTIFIER", ""), text))
    return found
