# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat top`: list the clients and destinations with the most traffic on this node.

The kernel counts packets and bytes per connection. Two dumps of the conntrack table, plus the destroy events of the
connections that close in between, therefore cover all client traffic. A NAT64 connection has an entry for each IP
version. Only the IPv6 one is counted, because it has the client's address.
"""

from __future__ import annotations

import contextlib
import ipaddress
import json
import os
import signal
import socket
import sys
import time

from _evernat_core import transit
from evernat.cli import option_parser, usage
from evernat.cli.top_traffic import Traffic
from evernat.egress import condition
from evernat.health import saved_config
from evernat.kernel import conntrack, data_path, syn_probe, translator

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
    from typing import Any

    from evernat.cli.top_traffic import AddressTraffic
    from evernat.kernel.conntrack import Connection
    from evernat.pacemaker.names import Service
    from evernat.resources.settings import Settings

    Network = tuple[int, int, str | None]  # the first and last address (see `_number`), and the service, if any


DONE, FAILED = 0, 3  # exit codes, as in `evernat status`
DEFAULT_SECONDS, SECONDS_MAX = 5, 86400  # sampling time
BATCH = 1000  # events that are held in memory before they are counted
CATCH_UP_SECONDS = 2.0  # the limit for reading queued events at the end of a sample
MIN_ADDRESS_WIDTH = 28
DEFAULT_COUNT = 10  # rows per table
USAGE = f"""usage: evernat top [--seconds N] [--by bytes|packets|connections] [--count N] [--json]
  Show the clients and the destinations with the most traffic on this node.
  --seconds N    sampling time (default: {DEFAULT_SECONDS}); Ctrl-C ends it early
  --by WHAT      sort key (default: bytes)
  --count N      rows per table (default: {DEFAULT_COUNT})
Requires root.
"""
UNCOUNTED_WARNING = (
    "{} connections are not counted: they were opened before accounting was enabled (nf_conntrack_acct)."
)
INCOMPLETE_WARNING = "The kernel did not report every closed connection: some of their traffic is missing."
APPROXIMATE_WARNING = (
    "There were more than {limit} {title}s, so the smallest were dropped during the sample.\n"
    "Each {title} can lack up to {error} {unit}, but the row 'all' is exact. Use a shorter sample for exact rows."
)
# "open" and "new" count connections. "so far" is the traffic of the open connections since they were opened.
COLUMNS = ("download", "upload", "packets", "open", "new", "so far")
UNITS = ("Mbit/s", "Mbit/s", "per second", "", "per second", "MB")


class Options:
    """The parsed command-line options."""

    def __init__(self) -> None:
        self.seconds = DEFAULT_SECONDS
        self.count = DEFAULT_COUNT
        self.by = "bytes"
        self.as_json = False


def main(arguments: Sequence[str]) -> int:
    options = _options(arguments)
    if options is None:
        return usage.help_or_problem(arguments, USAGE)
    if os.geteuid() != 0:
        sys.stderr.write("Only root may read the conntrack table. Run: sudo evernat top\n")
        return FAILED
    try:
        networks = networks_of(saved_config.settings_here())
        if not networks and not options.as_json:
            print("This node is not active for any clients. Run the command on the active node.")
            return DONE
        wanted = options.seconds if networks else 0
        traffic, seconds, is_complete = sample_traffic(wanted, lambda address: service_of(address, networks), options)
    except OSError as error:
        sys.stderr.write(f"evernat top: could not read the conntrack table: {error}\n")
        return FAILED
    except KeyboardInterrupt:  # before there is anything to show
        return FAILED
    traffic.names = _server_names()
    if options.as_json:
        print(json.dumps(as_data(traffic, seconds, is_complete, options), indent=2))
    else:
        print("\n".join(format_lines(traffic, seconds, is_complete, options)))
    return DONE


def _server_names() -> dict[str, str]:
    if not condition.is_on():
        return {}
    from evernat.egress import files

    try:
        return files.read_names()
    except OSError as error:
        sys.stderr.write(f"evernat top: could not read the names of destinations: {error}\n")
        return {}


def _options(arguments: Sequence[str]) -> Options | None:
    """Parse the arguments. Return None if they are invalid."""
    options = Options()
    names = {"--json": "as_json", "--seconds": "seconds", "--count": "count", "--by": "by"}
    if not option_parser.parse_into(options, arguments, names):
        return None
    is_known = options.by in ("bytes", "packets", "connections")
    return options if 0 < options.seconds <= SECONDS_MAX and options.count > 0 and is_known else None


def sample_traffic(
    seconds: float, service_of: Callable[[bytes], str | None], options: Options | None = None
) -> tuple[Traffic, float, bool]:
    """Return the traffic, the sampling time, and whether all destroy events arrived. Raises OSError.

    Both dumps walk the table in the same order, so every connection is sampled over about the same duration.
    """
    options = options or Options()
    with conntrack.Events() as ends:
        began = time.monotonic()
        before = conntrack.dump(socket.AF_UNSPEC)
        ends.receive()
        traffic = Traffic(connections_in(before), service_of, options.by, options.count)
        del before
        traffic.end(_take(ends), is_early=True)
        with contextlib.suppress(KeyboardInterrupt):
            _count_closed(ends, traffic, began + seconds, waits=True)
        _count_closed(ends, traffic, time.monotonic() + CATCH_UP_SECONDS, waits=False)
        ended = time.monotonic()
        after = conntrack.dump(socket.AF_UNSPEC)
        ends.unsubscribe()
        while ends.receive(limit=BATCH):
            traffic.end(_take(ends))
        traffic.close(connections_in(after))
        return traffic, ended - began, not (ends.lost or traffic.missed)


def _count_closed(ends: conntrack.Events, traffic: Traffic, deadline: float, waits: bool) -> None:
    """Count closed connections until the deadline, or without `waits` at most until none is queued."""
    while (remaining := deadline - time.monotonic()) > 0 and ends.receive(remaining if waits else 0.0, BATCH):
        try:  # Ctrl-C must not leave a batch half counted
            signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
            traffic.forget_ended()
            traffic.end(_take(ends))
        finally:
            signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})


def _take(ends: conntrack.Events) -> Iterator[Connection]:
    """Remove the received events, and return their connections."""
    pieces = ends.pieces.copy()
    ends.pieces.clear()
    return connections_in(pieces)


def connections_in(pieces: Iterable[bytes]) -> Iterator[Connection]:
    """Yield the connections in conntrack datagrams. One through NAT64 has its IPv6 client and its IPv4 server."""
    for piece in pieces:
        for connection in conntrack.read(piece, socket.AF_UNSPEC):
            key, entry_id, client, server, counts = connection
            if len(server) == 4:
                yield connection
            elif server.startswith(transit.PACKED_PREFIX):
                yield key, entry_id, client, server[12:], counts


def networks_of(served: Iterable[tuple[Service, Settings]]) -> list[Network]:
    """Return the client networks of these services. Raises OSError.

    The addresses that the health check simulates come last. They have no service, so their traffic is not counted.
    """
    found: list[Network] = []
    probes: list[int] = []
    for service, settings in served:
        path = data_path.DataPath(settings.data_path, settings.service_id)
        ipv4_lines = path.query("clients")
        lines = ipv4_lines + (path.query("ipv6-clients") if translator.is_enabled() else [])
        if not lines:
            raise OSError(f"{settings.data_path} does not list the client networks")
        for network, served_by in (line.split() for line in lines if len(line.split()) == 2):
            if not service.name or served_by == settings.private_ip:
                cidr = ipaddress.ip_network(network, strict=False)
                found.append((_number(cidr[0].packed), _number(cidr[-1].packed), service.name))
        if probe := syn_probe.client_address(ipv4_lines, settings.private_ip):
            probes.append(_number(ipaddress.ip_address(probe).packed))
    starts = {first for first, _last, _name in found}  # in a /31 or /32, the probe has a real client's address
    return [*found, *((each, each, None) for each in probes if each not in starts)]


def _number(address: bytes) -> int:
    """Return a packed address as a number. The ranges of the two IP versions do not overlap."""
    return int.from_bytes(address, "big") + (0 if len(address) == 4 else 1 << 32)


def _text(address: bytes) -> str:
    return str(ipaddress.ip_address(address))


def service_of(address: bytes, networks: Sequence[Network]) -> str | None:
    """Return a client's service. If two services list the client, the last one wins, as in the firewall rules."""
    if transit.is_transit(address):
        return None
    value = _number(address)
    return next((name for first, last, name in reversed(networks) if first <= value <= last), None)


def largest(shares: Mapping[bytes, AddressTraffic], options: Options) -> list[tuple[bytes, AddressTraffic]]:
    return sorted(shares.items(), key=lambda each: (-getattr(each[1], options.by), each[0]))[: options.count]


def as_data(traffic: Traffic, seconds: float, is_complete: bool, options: Options) -> dict[str, Any]:
    """Return the JSON output: totals over the sampling time rather than rates, with sizes in bytes."""

    def rows(shares: Mapping[bytes, AddressTraffic]) -> list[dict[str, Any]]:
        return [{"address": _text(address), **vars(share)} for address, share in largest(shares, options)]

    clients = rows(traffic.clients)
    for each in clients:
        each["service"] = traffic.service_of(ipaddress.ip_address(each["address"]).packed) or None
    return {
        "seconds": round(seconds, 3),
        "all": vars(traffic.all),
        "clients": clients,
        "destinations": [{**each, "name": traffic.names.get(each["address"])} for each in rows(traffic.destinations)],
        "uncounted": traffic.uncounted,
        "whole": is_complete,
        "max_error": {"clients": traffic.clients.max_error, "destinations": traffic.destinations.max_error},
    }


def format_lines(traffic: Traffic, seconds: float, is_complete: bool, options: Options) -> Iterable[str]:
    several = len(traffic.services) > 1
    clients = {
        f"{_text(address)} ({traffic.service_of(address)})" if several else _text(address): share
        for address, share in largest(traffic.clients, options)
    }
    destinations = {_text(address): share for address, share in largest(traffic.destinations, options)}
    width = max([MIN_ADDRESS_WIDTH, *map(len, clients)])
    tables = (("client", clients, traffic.clients), ("destination", destinations, traffic.destinations))
    for title, rows, table in tables:
        total = len(table) if table.max_error is None else f"(over {table.limit})"
        servers = traffic.names if rows is destinations else {}
        yield f"{title:{width}}" + "".join(f"{name:>12}" for name in COLUMNS) + ("  latest name" if servers else "")
        yield " " * width + "".join(f"{name:>12}" for name in UNITS)
        for name, share in rows.items():
            yield f"{_row(name.ljust(width), share, seconds)}  {servers.get(name, '')}".rstrip()
        yield _row(f"all {total}".ljust(width), traffic.all, seconds)
        yield ""
    yield f"Sampled for {seconds:.1f} s. 'so far': total traffic of the open connections since they were opened."
    if traffic.uncounted:
        yield UNCOUNTED_WARNING.format(traffic.uncounted)
    if not is_complete:
        yield INCOMPLETE_WARNING
    for title, _rows, table in tables:
        if table.max_error is not None:
            unit = "new connections" if table.by == "new" else table.by
            yield APPROXIMATE_WARNING.format(limit=table.limit, title=title, error=table.max_error, unit=unit)


def _row(name: str, share: AddressTraffic, seconds: float) -> str:
    download, upload = share.received * 8e-6 / seconds, share.sent * 8e-6 / seconds
    rates = f"{download:12.2f}{upload:12.2f}{share.packets / seconds:12.0f}"
    return f"{name}{rates}{share.connections:12}{share.new / seconds:12.1f}{share.so_far / 1e6:12.1f}"
