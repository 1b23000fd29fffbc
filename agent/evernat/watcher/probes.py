# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What can be seen from here: the interface's link, its answers, and those of the other host."""

from __future__ import annotations

import contextlib
import time

from evernat.kernel import icmp, netconfig
from evernat.kernel.netlink import Netlink
from evernat.watcher.modes.select import mode_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence
    from typing import Any

    from evernat.resources.settings import Settings
    from evernat.watcher.settings import Settings as WatchSettings


PRIMARY_SECONDS = 5.0  # how long what is known of the primary link is taken for true


class Probes:
    """What can be seen from here: whether this host serves; else, by the primary link, the answers of who does.

    hosts: the cluster's hosts' own addresses, this one's among them.
    """

    def __init__(self, settings: Settings | WatchSettings, hosts: Sequence[str] = ()) -> None:
        self._settings: Any = settings  # only a watcher's know the kind of the service
        self._hosts = hosts
        self._kernel: Netlink | None = None
        self._echoes: list[icmp.Echo] = []  # the first is the ENI's
        self._echoes_until = 0.0

    def is_here(self) -> bool | None:
        """None if the kernel did not tell."""
        try:
            if self._kernel is None:
                self._kernel = Netlink()
            return bool(mode_of(self._settings).is_here(self._settings, self._kernel))
        except OSError:
            self._kernel = None
            return None

    def ask(self, until: float) -> tuple[bool, bool]:
        """Whether the ENI answers, and whether another host does; waits for the ENI, until a monotonic time at most."""
        try:
            self._open()
            if not self._echoes:
                return False, False
            eni, *others = self._echoes
            eni.send()
            for other in others:
                with contextlib.suppress(OSError):  # an unreachable host must not hide the ENI's answer
                    other.send()
            answered = eni.answered(max(0.0, until - time.monotonic()))
            return eni.drain() or answered, any(other.drain() for other in others)
        except OSError:
            self._echoes_until = 0.0  # the primary link may have changed
            return False, False

    def _open(self) -> None:
        now = time.monotonic()
        if self._echoes and now < self._echoes_until:
            return
        while self._echoes:
            self._echoes.pop().close()
        source = netconfig.read_primary(self._settings.mac_address)
        if source is not None:
            for target in [self._settings.ip_elsewhere, *(each for each in self._hosts if each != source.ip)]:
                self._echoes.append(icmp.Echo(source, target))
            self._echoes_until = now + PRIMARY_SECONDS


def pause(until: float) -> None:
    left = until - time.monotonic()
    if left > 0:
        time.sleep(left)
