# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure planned maintenance: run the switchover and upgrade playbooks alternately under client traffic.

Each run must move the floating ENI exactly once and lose no connection.
"""

from __future__ import annotations

import argparse
import contextlib
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from lab.benchmark.results import delays_of, summary
from lab.lab import Lab, LabSettings
from lab.operator import PlaybookFailed
from lab.pair import Pair
from lab.report import table
from lab.vpc.traffic import Traffic, TrafficError, TrafficSettings
from plugins.module_utils._traffic.protocol import recovery_timeout

START_SECONDS = 60.0
PLAYBOOK_SECONDS = 1800.0  # the client ends by itself then
# With the arguments that make them do their whole work: nothing is there to upgrade, so the hosts would not boot.
PLAYBOOKS: Mapping[str, Sequence[str]] = {"switchover": (), "upgrade": ("-e", "cluster_boot=always")}


@dataclass(frozen=True)
class Planned:
    """One run of a playbook: its time in seconds, attachments that it made, and what the client saw."""

    playbook: str
    number: int
    seconds: float
    moves: int
    outage_ms: int
    lost: int
    flows_survived: int
    flows: int


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=20)


def run(options: argparse.Namespace) -> dict[str, Any]:
    done: list[Planned] = []
    failed: list[str] = []
    with Lab(LabSettings(name="planned", release=options.release, delays=delays_of(options))) as lab:
        pair = Pair(lab)
        pair.install()
        pair.playbook("site")
        for number in range(1, options.runs + 1):
            for name in PLAYBOOKS:
                pair.wait_sound()
                pair.wait_replicated()
                try:
                    done.append(_play(pair, name, number))
                    print(done[-1], flush=True)
                except (PlaybookFailed, TrafficError) as error:  # one of forty must not cost the others
                    failed.append(f"{name} {number}: {error}")
                    print(failed[-1], flush=True)
    return told(done, failed)


def _play(pair: Pair, name: str, number: int) -> Planned:
    settings = TrafficSettings(maximum=PLAYBOOK_SECONDS)
    with (
        pair.moves() as moves,
        Traffic(pair.lab.fabric, pair.lab.state / "planned.jsonl", settings=settings) as traffic,
    ):
        traffic.start(time.monotonic() + START_SECONDS)
        traffic.wait_until_established(time.monotonic() + START_SECONDS)
        played = pair.playbook(name, *PLAYBOOKS[name])
        ended = time.monotonic()
        with contextlib.suppress(TrafficError):  # the record tells which did not go on
            traffic.wait_for_flows(ended + recovery_timeout(0), since=ended)
        record = traffic.stop(minimum_gap=0.0)
    outage = sum(found.milliseconds or 0.0 for found in record.outages)
    return Planned(name, number, played.seconds, len(moves), round(outage), record.lost, *record.survived())


def told(done: Sequence[Planned], failed: Sequence[str]) -> dict[str, Any]:
    """Pure: the figures, and a failure for each run with another number of moves than one, or a dead connection."""
    figures = {}
    for name in PLAYBOOKS:
        here = [each for each in done if each.playbook == name]
        figures[name] = {
            "outage_ms": summary([each.outage_ms for each in here]),
            "seconds": summary([each.seconds for each in here]),
            "flows_survived": sum(each.flows_survived for each in here),
            "flows": sum(each.flows for each in here),
        }
    rows = [
        (name, f"outage {figure['outage_ms']}, {figure['flows_survived']} of {figure['flows']} connections alive")
        for name, figure in figures.items()
    ]
    print("\n" + table(rows))
    failures = [*failed] + [
        f"{each.playbook} {each.number}: {each.moves} moves, {each.flows_survived} of {each.flows} connections alive"
        for each in done
        if each.moves != 1 or each.flows_survived < each.flows
    ]
    return {"figures": figures, "runs": [asdict(each) for each in done], "failures": failures}
