# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a slow call in a thread, so that it does not block the main loop of the node's monitoring daemon.

The daemon's checks start a call with `begin` and poll for its result with `take` on later iterations.
"""

from __future__ import annotations

import threading
from typing import TYPE_CHECKING, Generic, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable

Result = TypeVar("Result")


class Background(Generic[Result]):
    """One background call at a time. Its result is discarded if this node became active or standby meanwhile."""

    def __init__(self) -> None:
        self.thread: threading.Thread | None = None  # None while idle: the next call may begin
        self._here = False  # whether this node was active when the call began
        self._result: Result | None = None

    def begin(self, here: bool, call: Callable[[], Result]) -> None:
        """Start `call`, which must not raise. `here` is True if this node is active."""
        self._here, self._result = here, None
        self.thread = threading.Thread(target=self._run, args=(call,), daemon=True)
        self.thread.start()

    def _run(self, call: Callable[[], Result]) -> None:
        self._result = call()

    def take(self, here: bool) -> Result | None:
        """Return the result once. Return None if the call is still running or `here` has changed since `begin`."""
        if self.thread is None or self.thread.is_alive():
            return None
        self.thread = None
        return self._result if here == self._here else None
