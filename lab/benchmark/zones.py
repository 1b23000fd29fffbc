# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure power failures and switchovers of each node of an active-active cluster in two or three AZs.

The failed node's clients must keep their egress IP and all connections; other clients must lose no packets. With
`--zones 2,3`, both clusters are deployed and their runs are interleaved.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from lab.benchmark.results import delays_of, median, names_of, summary
from lab.benchmark.runs import POWER_CUT, SWITCHOVER
from lab.benchmark.workers import workers
from lab.hosts import image
from lab.hosts.errors import HostError
from lab.lab import Lab, LabError, LabSettings
from lab.pair import Pair
from lab.report import table
from lab.services import Services
from lab.takeover import service_phases
from lab.vpc.traffic import TrafficError

DETECTION_MS = 1500  # Corosync's token and consensus
MORE_AT_MOST = 500  # milliseconds beyond that and the injected delays, in the median
PLANNED_AT_MOST = 100
THIRD_AT_MOST = 500  # milliseconds that a third zone may add to the median
BUILD_LIMIT, PLAY_LIMIT = 900.0, 600.0  # seconds

_services: Services | None = None  # of this process


@dataclass(frozen=True)
class Run:
    """One fault. own: what the clients of the host that it hit saw; others: the worst that those of other zones saw.

    phases: seconds of each phase of a takeover.
    """

    fault: str
    number: int
    host: str
    zones: int = 2
    own_ms: int = 0
    others_ms: int = 0
    flows_survived: int = 0
    flows: int = 0
    same_address: bool = False
    phases: dict[str, float] = field(default_factory=dict)
    error: str = ""


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--lab", default="zones", metavar="NAME", help="another name, to run two side by side")
    known = (POWER_CUT, SWITCHOVER)
    parser.add_argument(
        "--faults", type=names_of(known), default=known, metavar="A,B", help=f"of {', '.join(known)}; default: both"
    )
    parser.add_argument("--zones", type=names_of("23"), default=("2",), metavar="N", help="2, 3 or 2,3; default: 2")
    parser.set_defaults(association=1.0, route=1.0)


def run(options: argparse.Namespace) -> dict[str, Any]:
    runs: list[Run] = []
    delays = delays_of(options)
    labs = [
        LabSettings(name=f"{options.lab}{zones}", release=options.release, delays=delays, zones=int(zones))
        for zones in options.zones
    ]
    image.ensure(options.release)  # not in a worker: its pipes would be open in the image's builder, too
    with workers(each.name for each in labs) as made:
        for each in labs:
            made[each.name].submit(_build, each).result(BUILD_LIMIT)
        for number, fault in itertools.product(range(1, options.runs + 1), options.faults):
            for ready in [made[each.name].submit(_bring_home) for each in labs]:
                ready.result(PLAY_LIMIT)
            for each in labs:
                runs.append(made[each.name].submit(play, fault, number).result(PLAY_LIMIT))
                print(runs[-1], flush=True)
    return told(runs, options.runs, DETECTION_MS + delays.elastic_ip_injected_ms)


def _build(settings: LabSettings) -> None:
    """In a worker."""
    global _services
    lab = Lab(settings)
    lab.up()
    pair = Pair(lab)
    pair.install()
    pair.playbook("site")
    _services = Services(pair)


def _bring_home() -> None:
    """In a worker. What keeps a service away is told by the next fault."""
    assert _services is not None
    with contextlib.suppress(HostError, LabError):
        _services.bring_home()


def play(fault: str, number: int) -> Run:
    """In a worker: one fault, and each service at home before it. Whatever goes wrong is its result."""
    assert _services is not None
    services, lab = _services, _services.lab
    hosts = lab.pair()
    place = number % len(hosts)
    instance_id, client = hosts[place], lab.account.zones[place].client
    stand_in = hosts[(place + 1) % len(hosts)]
    host = instance_id
    try:
        services.bring_home()
        host = services.pair.name(instance_id)

        struck: list[float] = []

        def strike() -> None:
            struck.append(time.monotonic())
            if fault == POWER_CUT:
                lab.power_cut(instance_id)
            else:
                services.move(host, services.pair.name(stand_in))

        seen = services.play(strike)
        journal = services.pair.journal(stand_in, struck[0]) if fault == POWER_CUT else []
    except (HostError, LabError, TrafficError) as error:
        return Run(fault, number, host, len(hosts), error=str(error))
    others_ms = max(each.outage_ms for name, each in seen.items() if name != client)
    flows, alive = (sum(getattr(each, name) for each in seen.values()) for name in ("flows", "flows_survived"))
    same = all(len(each.addresses) == 1 for each in seen.values())
    phases = service_phases(journal, struck[0])
    return Run(fault, number, host, len(hosts), seen[client].outage_ms, others_ms, alive, flows, same, phases)


def told(runs: Sequence[Run], wanted: int, usual_ms: float) -> dict[str, Any]:
    """Pure: figures for each fault, and a failure for each run that was not as it should be."""
    figures: dict[str, dict[str, Any]] = {}
    rows, failures = [], []
    for zones, fault in dict.fromkeys((each.zones, each.fault) for each in runs):
        name = f"{fault}, {zones} zones"
        good = [each for each in runs if (each.zones, each.fault) == (zones, fault) and not each.error]
        outages = summary([each.own_ms for each in good])
        alive = sum(1 for each in good if each.flows and each.flows_survived == each.flows)
        figures[name] = {
            "outage_ms": outages,
            "others_outage_ms": summary([each.others_ms for each in good]),
            "runs_with_all_flows": alive,
            "phases_s": medians([each.phases for each in good if each.phases]),
        }
        rows.append((name, f"outage {outages}, all connections alive in {alive} of {len(good)}"))
        rows += [(f"  {phase}", f"{seconds:.2f} s") for phase, seconds in figures[name]["phases_s"].items()]
        takeover_at_most = usual_ms + MORE_AT_MOST + (THIRD_AT_MOST if zones > 2 else 0)
        most = takeover_at_most if fault == POWER_CUT else PLANNED_AT_MOST
        failures += [f"{name}: {len(good)} of {wanted} runs"] if len(good) < wanted else []
        if good and outages["median"] > most:
            found = f"the median outage is {outages['median']:.0f} ms"
            failures.append(f"{name}: {found}, and should be {most:.0f} at most")
    two, three = (figures.get(f"{POWER_CUT}, {zones} zones", {}).get("outage_ms", {}).get("median") for zones in (2, 3))
    if two and three and three - two > THIRD_AT_MOST:
        failures.append(f"the third zone adds {three - two:.0f} ms, and should add {THIRD_AT_MOST} at most")
    failures += [
        f"{each.fault} {each.number} of {each.host}: "
        + (
            each.error
            or f"{each.flows_survived} of {each.flows} connections alive, the others were out for {each.others_ms} ms"
        )
        for each in runs
        if each.error or each.flows_survived < each.flows or each.others_ms or not each.same_address
    ]
    print("\n" + table(rows))
    return {"figures": figures, "runs": [asdict(each) for each in runs], "failures": failures}


def medians(phases: Sequence[dict[str, float]]) -> dict[str, float]:
    """Of each phase over all runs."""
    return {name: median([each[name] for each in phases]) for name in phases[0]} if phases else {}
