# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Terminate instances one at a time, and measure the time to replace them and the impact on clients.

The instance's Auto Scaling group launches the replacement without operator action. With `--zones 2`, each instance has
clients.
"""

from __future__ import annotations

import argparse
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from typing import Any

from lab.benchmark.results import delays_of, summary
from lab.cluster import wait_for
from lab.lab import Lab, LabSettings
from lab.pair import Pair
from lab.report import table
from lab.services import Services

GONE_LIMIT, WHOLE_LIMIT = 120.0, 600.0  # seconds


@dataclass(frozen=True)
class Run:
    """One lost host. seconds: until all hosts are in the cluster again, and any could take over.

    outage_ms: of the clients that noticed most. connections: those that went on, and all.
    """

    number: int
    host: str
    seconds: float
    outage_ms: int
    survived: int
    connections: int
    addresses_kept: bool


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--zones", type=int, choices=(1, 2, 3), default=1, help="default: a shared interface in one")
    parser.set_defaults(runs=30, association=1.0, route=1.0)


def run(options: argparse.Namespace) -> dict[str, Any]:
    runs: list[Run] = []
    settings = LabSettings(f"lost{options.zones}", options.release, delays_of(options), zones=options.zones)
    with Lab(settings) as lab:
        pair = Pair(lab)
        pair.install()
        pair.playbook("site")
        for number in range(1, options.runs + 1):
            runs.append(lose_a_host(Services(pair), number))
            print(runs[-1], flush=True)
    return told(runs)


def lose_a_host(services: Services, number: int) -> Run:
    """Terminate a host that serves, under the traffic of all clients, and wait until the pair is whole."""
    lab = services.lab
    if lab.settings.zones > 1:
        services.bring_home()
        lost = lab.pair()[number % len(lab.pair())]
    else:
        services.wait_settled()
        lost = services.pair.holder
    name, seconds = services.pair.name(lost), 0.0

    def lose() -> None:
        nonlocal seconds
        began = time.monotonic()
        terminate(services, [lost])
        seconds = time.monotonic() - began

    seen = services.play(lose).values()
    return Run(
        number,
        name,
        round(seconds, 1),
        max(each.outage_ms for each in seen),
        sum(each.flows_survived for each in seen),
        sum(each.flows for each in seen),
        all(len(each.addresses) == 1 for each in seen),
    )


def terminate(services: Services, lost: Sequence[str]) -> None:
    """Terminate hosts as a person would, and wait until others are in their places, and all is well."""
    lab, number = services.lab, len(services.lab.pair())
    lab.ec2.terminate_instances(InstanceIds=list(lost))

    def is_gone() -> bool:
        return all(lab.instance_state(each) == "terminated" for each in lost)

    def is_whole() -> bool:
        hosts = lab.pair()
        return len(hosts) == number and all(each in lab.hosts for each in hosts) and services.is_settled()

    wait_for(f"{', '.join(lost)} are terminated", is_gone, GONE_LIMIT, lambda: str(lab.pair()))
    wait_for("the pair is whole again", is_whole, WHOLE_LIMIT, services.told)


def told(runs: Sequence[Run]) -> dict[str, Any]:
    """Pure: the figures, and a failure for each run in which a connection or an address was lost."""
    figures = {
        "seconds": summary([each.seconds for each in runs]),
        "outage_ms": summary([each.outage_ms for each in runs]),
        "survived": sum(each.survived for each in runs),
        "connections": sum(each.connections for each in runs),
    }
    print("\n" + table([(name, str(value)) for name, value in figures.items()]))
    failures = [
        f"run {each.number} ({each.host}): {each.survived} of {each.connections} connections alive"
        f"{'' if each.addresses_kept else ', and another public address'}"
        for each in runs
        if each.survived < each.connections or not each.addresses_kept
    ]
    return {"figures": figures, "runs": [asdict(each) for each in runs], "failures": failures}
