# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the downtime during a switchover, for `evernat move`."""

from __future__ import annotations

import threading
import time
from typing import TYPE_CHECKING

from evernat.kernel import netconfig
from evernat.watcher.probes import Probes, pause

if TYPE_CHECKING:
    from evernat.resources.settings import Settings

PROBE_SECONDS = 0.1  # between the pings that measure downtime
SILENT_PROBES = 3  # consecutive lost probes that count as downtime rather than packet loss


class DowntimeMeter(threading.Thread):
    """A thread that checks every 100 ms whether either node is active. `without_nat` is the downtime in seconds."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(daemon=True)
        self._config = settings.link_config()
        self._probes = Probes(settings)
        self.without_nat = 0.0
        self.is_over = False

    def run(self) -> None:
        served_at, lost = time.monotonic(), 0
        while not self.is_over:
            until = time.monotonic() + PROBE_SECONDS
            if self._is_here() or self._probes.ask(until)[0]:
                now = time.monotonic()
                self.without_nat += now - served_at if lost >= SILENT_PROBES else 0.0
                served_at, lost = now, 0
            else:
                lost += 1
            pause(until)
        self.without_nat += time.monotonic() - served_at if lost >= SILENT_PROBES else 0.0

    def _is_here(self) -> bool:
        try:
            return not netconfig.is_stopped(netconfig.read_view(self._config), self._config)
        except netconfig.HostError:
            return False
