# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render cluster snapshots as Prometheus metrics for the node exporter's textfile collector.

A snapshot is the state of one "service": the floating ENI, or one Elastic IP with its routes.
The callers are `evernat metrics` and the periodic health check, `evernat look`.
"""

from __future__ import annotations

import contextlib
import os
import sys
import time

from _evernat_core import problems
from evernat import __version__
from evernat.health import catalog, snapshot, troubles
from evernat.state import api_errors

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
    from typing import Any

    from evernat.egress.condition import Condition
    from evernat.health.snapshot import Snapshot

    Samples = Sequence[tuple[Mapping[str, str], float | None]]  # (labels, value); an unknown value is None


GAUGE, COUNTER = "gauge", "counter"


def write(snapshots: Sequence[Snapshot], file: str) -> int:
    """Write the metrics atomically to `file`, or to standard output if it is empty. Return 0, or 1 on failure."""
    text = "".join(lines(snapshots))
    if not file:
        sys.stdout.write(text)
        return 0
    temporary_file = f"{file}.{os.getpid()}"  # not *.prom, so the collector ignores it
    try:
        with open(temporary_file, "w") as out:
            out.write(text)
            os.fchmod(out.fileno(), 0o644)
        os.replace(temporary_file, file)
    except OSError as error:
        sys.stderr.write(f"evernat metrics: {file} could not be written: {error}\n")
        with contextlib.suppress(OSError):  # on a full disk, each run would leave an empty file
            os.unlink(temporary_file)
        return 1
    return 0


def lines(snapshots: Sequence[Snapshot]) -> Iterator[str]:
    """Yield the text of each metric family. The label `home` (the preferred node) identifies an Elastic IP.

    The label is not called `service`, because the Prometheus Operator adds that one to every target.
    """
    for name, kind, help_text, samples in _families(snapshots):
        known = [(labels, value) for labels, value in samples if value is not None]
        if known:
            yield f"# HELP evernat_{name} {help_text}\n# TYPE evernat_{name} {kind}\n"
        for labels, value in known:
            named = {"pair": snapshots[0].cluster_name, **labels}  # Prometheus treats an empty label as absent
            pairs = ",".join(f'{label}="{_escape(text)}"' for label, text in named.items() if text)
            yield f"evernat_{name}{{{pairs}}} {value:.15g}\n"


def _escape(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", " ")


def _families(snapshots: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    """Yield (name, type, help, samples). Node-wide values are in every snapshot, and are read from the first."""
    host = snapshots[0]

    def each(value: Callable[[Snapshot], float | None]) -> Samples:
        return [({"home": seen.service.name}, value(seen)) for seen in snapshots]

    labels = {
        "host": host.name,
        "interface": host.settings.interface_id if host.settings else "",
        "version": __version__,
    }
    yield "info", GAUGE, "This node, its ENI and the agent version; always 1.", [(labels, 1)]
    yield "looked_timestamp_seconds", GAUGE, "When the node wrote these metrics.", [({}, time.time())]
    yield "holder", GAUGE, "Whether this node is active.", each(lambda seen: float(seen.here))
    yield (
        "trouble",
        GAUGE,
        "Whether the node detects a problem, by its kind in `evernat status`.",
        _troubles(snapshots),
    )
    if host.cluster:
        yield (
            "host_ready",
            GAUGE,
            "Whether a node is active or could take over.",
            [
                ({"home": seen.service.name, "name": name}, float(troubles.is_ready(seen, name)))
                for seen in snapshots
                for name in (seen.cluster.hosts if seen.cluster else ())
            ],
        )
        gone: Samples = [({"name": name}, since) for name, since in host.gone.items()]
        yield "host_gone_since_timestamp_seconds", GAUGE, "When a node that awaits replacement was lost.", gone
        yield (
            "served_since_timestamp_seconds",
            GAUGE,
            "When the active node took over.",
            each(lambda seen: seen.cluster.since if seen.cluster else None),
        )
    yield from _homes([seen for seen in snapshots if seen.service.name])
    yield (
        "barred",
        GAUGE,
        "Whether the watcher blocks this node from taking over, as is normal on the standby.",
        each(lambda seen: seen.barred),
    )
    yield from _moves(snapshots)
    yield from _connections(host, snapshot.by_link(snapshots))
    if host.egress:
        yield from _egress(host.egress)
    if host.nat64:
        yield "nat64_up", GAUGE, "Whether this node can translate IPv6.", [({}, float(not host.nat64.problem))]
        yield "nat64_restarts_total", COUNTER, "Restarts of the translator by systemd.", [({}, host.nat64.restarts)]
        yield "nat64_repairs_total", COUNTER, "Repairs of NAT64 after a failed check.", [({}, host.nat64.repairs)]
    errors: Samples = [({"code": code}, count) for code, count in (host.errors or {api_errors.OTHER_CODE: 0}).items()]
    yield "api_errors_total", COUNTER, "EC2 API errors since this node booted.", errors


def _troubles(snapshots: Sequence[Snapshot]) -> Samples:
    """Return a sample for each problem kind, for the cluster and for each service."""
    known = (trouble for trouble in troubles.find_all(snapshots) if trouble.level != catalog.INFO)
    found = {(trouble.service, trouble.kind) for trouble in known}
    services = dict.fromkeys(["", *(seen.service.name for seen in snapshots)])
    return [
        ({"home": service, "kind": kind, "level": row.severity}, float((service, kind) in found))
        for service in services
        for kind, row in problems.KINDS.items()
        if kind != catalog.ELSEWHERE
    ]


def _homes(snapshots: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    """Yield the metrics of Elastic IP failover. Those that need Pacemaker are omitted if it does not respond."""
    known = [(seen, seen.cluster, {"home": seen.service.name}) for seen in snapshots if seen.cluster]
    at_home: Samples = [(service, float(pair.holder == pair.home)) for _unused, pair, service in known]
    yield "at_home", GAUGE, "Whether an egress IP's preferred node is active.", at_home
    ready: Samples = [
        (service, float(pair.home in pair.hosts and troubles.is_ready(seen, pair.home)))
        for seen, pair, service in known
    ]
    yield "home_ready", GAUGE, "Whether an egress IP's preferred node is active or could take over.", ready
    critical: Samples = [
        ({"home": seen.service.name}, float(any(each.level == catalog.CRITICAL for each in troubles.find(seen))))
        for seen in snapshots
    ]
    help_text = "Whether a critical problem blocks an egress IP's clients."
    yield "clients_without_nat", GAUGE, help_text, critical


def _moves(snapshots: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    last: list[tuple[str, dict[str, Any]]] = [
        (seen.service.name, seen.moves[-1] if seen.moves else {"number": 0}) for seen in snapshots
    ]
    # All services share one counter.
    total = max(move["number"] for _unused, move in last)
    yield "moves_total", COUNTER, "Failovers and switchovers to this node.", [({}, total)]
    ends: Samples = [({"home": service}, move.get("at")) for service, move in last]
    yield "last_move_timestamp_seconds", GAUGE, "When the last failover to this node ended.", ends
    phases: Samples = [
        ({"home": service, "phase": name}, took)
        for service, move in last
        for name, took in move.get("phases", {}).items()
    ]
    yield "last_move_phase_seconds", GAUGE, "How long the last failover to this node took, by phase.", phases


def _connections(seen: Snapshot, links: Sequence[Snapshot]) -> Iterator[tuple[str, str, str, Samples]]:
    """Yield the conntrack, throttling and replication metrics. `links` has one snapshot per conntrackd."""

    def summed(values: Iterable[int | None]) -> Samples:
        known = [value for value in values if value is not None]
        return [({}, sum(known) if known else None)]

    yield "connections", GAUGE, "Connections that this kernel tracks.", [({}, seen.connections)]
    yield "connections_limit", GAUGE, "Connections that this kernel can track.", [({}, seen.connections_max)]
    dropped: Samples = [({"reason": name}, count) for name, count in seen.dropped.items()]
    yield (
        "connections_dropped_total",
        COUNTER,
        "Connections that the kernel rejected or evicted, by conntrack counter.",
        dropped,
    )
    throttled_packets: Samples = [({"reason": name}, count) for name, count in seen.throttled_packets.items()]
    yield (
        "throttled_packets_total",
        COUNTER,
        "Packets that AWS delayed or dropped at a limit of the instance type, by ENA counter.",
        throttled_packets,
    )
    statistics = [each.replication for each in links if each.replication]
    yield (
        "replicated_connections",
        GAUGE,
        "Connections of the other node that are replicated here.",
        summed(each.replicated for each in statistics),
    )
    yield (
        "replication_backlog",
        GAUGE,
        "Replication messages that the other node has not acknowledged.",
        summed(each.backlog for each in links),
    )
    yield (
        "replication_errors_total",
        COUNTER,
        "Replication messages that were lost or invalid.",
        summed(each.errors for each in statistics),
    )
    yield (
        "replication_overruns_total",
        COUNTER,
        "Times that conntrackd lost kernel events because its buffer was full.",
        summed(each.overruns for each in links),
    )


def _egress(egress: Condition) -> Iterator[tuple[str, str, str, Samples]]:
    """Yield the egress filter's metrics. No label has a domain name, because clients could create any number."""
    from evernat.egress.decision import verdict

    status = egress.status
    yield "egress_up", GAUGE, "Whether the egress daemon responds.", [({"mode": egress.mode}, float(bool(status)))]
    if status is None:
        return
    decided: Samples = [
        ({"verdict": verdict(reason), "reason": reason}, count) for reason, count in status.connections.items()
    ]
    yield "egress_connections_total", COUNTER, "Connections by verdict, which monitor mode does not apply.", decided
    yield "egress_pending_connections", GAUGE, "Connections that wait for a verdict.", [({}, status.pending)]
    overload: Samples = [
        ({"reason": "rate"}, egress.counters.get("throttled")),
        ({"reason": "memory"}, status.overflows),
        ({"reason": "queue"}, status.queue_drops + status.log_drops),
        ({"reason": "checks"}, status.late),
    ]
    yield "egress_overload_packets_total", COUNTER, "Packets that overload of the filter has delayed.", overload
    unlogged: Samples = [
        ({"reason": "rate"}, egress.counters.get("unlogged")),
        ({"reason": "quota"}, status.suppressed),
    ]
    yield "egress_unlogged_total", COUNTER, "Verdicts missing from the log; with `rate`, also uncounted.", unlogged
