# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run address checks in threads, and wake the main loop for their results."""

from __future__ import annotations

import os
import threading
from collections import deque
from typing import TYPE_CHECKING

from evernat.egress.decision import UNVERIFIED

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.egress.proof import Claim


class Workers:
    """One thread per check; verifier.py limits their number. `fileno` is readable while results are waiting."""

    def __init__(self, check: Callable[[Claim], str]) -> None:
        self._check = check
        self._results: deque[tuple[Claim, str]] = deque()
        self._reader, self._writer = os.pipe()

    def fileno(self) -> int:
        return self._reader

    def start(self, claim: Claim) -> None:
        threading.Thread(target=self._run, args=(claim,), daemon=True).start()

    def results(self) -> list[tuple[Claim, str]]:
        return [self._results.popleft() for _byte in os.read(self._reader, 1024)]

    def _run(self, claim: Claim) -> None:
        reason = UNVERIFIED
        try:
            reason = self._check(claim)
        finally:
            self._results.append((claim, reason))
            os.write(self._writer, b".")
