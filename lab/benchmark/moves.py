# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stress test: alternate switchovers and power failures on several clusters concurrently, to load the machine.

No resource start may fail, and no connection may be lost.
"""

from __future__ import annotations

import argparse
import os
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from typing import Any

from lab.benchmark.contenders.ours import Ours
from lab.benchmark.results import delays_of, summary
from lab.benchmark.runs import POWER_CUT, SWITCHOVER, Run
from lab.benchmark.takeover import BUILD_LIMIT, GIVE_UP_AFTER, RESTORE_LIMIT, RUN_LIMIT, told
from lab.benchmark.worker import Task, Worker, WorkerError, say
from lab.lab import LabSettings
from lab.report import table

FAULTS = (SWITCHOVER, POWER_CUT)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=100)
    parser.add_argument("--pairs", type=int, default=2, help="that share the runs; default: %(default)s")
    parser.add_argument("--minutes", type=float, default=600.0, help="begin no new run after so long; default: 600")


def run(options: argparse.Namespace) -> dict[str, Any]:
    began = time.monotonic()
    runs: list[Run] = []
    loads: list[float] = []

    def note(made: Run) -> None:
        runs.append(made)
        loads.append(os.getloadavg()[0])

    with ThreadPoolExecutor(options.pairs) as threads:
        shares = [range(first, options.runs, options.pairs) for first in range(options.pairs)]
        played = [threads.submit(_play, options, number, share, began, note) for number, share in enumerate(shares, 1)]
    for each in played:
        each.result()
    return {"pairs": options.pairs, "load": summary(loads), **summed(runs, options.runs)}


def _play(
    options: argparse.Namespace, number: int, share: Sequence[int], began: float, note: Callable[[Run], None]
) -> None:
    """One pair's share of the runs: in each a planned move and a power cut. WorkerError if the pair can't be built."""
    name = f"moves{number}"
    worker = Worker(Task(name, Ours, LabSettings(name, options.release, delays_of(options)), began))
    try:
        worker.call(BUILD_LIMIT, "build")
        failures = 0
        for index in share:
            for fault in FAULTS:
                if time.monotonic() - began > options.minutes * 60 or failures >= GIVE_UP_AFTER:
                    return
                made = _make(worker, name, fault, index + 1)
                failures = failures + 1 if made.error else 0
                note(made)
                say(began, name, f"{fault} {made.number}: {told(made)}, {made.failed_starts} failed starts")
    finally:
        worker.end()


def _make(worker: Worker, name: str, fault: str, number: int) -> Run:
    """One move, and the pair whole again after it; whatever goes wrong is its result."""
    date = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    try:
        made = Run(name, fault, number, date, **worker.call(RUN_LIMIT, "measure", fault))
        worker.call(RESTORE_LIMIT, "restore")
    except WorkerError as error:
        return Run(name, fault, number, date, error=str(error))
    return made


def summed(runs: Sequence[Run], wanted: int) -> dict[str, Any]:
    """Pure: figures for each kind of move, and a failure for each run that was not as it should be."""
    figures: dict[str, dict[str, Any]] = {}
    rows = []
    for fault in FAULTS:
        measured = [made for made in runs if made.fault == fault and made.error is None]
        outages = summary([made.outage_ms for made in measured if made.outage_ms is not None])
        alive, flows = (sum(getattr(made, name) for made in measured) for name in ("flows_survived", "flows"))
        failed = sum(made.failed_starts for made in measured)
        figures[fault] = {"outage_ms": outages, "flows_survived": alive, "flows": flows, "failed_starts": failed}
        rows.append((fault, f"outage {outages}, {alive} of {flows} connections alive, {failed} failed starts"))
    print("\n" + table(rows))
    failures = [
        f"{made.contender}, {made.fault} {made.number}: {told(made)}, {made.failed_starts} failed starts"
        for made in runs
        if made.error or not made.moved or made.failed_starts or made.flows_survived < made.flows
    ]
    failures += [
        f"{fault}: {n} of {wanted} runs" for fault in FAULTS if (n := figures[fault]["outage_ms"]["n"]) < wanted
    ]
    return {"figures": figures, "runs": [asdict(made) for made in runs], "failures": failures}
