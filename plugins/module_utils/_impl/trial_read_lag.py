# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How old EC2's answers are: a value is changed, and asked for again and again. PRIVATE to the collection."""

from __future__ import annotations

from typing import Any, Callable, Optional

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import Clock

CHANGES = 5
INTERVAL = 0.1  # seconds between two questions
SHOWN_SECONDS = 30.0  # that a change may take to be shown
WATCHED_SECONDS = 3.0  # after that, in which an old answer may still come


def measure(
    clock: Clock, deadline: float, what: str, change: Callable[[int], Any], ask: Callable[[], Any]
) -> dict[str, Any]:
    """Change a value some times, as long as there is time.

    change: gives it a new value, by the number of the change, and returns that. ask: returns what EC2 tells.
    """
    shown: list[float] = []
    old: list[float] = []
    times = 0
    while times < CHANGES and clock.now() + WATCHED_SECONDS < deadline:
        times += 1
        wanted, changed = change(times), clock.now()
        first = _until_shown(clock, min(deadline, changed + SHOWN_SECONDS), wanted, ask)
        if first is not None:
            shown.append(first - changed)
            old.append(_oldest_after(clock, first, wanted, ask, changed))
    return {
        "what": what,
        "n": times,
        "not_shown": times - len(shown),
        "longest_until_shown_s": _longest(shown),
        "longest_old_after_new_s": _longest(old),
    }


def _until_shown(clock: Clock, deadline: float, wanted: Any, ask: Callable[[], Any]) -> Optional[float]:
    """The moment of the first new answer."""
    while clock.now() < deadline:
        if ask() == wanted:
            return clock.now()
        clock.sleep(INTERVAL)
    return None


def _oldest_after(clock: Clock, first: float, wanted: Any, ask: Callable[[], Any], changed: float) -> float:
    """How long ago the value had been changed when EC2 told the old one for the last time. 0 if it never did."""
    age = 0.0
    while clock.now() < first + WATCHED_SECONDS:
        asked = clock.now()
        if ask() != wanted:
            age = asked - changed
        clock.sleep(INTERVAL)
    return age


def _longest(seconds: list[float]) -> Optional[float]:
    return round(max(seconds), 2) if seconds else None
