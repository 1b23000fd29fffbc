# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open a TCP connection by host name, despite dead addresses and DNS failures.

The attempts overlap as in RFC 8305, but IPv4 comes first: with DNS64, every name has IPv6 addresses, and a public
subnet usually has no route for them.

A node must call EC2 to fail over, but DNS may be down just then if the DNS servers depend on this NAT. The last known
addresses are therefore the fallback. A stale one is no security risk, because `aws.http_client` still verifies the TLS
certificate against the host name.
"""

from __future__ import annotations

import contextlib
import os
import socket
import threading
import time

from _evernat_core import parsers
from evernat.state import directory

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    Handshake = Callable[[socket.socket], socket.socket]

STAGGER_SECONDS = 0.1  # an address's head start over the next one
DNS_WAIT_SECONDS = 0.5  # the head start of DNS and its addresses over the cached addresses
OVERDUE_SECONDS = 1.0  # for a TLS handshake or a response; less than the delay of a hedged request
FALLBACK_SECONDS = 2.0  # the time left for IPv6 and cached addresses once all IPv4 addresses have returned errors
CACHED_ADDRESSES = 4

_resolved: dict[str, list[str]] = {}  # each name's latest addresses
_unanswered: dict[str, tuple[float, float]] = {}  # the times of each address's first and latest unanswered request


def connect(
    name: str, port: int, timeout: float, source: str = "", handshake: Handshake | None = None, use_cache: bool = True
) -> socket.socket:
    """Return a socket connected to the server. Raises OSError, or UnicodeError for an invalid host name.

    source: a local IPv4 address to bind. IPv6 addresses are then skipped.
    handshake: wraps a new connection. An address at which it fails or hangs counts as dead.
    """
    race = _Race(port, timeout, source, handshake)
    race.resolve(name)
    return race.run(name, cached_addresses(name) if use_cache else [])


def connect_resolved(name: str, addresses: Sequence[str], port: int, timeout: float, source: str = "") -> socket.socket:
    """Connect like `connect`, with the addresses of an earlier `resolve`. Raises OSError."""
    race = _Race(port, timeout, source, None)
    race.add(addresses)
    return race.run(name, cached_addresses(name))


def resolve(name: str, port: int) -> list[str]:
    """Return a name's addresses. There is no timeout. Raises OSError or UnicodeError."""
    _resolved[name] = [str(answer[-1][0]) for answer in socket.getaddrinfo(name, port, type=socket.SOCK_STREAM)]
    return _resolved[name]


def resolve_ipv4(name: str, port: int, timeout: float) -> list[str]:
    """Return a name's IPv4 addresses, or the cached ones if DNS fails or is late. Raises OSError or UnicodeError."""
    found: list[str] = []
    errors: list[Exception] = []

    def look_up() -> None:
        try:
            answers = socket.getaddrinfo(name, port, socket.AF_INET, socket.SOCK_STREAM)
            found.extend([str(answer[-1][0]) for answer in answers])
        except (OSError, UnicodeError) as error:
            errors.append(error)

    lookup = threading.Thread(target=look_up, daemon=True)
    lookup.start()
    lookup.join(timeout)
    if addresses := found or cached_addresses(name):
        return addresses
    raise errors[0] if errors else OSError(f"{name} could not be resolved within {timeout:.0f} s")


def record_request(address: str) -> None:
    """Record a request. Once it is overdue, this process prefers other addresses until `record_response`."""
    now = time.monotonic()
    _unanswered[address] = (_unanswered.get(address, (now, now))[0], now)


def record_response(address: str) -> None:
    _unanswered.pop(address, None)


def _rank(address: str) -> tuple[bool, float]:
    """Return a sort key: IPv4 first. Within a family, addresses with overdue requests come last, and take turns."""
    now = time.monotonic()
    first, latest = _unanswered.get(address, (now, 0.0))
    return ":" in address, latest if now - first >= OVERDUE_SECONDS else 0.0


def _ipv4_only(addresses: Iterable[str]) -> list[str]:
    return [address for address in addresses if ":" not in address]


class _Race:
    """Overlapping connection attempts, each in a thread. The first success wins, and the others close themselves."""

    def __init__(self, port: int, timeout: float, source: str, handshake: Handshake | None) -> None:
        self._port, self._timeout, self._source, self._handshake = port, timeout, source, handshake
        self._end = time.monotonic() + timeout
        self._changed = threading.Condition()  # guards all that follows
        self._addresses: list[str] = []  # from DNS, in the order of their attempts
        self._is_resolving = self._is_over = False
        self._lookup_error: Exception | None = None
        self._running: dict[str, float] = {}  # when the head start of each attempt ends
        self._errors: dict[str, Exception] = {}
        self._winner: socket.socket | None = None

    def add(self, addresses: Sequence[str]) -> None:
        with self._changed:
            self._addresses = sorted(_ipv4_only(addresses) if self._source else addresses, key=_rank)
            self._is_resolving = False
            self._changed.notify()

    def resolve(self, name: str) -> None:
        """Add a name's addresses in the background. A lookup that hangs is abandoned."""

        def look_up() -> None:
            try:
                self.add(resolve(name, self._port))
            except (OSError, UnicodeError) as error:
                self._lookup_error = error
                self.add([])

        self._is_resolving = True
        threading.Thread(target=look_up, daemon=True).start()

    def run(self, name: str, cached: Sequence[str]) -> socket.socket:
        with self._changed:
            try:
                self._start_attempts(sorted(cached, key=_rank))
            finally:
                self._is_over = True
            if self._winner is not None:
                return self._winner
            first = next(iter([*self._addresses, *cached]), "")
            if first:
                raise self._errors.get(first) or TimeoutError(f"no address of {name} responded in time")
            raise self._lookup_error or TimeoutError(f"{name} could not be resolved in time")

    def _start_attempts(self, cached: Sequence[str]) -> None:
        """Return after a success, the last failure or the timeout. A short timeout shortens the head starts."""
        cached_at = time.monotonic() + min(DNS_WAIT_SECONDS, self._timeout / 3)
        while self._winner is None and (now := time.monotonic()) < self._end:
            known = dict.fromkeys([*self._addresses, *cached])
            waiting = [address for address in known if address not in self._running and address not in self._errors]
            is_busy = self._is_resolving or bool(self._running)
            if not waiting and not is_busy:
                return
            due = max(self._running.values(), default=now) if waiting else self._end
            if waiting and is_busy and waiting[0] not in self._addresses:
                due = max(due, cached_at)
            if now < due:
                self._changed.wait(min(due, self._end) - now)
            else:
                self._running[waiting[0]] = now + min(STAGGER_SECONDS, self._timeout / 2 / len(known))
                threading.Thread(target=self._attempt, args=(waiting[0], self._end - now), daemon=True).start()

    def _attempt(self, address: str, timeout: float) -> None:
        try:
            connection = self._open(address, timeout)
        except (OSError, ValueError) as error:
            with self._changed:
                del self._running[address]
                self._errors[address] = error
                preferred = _ipv4_only(self._addresses)
                if preferred and all(each in self._errors for each in preferred):
                    self._end = min(self._end, time.monotonic() + FALLBACK_SECONDS)  # let the caller retry
                self._changed.notify()
            return
        with self._changed:
            if self._winner is None and not self._is_over:
                self._winner = connection
                self._changed.notify()
            else:
                connection.close()

    def _open(self, address: str, timeout: float) -> socket.socket:
        source = (self._source, 0) if self._source else None
        connection = socket.create_connection((address, self._port), timeout, source)
        with self._changed:
            if self._handshake is None or self._is_over:
                return connection
            # Handshakes cost CPU time, so a busy node must not start one for every address.
            self._running[address] = time.monotonic() + min(OVERDUE_SECONDS, self._timeout / 4)
        try:
            return self._handshake(connection)
        except BaseException:
            connection.close()
            raise


def cached_addresses(name: str) -> list[str]:
    """Return the last known IPv4 addresses of a host name."""
    with contextlib.suppress(OSError, ValueError), open(_file(name), encoding="ascii") as file:
        return [parsers.ipv4(line) for line in file.read(100).splitlines()]
    return []


def cache_address(name: str, address: str) -> None:
    """Store a working address for a host name, followed by its other recent ones. The cache survives a reboot."""
    cached = cached_addresses(name)
    addresses = _ipv4_only(dict.fromkeys([address, *_resolved.get(name, []), *cached]))[:CACHED_ADDRESSES]
    if address == name or (address in cached and len(addresses) == len(cached)):
        return
    draft = f"{_file(name)}.{threading.get_native_id()}"
    try:
        directory.make()
        with open(draft, "w", encoding="ascii") as file:
            file.writelines(f"{each}\n" for each in addresses)
        os.replace(draft, _file(name))
    except OSError:
        with contextlib.suppress(OSError):
            os.unlink(draft)


def _file(name: str) -> str:
    return f"{directory.PATH}/address-of-{name}"
