# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a start will want to know is asked in the background, while the rest of it is loaded."""

from __future__ import annotations

import threading
import time
from typing import TYPE_CHECKING, Generic, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable

Result = TypeVar("Result")

HOLDS = 1.0  # seconds for which an answer, or silence, is taken for true


class Prefetch(Generic[Result]):
    """Asks from now on, in a thread."""

    def __init__(self, ask: Callable[[], Result], now: Callable[[], float] = time.monotonic) -> None:
        self._ask = ask
        self._now = now
        self._heard: list[Result] = []  # empty: nothing is known
        self._until = 0.0
        self._thread: threading.Thread | None = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        try:
            heard = self._ask()
        except Exception:  # whoever wants to know asks again, and is told then
            return
        self._until = self._now() + HOLDS
        self._heard.append(heard)

    def __call__(self) -> Result:
        """The first time what was asked early, unless that failed or is long ago; then asks anew."""
        if self._thread is not None:
            self._thread.join()
            self._thread = None
            if self._heard and self._now() < self._until:
                return self._heard[0]
        return self._ask()
