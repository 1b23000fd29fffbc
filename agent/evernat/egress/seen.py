# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The bounded record of the destinations that clients have used. No I/O. Times are seconds since the epoch."""

from __future__ import annotations

import re
import socket
from collections import Counter, OrderedDict
from typing import TYPE_CHECKING, NamedTuple

from _evernat_core.egress import WEB_PORTS
from evernat.egress.decision import ADDRESS, NO_NAME, PORT, PROTOCOL_NAMES, REASONS, REVOKED, Decision
from evernat.egress.packet import ICMP

if TYPE_CHECKING:
    from collections.abc import Iterable

MAX_ROWS, TRIMMED_ROWS = 12_000, 11_000
MAX_ADDRESSES = 4096
KEEP_SECONDS = 35 * 86400  # long enough for monthly jobs
_LINE = re.compile(r"([\w-]{0,32})\t([\w.:/ -]{1,260})\t(\w+)\t([0-9a-f:.]{3,39})\t(\d{1,18})\t(\d{1,12})\n", re.ASCII)


class Row(NamedTuple):
    """A destination in the syntax of an allow list, with the latest client and time."""

    group: str
    entry: str
    reason: str
    client: str
    connections: int
    last_seen: int

    @property
    def is_network(self) -> bool:
        return " " in self.entry and self.reason != ADDRESS


def parse_row(line: str) -> Row | None:
    """Parse a line of the record, or return None if it is invalid. The result is safe to print."""
    found = _LINE.fullmatch(line)
    if found is None or found[3] not in REASONS:
        return None
    return Row(found[1], found[2], found[3], found[4], int(found[5]), int(found[6]))


def entry_for(decision: Decision) -> str:
    """Return the narrowest entry that lists a connection's destination, or "" if there is none, as for port 0."""
    if decision.reason == ADDRESS:
        return f"{decision.name} {PROTOCOL_NAMES[decision.protocol]}/{decision.port}"
    if decision.name:
        return decision.name if decision.port in WEB_PORTS else f"{decision.name}:{decision.port}"
    address, protocol = socket.inet_ntoa(decision.server), PROTOCOL_NAMES.get(decision.protocol)
    if decision.protocol == ICMP:
        return f"{address} {protocol}"
    number = decision.port if protocol else decision.protocol
    return f"{address} {protocol or 'protocol'}/{number}" if number else ""


def _address_key(decision: Decision, group: str, reason: str) -> str:
    return f"{group}\t{entry_for(decision._replace(name='', reason=reason))}\t{reason}"


class Seen:
    """The record.

    names: the latest name of each server address, for `evernat top`.
    evicted: the number of rows lost to the size limit.
    has_news: a row or name was added since the caller cleared this flag.
    """

    def __init__(self, rows: Iterable[Row] = (), names: Iterable[tuple[str, str]] = ()) -> None:
        self.names = OrderedDict(names)
        self.evicted = 0
        self.has_news = False
        # The two halves of each line, least recently seen first. Strings take less memory than Row objects.
        self._rows = {"\t".join(row[:3]): "\t".join(map(str, row[3:])) for row in rows}

    def add(self, decision: Decision, group: str, count: int, now: float) -> None:
        entry = entry_for(decision)
        if not entry or decision.reason == REVOKED:  # a revoked connection's name is not available
            return
        if decision.reason == ADDRESS:  # the address needs no entry of its own anymore
            for reason in (PORT, NO_NAME):
                self._rows.pop(_address_key(decision, group, reason), None)
        key = f"{group}\t{entry}\t{decision.reason}"
        if before := self._rows.pop(key, ""):
            count += int(before.split("\t")[1])
        else:
            self.has_news = True
        self._rows[key] = f"{decision.client_text}\t{count}\t{int(now)}"
        if len(self._rows) > MAX_ROWS:
            self._trim()

    def identify(self, decision: Decision, group: str, count: int, now: float) -> None:
        """Move connections to an unlisted port from their address's row to their name's."""
        self.add_name(decision)
        key = _address_key(decision, group, PORT)
        if before := self._rows.pop(key, ""):
            client, total, last_seen = before.split("\t")
            if int(total) > count:
                self._rows[key] = f"{client}\t{int(total) - count}\t{last_seen}"
            self.add(decision, group, count, now)

    def add_name(self, decision: Decision) -> None:
        address = socket.inet_ntoa(decision.server)
        self.has_news |= self.names.pop(address, None) is None
        self.names[address] = decision.name
        if len(self.names) > MAX_ADDRESSES:
            self.names.popitem(last=False)

    def expire(self, now: float) -> None:
        for key in [key for key, rest in self._rows.items() if now - int(rest.split("\t")[2]) > KEEP_SECONDS]:
            del self._rows[key]

    def lines(self) -> Iterable[str]:
        """Return a snapshot that another thread may iterate over."""
        return (f"{key}\t{rest}\n" for key, rest in self._rows.copy().items())

    def _trim(self) -> None:
        """Evict the oldest rows of the clients that have the most. A port scan thus displaces only its own rows."""
        counts: Counter[tuple[str, bool]] = Counter()
        ranks = {}
        for key, rest in reversed(self._rows.items()):
            owner = rest.partition("\t")[0], " " in key  # a client's names and addresses count separately
            ranks[key] = counts[owner] = counts[owner] + 1
        for key in sorted(ranks, key=ranks.__getitem__)[TRIMMED_ROWS:]:
            del self._rows[key]
            self.evicted += 1
