# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`check_plan.py --state-only` on synthetic plans that move all clients from NAT gateways to a cluster."""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterator
from pathlib import Path

from lab import ROOT
from lab.benchmark.growth.large_plan import plan
from lab.benchmark.growth.rows import Row, timed

SIZES = ((300, 3), (3000, 3), (30_000, 3), (30_000, 300))  # resources and gateways
MAX_SECONDS = 3.0


def measure(options: argparse.Namespace, folder: Path) -> Iterator[Row]:
    path = folder / "plan.json"
    for resources, gateways in SIZES:
        path.write_text(json.dumps(plan(resources, gateways)))
        command = (sys.executable, ROOT / "terraform/check_plan.py", "--state-only")
        samples = [timed(*command, stdin=path) for _run in range(options.runs)]
        yield Row("`check_plan.py`", f"{resources:,} resources, {gateways} gateways", samples, MAX_SECONDS)
