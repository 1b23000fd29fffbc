# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat status`: the pair on one screen, or as JSON; and `evernat metrics`: the same as numbers for Prometheus.

The exit code is that of a Nagios plugin: 0 sound, 1 warning, 2 critical, 3 not known.
"""

from __future__ import annotations

import json
import os
import sys
import time

from evernat import __version__
from evernat.health import catalog, snapshot, troubles

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from typing import Any

    from evernat.health.catalog import Trouble
    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster


OK, WARNING, CRITICAL, UNKNOWN = 0, 1, 2, 3
MOVES_SHOWN = 5
MACHINE = ("address", "zone", "instance_id")  # of a host, to find it
SERVES = "serves {}"
RED, PLAIN = "\033[31m", "\033[0m"  # on a terminal


def main(arguments: Sequence[str]) -> int:
    verb, options = (arguments[0] if arguments else ""), list(arguments[1:])
    if verb == "status" and options in ([], ["--json"]):
        surveys = snapshot.take(os.geteuid() == 0)
        found = troubles.find_all(surveys)
        if options:
            print(json.dumps(as_data(surveys, found), indent=2))
        else:
            print("\n".join(as_text(surveys, found, time.time(), in_colour=_likes_colour())))
        return exit_code(surveys[0], found)
    if verb == "metrics" and len(options) < 2:
        from evernat.health import metrics

        return metrics.write(snapshot.take(os.geteuid() == 0), options[0] if options else "")
    from evernat.cli import usage

    return usage.main(arguments)


def exit_code(seen: Snapshot, found: Sequence[Trouble]) -> int:
    levels = {trouble.level for trouble in found} - {catalog.INFO}
    if catalog.CRITICAL in levels:
        return CRITICAL
    if seen.cluster is None:
        return UNKNOWN
    return WARNING if levels else OK


def as_data(surveys: Sequence[Snapshot], found: Sequence[Trouble]) -> dict[str, Any]:
    """For JSON. What is not known is null.

    What a service has of its own is in the list `services`. Programs know a pair that shares an interface by having no
    such list: there it stands beside the rest.
    """
    first, links = surveys[0], snapshot.by_link(surveys)
    names = ("kind", "level", "host", "text", "remedy", "passes")
    data = {
        "pair": first.pair or None,
        "this_host": first.name,
        "version": __version__,
        "served": first.cluster and all(seen.cluster and seen.cluster.holder for seen in surveys),
        "hosts": hosts_as_data(surveys),
        "fast_path_gives_way_to": first.fast_path_yields_to,
        "connections": first.connections,
        "connections_max": first.connections_max,
        "replicated": sum(each.replication.replicated for each in links if each.replication) if links else None,
        "troubles": [
            {**{name: getattr(each, name) for name in names}, "service": each.service or None} for each in found
        ],
        "unseen": first.unseen,
    }
    if first.service.name:
        named = ({"name": seen.service.name, "home": seen.cluster and seen.cluster.home} for seen in surveys)
        return {**data, "services": [{**name, **service_as_data(seen)} for name, seen in zip(named, surveys)]}
    known = {name: getattr(first.settings, name, None) for name in ("interface_id", "private_ip")}
    return {**data, **known, **service_as_data(first)}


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


def hosts_as_data(surveys: Sequence[Snapshot]) -> list[dict[str, Any]] | None:
    """What each host is to these services. serves: one at least. ready: it could take over what it stands in for."""
    return (
        None
        if surveys[0].cluster is None
        else [
            {
                "name": name,
                "online": host.online,
                "serves": any(seen.cluster and name == seen.cluster.holder for seen in surveys),
                "ready": all(troubles.is_ready(seen, name) for seen in surveys if _may_serve(seen, name)),
                **{key: surveys[0].machines.get(name, {}).get(key) or None for key in MACHINE},
                "gone_since": surveys[0].gone.get(name),
            }
            for name, host in snapshot.hosts_of(surveys).items()
        ]
    )


def _may_serve(seen: Snapshot, name: str) -> bool:
    return seen.cluster is not None and name in seen.cluster.hosts


def _likes_colour() -> bool:
    """Whoever reads it: no file and no other program (no-color.org)."""
    return sys.stdout.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"


def as_text(
    surveys: Sequence[Snapshot], found: Sequence[Trouble], now: float, in_colour: bool = False
) -> Iterator[str]:
    """The lines of one screen."""
    first = surveys[0]
    for seen in surveys:
        yield headline(seen, now)
    yield ""
    if first.cluster:
        for name in snapshot.hosts_of(surveys):
            known = ", ".join(filter(None, (first.machines.get(name, {}).get(key) for key in MACHINE)))
            roles = _roles([seen for seen in surveys if _may_serve(seen, name)], name)
            yield f"  {name:12} {roles}{f' ({known})' if known else ''}"
        yield ""
    yield from connections(first)
    for seen in surveys:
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
    """Who serves, and since when."""
    pair = seen.cluster
    addresses = [
        *(seen.settings.addresses if seen.settings else ()),
        seen.elastic_ip and f"Elastic IP {seen.elastic_ip}",
    ]
    known = ", ".join(filter(None, addresses))
    what = f"{seen.service.whom}{f' ({known})' if known else ''}"
    if pair is None:
        why = (
            "Pacemaker does not answer here"
            if seen.is_root
            else "only root may ask Pacemaker. Run: sudo evernat status"
        )
        return f"Who serves {what} is not known: {why}."
    if not pair.holder:
        return f"{seen.pair}: {_between_holders(seen, pair, what, now)}."
    here = ", this host," if pair.holder == seen.name else ""
    since = "" if pair.since is None else f" since {_moment(pair.since)} ({_duration(now - pair.since)})"
    return f"{seen.pair}: {pair.holder}{here} serves {what}{since}."


def _between_holders(seen: Snapshot, pair: Cluster, what: str, now: float) -> str:
    """What is so while Pacemaker knows of no holder: for some seconds that is a takeover."""
    step = pair.step
    if step:
        since = "" if step.since is None else f", since {max(0.0, now - step.since):.0f} s"
        return f"{step.host} {'is taking' if step.task == 'start' else 'gives up'} {what}{since}"
    if seen.is_served_elsewhere:
        return f"the other host, which Pacemaker has lost, serves {what}"
    return f"nobody serves {what}"


def _roles(surveys: Sequence[Snapshot], name: str) -> str:
    """What a host is to the services. First comes what it serves."""
    found: dict[str, list[str]] = {SERVES: []}
    for seen in surveys:
        whom = "its own clients" if seen.service.name == name else seen.service.whom
        found.setdefault(role(seen, name), []).append(whom)
    return ", ".join(text.format(" and ".join(whom)) for text, whom in found.items() if whom)


def role(seen: Snapshot, name: str) -> str:
    """What a host is to one service."""
    pair = seen.cluster
    if pair and name == pair.holder:
        return SERVES
    if pair and pair.step and name == pair.step.host:
        return "is taking {}" if pair.step.task == "start" else "gives up {}"
    if pair and pair.hosts[name].leaves:
        return "is shutting down"
    if troubles.is_ready(seen, name):
        return "ready to take over {}"
    return "is joining" if troubles.is_joining(seen, name) else "could NOT take over {}"


def connections(seen: Snapshot) -> Iterator[str]:
    if seen.connections is not None and seen.connections_max:
        share = 100 * seen.connections / seen.connections_max
        replicated = seen.replication.replicated if seen.replication and not seen.here else 0
        others = f", and {replicated} replicated from the other host" if replicated else ""
        yield f"{seen.connections} connections here, {share:.0f} % of what the kernel can track{others}."
        if seen.here and seen.fast_path_yields_to:
            chains = " and ".join(seen.fast_path_yields_to)
            yield f"No fast path, because your firewall rules are to see all packets ({chains})."
        yield ""


def moves(seen: Snapshot) -> Iterator[str]:
    if not seen.moves:
        return
    yield f"Last moves of {seen.service.what} to this host:"
    for move in reversed(seen.moves[-MOVES_SHOWN:]):
        steps = phases(move.get("phases", {}))
        took = f"{move.get('seconds', 0):.1f} s" + (f" ({steps})" if steps else "")
        yield f"  {_moment(move.get('at', 0))}  {took}: {move.get('why', '')}"
    yield ""


def phases(took: Mapping[str, float]) -> str:
    """The steps of a move that took time, with their seconds."""
    return ", ".join(f"{name} {seconds:.1f}" for name, seconds in took.items() if seconds >= 0.05)


def _moment(seconds: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(seconds))


def _duration(seconds: float) -> str:
    minutes, hours, days = seconds // 60, seconds // 3600, seconds // 86400
    if days:
        return f"{days:.0f} d {hours % 24:.0f} h"
    return f"{hours:.0f} h {minutes % 60:.0f} min" if hours else f"{minutes:.0f} min"
