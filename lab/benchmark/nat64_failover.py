# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the downtime of a NAT64 client with that of an IPv4 client, in power failures and switchovers.

The clients take turns on one cluster with NAT64, each with 100 connections. All must survive, and the median power
failure may cost the NAT64 client at most 0.5 s more.
"""

from __future__ import annotations

import argparse
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from lab.benchmark.results import delays_of, names_of, summary
from lab.benchmark.runs import POWER_CUT, SWITCHOVER
from lab.lab import LabSettings
from lab.report import table
from lab.services import Seen
from lab.topologies import TOPOLOGIES, Cluster, deploy
from lab.vpc.traffic import TrafficSettings

IPV4, NAT64 = FAMILIES = ("IPv4", "NAT64")
LOAD = TrafficSettings(echo_flows=50, download_flows=49)  # with the bulk download, 100 TCP connections
MAX_EXTRA_MS = 500


@dataclass(frozen=True)
class Run:
    topology: str
    fault: str
    family: str
    seen: Seen


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--topologies", type=names_of(TOPOLOGIES), default=TOPOLOGIES, metavar="A,B",
        help=f"of {', '.join(TOPOLOGIES)}; default: all",
    )  # fmt: skip
    parser.set_defaults(runs=5, association=1.0, route=1.0)


def run(options: argparse.Namespace) -> dict[str, Any]:
    runs = []
    settings = LabSettings("nat64failover", options.release, delays_of(options), ipv6=True)
    for topology in options.topologies:
        with deploy(topology, settings, provision_nat64=True) as cluster:
            for each in measure(cluster, options.runs):
                print(each, flush=True)
                runs.append(each)
    return evaluate(runs)


def measure(cluster: Cluster, rounds: int) -> Iterator[Run]:
    """Inject each fault once per round and client. The client that goes first alternates."""
    clients = list(zip(FAMILIES, cluster.zone.clients))
    for _ in range(rounds):
        for fault, inject in ((POWER_CUT, cluster.power_cut), (SWITCHOVER, cluster.switchover)):
            for family, client in clients:
                cluster.restore()
                yield Run(cluster.topology, fault, family, cluster.observe(inject, {client: LOAD})[client])
        clients.reverse()


def evaluate(runs: Sequence[Run]) -> dict[str, Any]:
    """Print and return the downtime of each client, and list the missed targets."""
    figures, rows = {}, []
    failures = [f"lost a connection or the egress IP: {each}" for each in runs if not each.seen.has_all_connections()]
    for topology, fault in dict.fromkeys((each.topology, each.fault) for each in runs):
        name, own = f"{topology}, {fault}", [each for each in runs if (each.topology, each.fault) == (topology, fault)]
        downtime = {
            family: summary([each.seen.outage_ms for each in own if each.family == family]) for family in FAMILIES
        }
        figures[name] = {"outage_ms": downtime}
        rows += [(f"{name}, {family}", f"downtime in ms: {downtime[family]}") for family in FAMILIES]
        extra = downtime[NAT64]["median"] - downtime[IPV4]["median"]
        if fault == POWER_CUT and extra > MAX_EXTRA_MS:
            failures.append(f"{name}: NAT64 adds {extra:.0f} ms, and should add at most {MAX_EXTRA_MS}")
    print("\n" + table(rows))
    return {"figures": figures, "runs": [asdict(each) for each in runs], "failures": failures}
