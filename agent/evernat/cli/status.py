# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat status` and `evernat metrics`: print the cluster's state as text, JSON or Prometheus metrics.

The exit code of `status` follows Nagios: 0 healthy, 1 warning, 2 critical, 3 unknown.

A "service" is an egress IP with its routes, a "snapshot" is the current state of one service, and the "holder" is the
node on which it is active. A "trouble" is a detected problem.
"""

from __future__ import annotations

import json
import os
import sys
import time

from evernat import __version__
from evernat.egress.condition import ENFORCE
from evernat.health import alarms, catalog, collector, patch_runs, snapshot, takeover, troubles

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from typing import Any

    from evernat.egress.condition import Condition
    from evernat.health.catalog import Trouble
    from evernat.health.snapshot import Snapshot
    from evernat.health.translator_state import TranslatorState
    from evernat.pacemaker.cluster import Cluster
    from evernat.state.alarms import Published


OK, WARNING, CRITICAL, UNKNOWN = 0, 1, 2, 3  # exit codes
MAX_FAILOVERS_SHOWN = 5  # number of recent failovers to list
INSTANCE_FIELDS = ("address", "zone", "instance_id")  # shown to identify each node
ACTIVE_ROLE_TEMPLATE = "active for {}"  # role of the active node; {} is the service
RED, PLAIN = "\033[31m", "\033[0m"  # ANSI color codes


def main(arguments: Sequence[str]) -> int:
    subcommand, options = (arguments[0] if arguments else ""), list(arguments[1:])
    if subcommand == "status" and options in ([], ["--json"]):
        snapshots = collector.take(os.geteuid() == 0, pings_members=True)
        problems = troubles.find_all(snapshots)
        if options:
            print(json.dumps(as_data(snapshots, problems), indent=2))
        else:
            print("\n".join(format_lines(snapshots, problems, time.time(), in_colour=_use_color())))
        return exit_code(snapshots[0], problems)
    if subcommand == "metrics" and len(options) < 2 and not "".join(options).startswith("-"):
        from evernat.health import metrics

        return metrics.write(collector.take(os.geteuid() == 0), options[0] if options else "")
    from evernat.cli import usage

    return usage.main(arguments)


def exit_code(seen: Snapshot, found: Sequence[Trouble]) -> int:
    levels = {trouble.level for trouble in found} - {catalog.INFO}
    if catalog.CRITICAL in levels:
        return CRITICAL
    if seen.cluster is None:
        return UNKNOWN
    return WARNING if levels else OK


def as_data(snapshots: Sequence[Snapshot], found: Sequence[Trouble]) -> dict[str, Any]:
    """Return the JSON output. Unknown values are null.

    With Elastic IP failover, per-service fields are in the list `services`. With a floating ENI they are at the top
    level, and consumers recognize that method by the absence of the list.
    """
    first, links = snapshots[0], snapshot.by_link(snapshots)
    names = ("kind", "level", "host", "text", "remedy", "passes")
    data = {
        "pair": first.cluster_name or None,
        "this_host": first.name,
        "version": __version__,
        "served": first.cluster and all(seen.cluster and seen.cluster.holder for seen in snapshots),
        "hosts": hosts_as_data(snapshots),
        "fast_path_gives_way_to": first.fast_path_yields_to,
        "connections": first.connections,
        "connections_max": first.connections_max,
        "replicated": sum(each.replication.replicated for each in links if each.replication) if links else None,
        "egress": first.egress and egress_as_data(first.egress),
        "nat64": first.nat64 and nat64_as_data(first.nat64),
        "patching": patch_runs.as_data(first),
        "alarms": first.alarm_metrics and alarms_as_data(first.alarm_metrics, first.at),
        "troubles": [
            {**{name: getattr(each, name) for name in names}, "service": each.service or None} for each in found
        ],
        "unseen": first.unseen,
    }
    if first.service.name:
        named = ({"name": seen.service.name, "home": seen.cluster and seen.cluster.home} for seen in snapshots)
        return {**data, "services": [{**name, **service_as_data(seen)} for name, seen in zip(named, snapshots)]}
    known = {name: getattr(first.settings, name, None) for name in ("interface_id", "private_ip")}
    return {**data, **known, **service_as_data(first)}


def egress_as_data(egress: Condition) -> dict[str, Any]:
    counts = {name: getattr(egress.status, name, None) for name in ("allowed", "refused")}
    return {"mode": egress.mode, "running": egress.status is not None, "exempts": egress.exempts, **counts}


def alarms_as_data(published: Published, now: float) -> dict[str, Any]:
    is_established = alarms.is_established(published, now)
    return {"published_at": published.at or None, "established": is_established, "error": published.error}


def nat64_as_data(state: TranslatorState) -> dict[str, Any]:
    return {"running": not state.problem, "restarts": state.restarts, "repairs": state.repairs}


def service_as_data(seen: Snapshot) -> dict[str, Any]:
    pair = seen.cluster
    return {
        "elastic_ip": seen.elastic_ip or None,
        "holder": pair and pair.holder,
        "served": pair and bool(pair.holder),
        "since": pair and pair.since,
        "under_way": pair and pair.step and {"task": pair.step.task, "host": pair.step.host, "since": pair.step.since},
        "hosts": hosts_as_data([seen]),
        "barred": None if seen.barred is None else bool(seen.barred),
        "barred_why": seen.barred_why,
        "moves": seen.moves,
    }


def hosts_as_data(snapshots: Sequence[Snapshot]) -> list[dict[str, Any]] | None:
    """Return each node's state for the given services.

    `serves`: it is active for at least one. `ready`: it could take over all for which it is the standby.
    `takes_over`: a failover would go to it, even if it is not ready.
    """
    return (
        None
        if snapshots[0].cluster is None
        else [
            {
                "name": name,
                "online": host.online,
                "serves": any(seen.cluster and name == seen.cluster.holder for seen in snapshots),
                "ready": all(troubles.is_ready(seen, name) for seen in snapshots if _may_serve(seen, name)),
                "takes_over": all(takeover.would_take_over(seen, name) for seen in snapshots if _may_serve(seen, name)),
                **{key: snapshots[0].machines.get(name, {}).get(key) or None for key in INSTANCE_FIELDS},
                "gone_since": snapshots[0].gone.get(name),
            }
            for name, host in snapshot.hosts_of(snapshots).items()
        ]
    )


def _may_serve(seen: Snapshot, name: str) -> bool:
    return seen.cluster is not None and name in seen.cluster.hosts


def _use_color() -> bool:
    """Return whether the output is a terminal and the user has not disabled color (no-color.org)."""
    return sys.stdout.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"


def format_lines(
    snapshots: Sequence[Snapshot], found: Sequence[Trouble], now: float, in_colour: bool = False
) -> Iterator[str]:
    """Yield the lines of the text output."""
    first = snapshots[0]
    for seen in snapshots:
        yield headline(seen, now)
    yield ""
    if first.cluster:
        for name in snapshot.hosts_of(snapshots):
            known = ", ".join(filter(None, (first.machines.get(name, {}).get(key) for key in INSTANCE_FIELDS)))
            roles = _roles([seen for seen in snapshots if _may_serve(seen, name)], name)
            yield f"  {name:12} {roles}{f' ({known})' if known else ''}"
        yield ""
    yield from connections(first)
    yield from egress_filter(first.egress)
    yield from nat64(first.nat64)
    yield from patch_runs.lines(first)
    for seen in snapshots:
        yield from moves(seen)
    if not found and first.cluster:
        yield "Nothing needs attention."
    for trouble in found:
        is_red = in_colour and trouble.level == catalog.CRITICAL
        level = f"{RED}{trouble.level.upper()}{PLAIN}" if is_red else trouble.level.upper()
        yield f"{level} {trouble.kind}: {trouble.text}"
        yield f"    {trouble.remedy}"
    for text in first.unseen:
        yield f"Not checked: {text}."


def headline(seen: Snapshot, now: float) -> str:
    """Return the line that shows which node is active for a service, and since when."""
    pair = seen.cluster
    addresses = [
        *(seen.settings.addresses if seen.settings else ()),
        seen.elastic_ip and f"Elastic IP {seen.elastic_ip}",
    ]
    known = ", ".join(filter(None, addresses))
    what = f"{seen.service.whom}{f' ({known})' if known else ''}"
    if pair is None:
        if not seen.is_root:  # even the failover method is unknown
            return "The active node is unknown: only root may query Pacemaker. Run: sudo evernat status."
        return f"The active node for {what} is unknown: Pacemaker does not respond here."
    if not pair.holder:
        return f"{seen.cluster_name}: {_between_holders(seen, pair, what, now)}."
    here = ", this node," if pair.holder == seen.name else ""
    since = "" if pair.since is None else f" since {_timestamp(pair.since)} ({_duration(now - pair.since)})"
    return f"{seen.cluster_name}: {pair.holder}{here} is active for {what}{since}."


def _between_holders(seen: Snapshot, pair: Cluster, what: str, now: float) -> str:
    """Describe a service that has no active node in Pacemaker, as is normal for a few seconds during a failover."""
    step = pair.step
    if step:
        since = "" if step.since is None else f", for {max(0.0, now - step.since):.0f} s so far"
        return f"{step.host} {'is taking over' if step.task == 'start' else 'is releasing'} {what}{since}"
    if seen.is_served_elsewhere:
        return f"the other node, which Pacemaker cannot reach, is active for {what}"
    return f"no node is {'known to be ' if seen.is_peer_unknown else ''}active for {what}"


def _roles(snapshots: Sequence[Snapshot], name: str) -> str:
    """Describe a node's roles for all services, active roles first."""
    found: dict[str, list[str]] = {ACTIVE_ROLE_TEMPLATE: []}
    for seen in snapshots:
        whom = "its own clients" if seen.service.name == name else seen.service.whom
        found.setdefault(role(seen, name), []).append(whom)
    return ", ".join(text.format(" and ".join(whom)) for text, whom in found.items() if whom)


def role(seen: Snapshot, name: str) -> str:
    """Return a node's role for one service, with {} as a placeholder for the service."""
    pair = seen.cluster
    if pair and name == pair.holder:
        return ACTIVE_ROLE_TEMPLATE
    if pair and pair.step and name == pair.step.host:
        return "is taking over {}" if pair.step.task == "start" else "is releasing {}"
    if pair and pair.hosts[name].leaves:
        return "is shutting down"
    if troubles.is_ready(seen, name):
        return "ready to take over {}"
    if takeover.is_joining(seen, name):
        return "is joining"
    return "NOT ready to take over {}" if takeover.would_take_over(seen, name) else "could NOT take over {}"


def connections(seen: Snapshot) -> Iterator[str]:
    if seen.connections is not None and seen.connections_max:
        share = 100 * seen.connections / seen.connections_max
        replicated = seen.replication.replicated if seen.replication and not seen.here else 0
        others = f", and {replicated} replicated from the other node" if replicated else ""
        yield f"{seen.connections} connections here, {share:.0f} % of the conntrack table{others}."
        if seen.here and seen.fast_path_yields_to:
            chains = " and ".join(seen.fast_path_yields_to)
            yield f"The fast path is off so that your firewall rules see all packets ({chains})."
        yield ""


def egress_filter(egress: Condition | None) -> Iterator[str]:
    if egress and (status := egress.status):
        refused = "refused" if egress.mode == ENFORCE else "would be refused"
        counts = f"{status.allowed} connections allowed and {status.refused} {refused}"
        yield f"Egress filter (mode {egress.mode}): {counts} here in {_duration(status.updated - status.started)}."
        yield ""


def nat64(state: TranslatorState | None) -> Iterator[str]:
    if state:
        restarts = f" Automatic restarts: {state.restarts}." if state.restarts else ""
        repairs = f" Repairs: {state.repairs}." if state.repairs else ""
        yield f"NAT64 is {'down' if state.problem else 'running'} on this node.{restarts}{repairs}"
        yield ""


def moves(seen: Snapshot) -> Iterator[str]:
    if not seen.moves:
        return
    yield f"Recent failovers of {seen.service.what} to this node:"
    for move in reversed(seen.moves[-MAX_FAILOVERS_SHOWN:]):
        steps = phases(move.get("phases", {}))
        took = f"{move.get('seconds', 0):.1f} s" + (f" ({steps})" if steps else "")
        yield f"  {_timestamp(move.get('at', 0))}  {took}: {move.get('why', '')}"
    yield ""


def phases(took: Mapping[str, float]) -> str:
    """Format the phases of a failover with their durations in seconds, omitting negligible ones."""
    return ", ".join(f"{name} {seconds:.1f}" for name, seconds in took.items() if seconds >= 0.05)


def _timestamp(seconds: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(seconds))


def _duration(seconds: float) -> str:
    minutes, hours, days = seconds // 60, seconds // 3600, seconds // 86400
    if days:
        return f"{days:.0f} d {hours % 24:.0f} h"
    return f"{hours:.0f} h {minutes % 60:.0f} min" if hours else f"{minutes:.0f} min"
