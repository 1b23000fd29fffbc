# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A call that takes long, in a thread: the watcher's rounds go on, and one of them takes what it returned."""

from __future__ import annotations

import threading
from typing import TYPE_CHECKING, Generic, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable

Result = TypeVar("Result")


class Background(Generic[Result]):
    """One call at a time. Its result counts only while the service is where it was as the call began."""

    def __init__(self) -> None:
        self.thread: threading.Thread | None = None  # None: the next call may begin
        self._here = False
        self._result: Result | None = None

    def begin(self, here: bool, call: Callable[[], Result]) -> None:
        """here: the service is on this host. call: raises nothing."""
        self._here, self._result = here, None
        self.thread = threading.Thread(target=self._run, args=(call,), daemon=True)
        self.thread.start()

    def _run(self, call: Callable[[], Result]) -> None:
        self._result = call()

    def take(self, here: bool) -> Result | None:
        """The result, once; None if there is none yet, or none that counts."""
        if self.thread is None or self.thread.is_alive():
            return None
        self.thread = None
        return self._result if here == self._here else None
