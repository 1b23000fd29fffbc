# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which NAT node is active, by checking this node's interfaces and by sending pings.

The pings go to the other nodes and to the floating ENI, the network interface that moves to the active node.
The watcher (each node's monitoring daemon) probes continuously; `evernat move` uses the same probes.
"""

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


PRIMARY_CACHE_SECONDS = 5.0  # how long the primary interface's details and the ICMP sockets are reused


class Probes:
    """A local check of whether this node is active, and ICMP probes of the peer over the primary interface.

    hosts: the primary addresses of all cluster nodes, including this one.
    """

    def __init__(self, settings: Settings | WatchSettings, hosts: Sequence[str] = ()) -> None:
        self._settings: Any = settings  # is_here() needs the watcher's settings, which determine the topology
        self._hosts = hosts
        self._kernel: Netlink | None = None
        self._echoes: list[icmp.Echo] = []  # one ICMP socket per target; the first is for the floating ENI
        self._echoes_until = 0.0  # when to reopen the sockets

    def is_here(self) -> bool | None:
        """Return whether this node is active, or None if the netlink query failed."""
        try:
            if self._kernel is None:
                self._kernel = Netlink()
            return bool(mode_of(self._settings).is_here(self._settings, self._kernel))
        except OSError:
            self._kernel = None
            return None

    def ask(self, until: float) -> tuple[bool, bool]:
        """Return whether the ENI and another node replied. Wait for the ENI no later than `until` (monotonic)."""
        try:
            self._open()
            if not self._echoes:
                return False, False
            eni, *others = self._echoes
            eni.send()
            for other in others:
                with contextlib.suppress(OSError):  # an unreachable node must not mask the ENI's reply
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
            self._echoes_until = now + PRIMARY_CACHE_SECONDS


def pause(until: float) -> None:
    left = until - time.monotonic()
    if left > 0:
        time.sleep(left)
