# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat top` while connections close: real conntrack events, on loopback in a new network namespace."""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from lab.benchmark.growth.rows import Row, Sample, output_of
from lab.lab import LabError

CONNECTIONS = (15_000, 150_000, 1_500_000)
USUAL_ADDRESSES = 1000  # of clients, and of destinations
MAX_MEBIBYTES = 32


def measure(options: argparse.Namespace, _folder: Path) -> Iterator[Row]:
    for count in CONNECTIONS:
        samples = [sample(count, USUAL_ADDRESSES)[0] for _run in range(options.runs)]
        yield Row("`evernat top`", f"{count:,} closed connections", samples, max_mebibytes=MAX_MEBIBYTES)
    count = CONNECTIONS[-1]
    samples = [sample(count, count)[0] for _run in range(options.runs)]
    yield Row("`evernat top`", f"{count:,}, each with new addresses", samples, max_mebibytes=MAX_MEBIBYTES)


def sample(connections: int, addresses: int) -> tuple[Sample, dict[str, Any]]:
    """Return the cost and the JSON output of a sample with this many connections, clients and destinations."""
    churn = Path(__file__).with_name("top_churn.py")
    printed = output_of("unshare", "--net", sys.executable, "-I", churn, str(connections), str(addresses))
    output, _newline, cost = printed.strip().rpartition("\n")
    shown = json.loads(output)
    if (shown["all"]["new"], shown["whole"]) != (connections, True):
        raise LabError(f"evernat top counted {shown['all']['new']} of {connections} connections")
    return Sample(*map(float, cost.split())), shown
