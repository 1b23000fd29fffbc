# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure CPU time and peak memory at the usual size of an input, and at 10 and 100 times that.

The result is a Markdown table. No case boots an instance.
"""

from __future__ import annotations

import argparse
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from lab.benchmark.growth import cib, lookups, plans, playbooks, router, top, trial, updates
from lab.benchmark.growth.rows import Row
from lab.benchmark.results import median, names_of, p95

# Each case gets the command's options and an empty folder.
CASES: dict[str, Callable[[argparse.Namespace, Path], Iterator[Row]]] = {
    "top": top.measure,
    "router": router.measure,
    "check-plan": plans.measure,
    "lookups": lookups.measure,
    "cib": cib.measure,
    "playbooks": playbooks.measure,
    "trial": trial.measure,
    "updates": updates.measure,
}
DEFAULT_CASES = "top,router,check-plan,lookups,cib"  # those with a goal
HEADER = "| Interface | Input | CPU time: median, p95 | Peak memory: median, p95 | n |\n|---|---|---|---|---|"


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=3)
    parser.add_argument(
        "--cases", type=names_of(CASES), default=DEFAULT_CASES, help=f"any of {', '.join(CASES)}; default: %(default)s"
    )


def run(options: argparse.Namespace) -> dict[str, Any]:
    rows: list[Row] = []
    print(HEADER)
    for name in options.cases:
        with tempfile.TemporaryDirectory(prefix="evernat-growth-") as folder:
            for row in CASES[name](options, Path(folder)):
                print(table_line(row, is_first=not rows or rows[-1].interface != row.interface), flush=True)
                rows.append(row)
    return {
        "rows": [
            {"interface": row.interface, "size": row.size, "samples": [each._asdict() for each in row.samples]}
            for row in rows
        ],
        "failures": [failure for row in rows for failure in missed_goals(row)],
    }


def table_line(row: Row, is_first: bool) -> str:
    """Return a row in Markdown. Only an interface's first row names it."""
    seconds, mebibytes = zip(*row.samples)
    time = f"{_duration(median(seconds))}, {_duration(p95(seconds))}"
    memory = f"{median(mebibytes):.0f} MiB, {p95(mebibytes):.0f} MiB"
    name = f" {row.interface} " if is_first else " "
    return f"|{name}| {row.size} | {time} | {memory} | {len(row.samples)} |"


def missed_goals(row: Row) -> Iterator[str]:
    seconds, mebibytes = map(median, zip(*row.samples))
    if seconds >= row.max_seconds:
        yield f"{row.interface}, {row.size}: {_duration(seconds)}, but the goal is under {_duration(row.max_seconds)}"
    if mebibytes >= row.max_mebibytes:
        yield f"{row.interface}, {row.size}: {mebibytes:.0f} MiB, but the goal is under {row.max_mebibytes:.0f} MiB"


def _duration(seconds: float) -> str:
    return f"{seconds * 1e6:.1f} µs" if 0 < seconds < 0.005 else f"{seconds:.2f} s"
