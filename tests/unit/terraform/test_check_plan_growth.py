# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan check's work grows only with the plan. `lab/bench growth` measures its time."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest

from lab import ROOT
from lab.benchmark.growth.large_plan import plan

# The command's own output is followed by the number of lines that it ran.
COUNT = """
import sys
sys.path.append("terraform")
import check_plan
from tests.support.counting import lines_run
print(lines_run(lambda: print("exit", check_plan.main())))
"""


def lines(document: dict, *options: str) -> int:
    command = [sys.executable, "-c", COUNT, "--state-only", *options]
    done = subprocess.run(
        command, input=json.dumps(document), cwd=ROOT, capture_output=True, text=True, timeout=120, check=True
    )
    assert "exit 0" in done.stdout, done.stderr
    return int(done.stdout.split()[-1])


def without_gateways(document: dict) -> dict:
    """Return the plan as if another state had the gateways, so that it does not show their subnets."""
    state = document["prior_state"]["values"]["root_module"]["resources"]
    for resources in (document["resource_changes"], state):
        resources[:] = [each for each in resources if each["type"] != "aws_nat_gateway"]
    return document


CASES = {
    "resources": lambda scale: lines(plan(400 * scale, 3)),
    "gateways": lambda scale: lines(plan(400 * scale, 12 * scale)),
    "gateways of another state": lambda scale: lines(without_gateways(plan(400 * scale, 12 * scale))),
    "VPCs": lambda scale: lines(plan(400 * scale, 12 * scale, vpcs=12 * scale)),
    "deleted gateways": lambda scale: lines(plan(400 * scale, 12 * scale, is_deleting=True), "--moved"),
}


@pytest.mark.parametrize("case", CASES)
def test_ten_times_the_plan_is_at_most_ten_times_the_work(case: str) -> None:
    assert CASES[case](10) < 10.5 * CASES[case](1)
