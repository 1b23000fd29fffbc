# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pair in Prometheus' text format, for the node exporter's textfile collector."""

from __future__ import annotations

import os
import sys
import time

from evernat import __version__
from evernat.health import catalog, snapshot, troubles
from evernat.state import api_errors

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
    from typing import Any

    from evernat.health.snapshot import Snapshot

    Samples = Sequence[tuple[Mapping[str, str], float | None]]


GAUGE, COUNTER = "gauge", "counter"


def write(surveys: Sequence[Snapshot], file: str) -> int:
    """To standard output, or into a file whose reader never sees half of it. Returns 0, or 1 if that failed."""
    text = "".join(lines(surveys))
    if not file:
        sys.stdout.write(text)
        return 0
    new = f"{file}.{os.getpid()}"  # no *.prom: the collector leaves it alone
    try:
        with open(new, "w") as out:
            out.write(text)
            os.fchmod(out.fileno(), 0o644)
        os.replace(new, file)
    except OSError as error:
        sys.stderr.write(f"evernat metrics: {file} could not be written: {error}\n")
        return 1
    return 0


def lines(surveys: Sequence[Snapshot]) -> Iterator[str]:
    """One family after the other. Of several services, a sample has the home of its own, by which they are called.

    Not by a label `service`: Prometheus' operator gives each target one.
    """
    for name, kind, help_text, samples in _families(surveys):
        known = [(labels, value) for labels, value in samples if value is not None]
        if known:
            yield f"# HELP evernat_{name} {help_text}\n# TYPE evernat_{name} {kind}\n"
        for labels, value in known:
            named = {"pair": surveys[0].pair, **labels}  # to Prometheus, an empty label is none
            pairs = ",".join(f'{label}="{_escape(text)}"' for label, text in named.items() if text)
            yield f"evernat_{name}{{{pairs}}} {value:.15g}\n"


def _escape(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", " ")


def _families(surveys: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    """What is this host's own is in each survey: the first one tells it."""
    host = surveys[0]

    def each(value: Callable[[Snapshot], float | None]) -> Samples:
        return [({"home": seen.service.name}, value(seen)) for seen in surveys]

    labels = {
        "host": host.name,
        "interface": host.settings.interface_id if host.settings else "",
        "version": __version__,
    }
    yield "info", GAUGE, "This host, its interface and the version of its agents; always 1.", [(labels, 1)]
    yield "looked_timestamp_seconds", GAUGE, "When the host wrote these metrics.", [({}, time.time())]
    yield "holder", GAUGE, "Whether this host serves the interface.", each(lambda seen: float(seen.here))
    yield (
        "trouble",
        GAUGE,
        "Whether the host sees a trouble, by the names of `evernat status`.",
        _troubles(surveys),
    )
    if host.cluster:
        yield (
            "host_ready",
            GAUGE,
            "Whether a host serves the interface, or would if the other one were lost.",
            [
                ({"home": seen.service.name, "name": name}, float(troubles.is_ready(seen, name)))
                for seen in surveys
                for name in (seen.cluster.hosts if seen.cluster else ())
            ],
        )
        gone: Samples = [({"name": name}, since) for name, since in host.gone.items()]
        yield "host_gone_since_timestamp_seconds", GAUGE, "Since when AWS has had a host to replace.", gone
        yield (
            "served_since_timestamp_seconds",
            GAUGE,
            "When the active host began to serve.",
            each(lambda seen: seen.cluster.since if seen.cluster else None),
        )
    yield from _homes([seen for seen in surveys if seen.service.name])
    yield (
        "barred",
        GAUGE,
        "Whether the watcher keeps this host from the interface, as is normal on the standby.",
        each(lambda seen: seen.barred),
    )
    yield from _moves(surveys)
    yield from _connections(host, snapshot.by_link(surveys))
    errors: Samples = [({"code": code}, count) for code, count in (host.errors or {api_errors.OTHER_CODE: 0}).items()]
    yield "api_errors_total", COUNTER, "Errors of EC2 since this host booted.", errors


def _troubles(surveys: Sequence[Snapshot]) -> Samples:
    """A row for each kind, and one for each service that could have it."""
    known = (trouble for trouble in troubles.find_all(surveys) if trouble.level != catalog.INFO)
    found = {(trouble.service, trouble.kind) for trouble in known}
    services = dict.fromkeys(["", *(seen.service.name for seen in surveys)])
    return [
        ({"home": service, "kind": kind, "level": level}, float((service, kind) in found))
        for service in services
        for kind, (level, _unused) in catalog.KINDS.items()
        if kind != catalog.ELSEWHERE
    ]


def _homes(surveys: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    """What only a service with a home has. Where Pacemaker does not answer, it is not known."""
    known = [(seen, seen.cluster, {"home": seen.service.name}) for seen in surveys if seen.cluster]
    at_home: Samples = [(service, float(pair.holder == pair.home)) for _unused, pair, service in known]
    yield "at_home", GAUGE, "Whether a service's home host serves it.", at_home
    ready: Samples = [
        (service, float(pair.home in pair.hosts and troubles.is_ready(seen, pair.home)))
        for seen, pair, service in known
    ]
    yield "home_ready", GAUGE, "Whether a service's home host serves it, or could.", ready
    critical: Samples = [
        ({"home": seen.service.name}, float(any(each.level == catalog.CRITICAL for each in troubles.find(seen))))
        for seen in surveys
    ]
    help_text = "Whether a critical trouble keeps a service's clients from the internet."
    yield "clients_without_nat", GAUGE, help_text, critical


def _moves(surveys: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    last: list[tuple[str, dict[str, Any]]] = [
        (seen.service.name, seen.moves[-1] if seen.moves else {"number": 0}) for seen in surveys
    ]
    # They are counted together, whatever moved.
    total = max(move["number"] for _unused, move in last)
    yield "moves_total", COUNTER, "Moves of the interface to this host.", [({}, total)]
    ends: Samples = [({"home": service}, move.get("at")) for service, move in last]
    yield "last_move_timestamp_seconds", GAUGE, "When the last move to this host ended.", ends
    phases: Samples = [
        ({"home": service, "phase": name}, took)
        for service, move in last
        for name, took in move.get("phases", {}).items()
    ]
    yield "last_move_phase_seconds", GAUGE, "How long the last move to this host took, by phase.", phases


def _connections(seen: Snapshot, links: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    """links: a survey for each conntrackd."""

    def summed(values: Iterable[int | None]) -> Samples:
        known = [value for value in values if value is not None]
        return [({}, sum(known) if known else None)]

    yield "connections", GAUGE, "Connections that this kernel tracks.", [({}, seen.connections)]
    yield "connections_limit", GAUGE, "Connections that this kernel can track.", [({}, seen.connections_max)]
    dropped: Samples = [({"reason": name}, count) for name, count in seen.dropped.items()]
    yield (
        "connections_dropped_total",
        COUNTER,
        "Connections that the kernel did not accept or ended early, by its own names.",
        dropped,
    )
    throttled_packets: Samples = [({"reason": name}, count) for name, count in seen.throttled_packets.items()]
    yield (
        "throttled_packets_total",
        COUNTER,
        "Packets that AWS delayed or dropped because the instance type allows no more, by the names of its driver.",
        throttled_packets,
    )
    told = [each.replication for each in links if each.replication]
    yield (
        "replicated_connections",
        GAUGE,
        "Connections of the other host that are replicated here.",
        summed(each.replicated for each in told),
    )
    yield (
        "replication_backlog",
        GAUGE,
        "Replication messages that the other host has not confirmed.",
        summed(each.backlog for each in links),
    )
    yield (
        "replication_errors_total",
        COUNTER,
        "Replication messages that were lost or invalid.",
        summed(each.errors for each in told),
    )
