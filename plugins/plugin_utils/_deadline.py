# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Limit the wait for a blocking call on the control node, such as a DNS lookup. PRIVATE to the collection."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any


def call_with_timeout(seconds: float, function: Callable[[], Any]) -> Any:
    """Return the function's result, or None on an error or timeout. Use a thread, as DNS lookups take no timeout."""
    results: list[Any] = []

    def run() -> None:
        try:
            results.append(function())
        except Exception:  # any failure means no result
            return

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    thread.join(seconds)
    return results[0] if results else None
