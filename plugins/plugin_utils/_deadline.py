# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A question that may take longer than anybody wants to wait. PRIVATE to the collection."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any


def call_with_timeout(seconds: float, ask: Callable[[], Any]) -> Any:
    """What `ask` returns, or None if it fails or takes longer: a name server knows no deadline."""
    found: list[Any] = []

    def try_it() -> None:
        try:
            found.append(ask())
        except Exception:  # whatever it is, there is no answer
            return

    asking = threading.Thread(target=try_it, daemon=True)
    asking.start()
    asking.join(seconds)
    return found[0] if found else None
