# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add up the traffic of connections by client and by destination, for `evernat top`. No I/O.

Memory depends on the number of open connections, and not on how many close during a sample.
"""

from __future__ import annotations

import functools

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from evernat.kernel.conntrack import Connection

MAX_ADDRESSES = 10_000  # for each table; together they then take about 8 MiB


class AddressTraffic:
    """The traffic of one client or destination. The attribute names are JSON keys.

    sent, received: bytes, from the client's point of view.
    connections: open at the end of the sample.
    new: opened during the sample.
    so_far: bytes over the whole lifetime of the open connections.
    """

    def __init__(self) -> None:
        self.sent = self.received = self.packets = self.connections = self.new = self.so_far = 0

    @property
    def bytes(self) -> int:
        return self.sent + self.received


class Table(dict[bytes, AddressTraffic]):
    """The traffic by address. It is exact until `trim` finds too many addresses.

    `trim` is the Space-Saving algorithm in batches. An address with more than 2 / limit of all traffic always stays.

    by: the attribute of AddressTraffic that decides which addresses stay.
    max_error: how much of that attribute an address can lack, or None if no address was dropped.
    """

    def __init__(self, by: str, limit: int) -> None:
        super().__init__()
        self.by = by
        self.limit = limit
        self.max_error: int | None = None
        self._errors: dict[bytes, int] = {}  # what each address that survived the last trim can lack

    def __missing__(self, address: bytes) -> AddressTraffic:
        share = self[address] = AddressTraffic()
        return share

    def trim(self) -> None:
        """Drop the smaller half of the addresses if there are more than the limit."""
        if len(self) <= self.limit:
            return
        ranked = sorted(self, key=self._upper_bound, reverse=True)
        kept, dropped = ranked[: self.limit // 2], ranked[self.limit // 2 :]
        max_error = self._upper_bound(dropped[0])
        self._errors = {address: self._error(address) for address in kept}
        self.max_error = max_error
        for address in dropped:
            del self[address]

    def _error(self, address: bytes) -> int:
        return self._errors.get(address, self.max_error or 0)

    def _upper_bound(self, address: bytes) -> int:
        counted: int = getattr(self[address], self.by)
        return counted + self._error(address)


class Traffic:
    """All client traffic between two dumps of the conntrack table.

    service_of: maps a client address to its service name, or to None if it is not a client of this node.
    by, count: the sort key and the number of rows that will be shown.
    """

    def __init__(
        self,
        before: Iterable[Connection],
        service_of: Callable[[bytes], str | None],
        by: str = "bytes",
        count: int = 0,
    ) -> None:
        by = "new" if by == "connections" else by  # open connections are added last, and never dropped
        limit = max(MAX_ADDRESSES, 2 * count)
        self.clients = Table(by, limit)
        self.destinations = Table(by, limit)
        self.all = AddressTraffic()
        self.uncounted = 0
        self.missed = 0  # connections that disappeared without a destroy event
        self.services: set[str] = set()  # those with clients in the sample
        self.names: dict[str, str] = {}  # the latest server name at each address, from the egress filter
        self.service_of = functools.lru_cache(MAX_ADDRESSES)(service_of)
        self._before = {
            key: (entry_id, counts) for key, entry_id, client, _unused, counts in before if self._is_client(client)
        }
        self._ended: dict[bytes, bytes] = {}

    def _is_client(self, address: bytes) -> bool:
        service = self.service_of(address)
        if service is not None:
            self.services.add(service)
        return service is not None

    def end(self, ended: Iterable[Connection], is_early: bool = False) -> None:
        """Add closed connections. is_early: they closed during the first dump, which may have missed old ones."""
        for key, entry_id, client, server, counts in ended:
            if self._is_client(client) and not (is_early and key not in self._before):
                self._add(key, entry_id, client, server, counts, 0)
                self._before.pop(key, None)
                self._ended[key] = entry_id
        self.clients.trim()
        self.destinations.trim()

    def forget_ended(self) -> None:
        """Forget which connections have closed so far. Call this only before the second dump, which may list them."""
        self._ended.clear()

    def close(self, after: Iterable[Connection]) -> None:
        """Add the connections of the second dump, except those that closed during it and are already counted."""
        self.missed = len(self._before)
        for key, entry_id, client, server, counts in after:
            if self._is_client(client) and self._ended.get(key) != entry_id:
                self._add(key, entry_id, client, server, counts, 1)
                self.missed -= key in self._before

    def _add(
        self,
        key: bytes,
        entry_id: bytes,
        client: bytes,
        server: bytes,
        counts: tuple[int, int, int, int] | None,
        is_open: int,
    ) -> None:
        known, before = self._before.get(key, (b"", None))
        is_new = known != entry_id
        if counts is None:
            self.uncounted += 1
            counts = (0, 0, 0, 0)
        packets_out, sent, packets_in, received = counts
        packets, so_far = packets_out + packets_in, sent + received
        if before is not None and not is_new:
            sent, received, packets = sent - before[1], received - before[3], packets - before[0] - before[2]
        for share in (self.clients[client], self.destinations[server], self.all):
            share.sent += sent
            share.received += received
            share.packets += packets
            share.new += is_new
            if is_open:
                share.connections += 1
                share.so_far += so_far
