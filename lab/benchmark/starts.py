# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure recovery from failed starts: each step fails once or three times, then a start succeeds on either host.

Runs alternate between power failures, which leave only the affected host, and switchovers. Every connection must
survive, and downtime may grow by at most the duration of the failed attempts plus 2 s. A failed attempt includes its
cleanup: the subsequent stop, and EC2's detach of any ENI that it attached.
"""

from __future__ import annotations

import argparse
import contextlib
import time
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from lab.benchmark.results import delays_of, median, summary
from lab.benchmark.runs import POWER_CUT, SWITCHOVER
from lab.benchmark.start_faults import STEPS
from lab.hosts.errors import HostError
from lab.journal import entries
from lab.lab import Lab, LabError, LabSettings
from lab.pair import Pair
from lab.report import table
from lab.takeover import REQUESTED, RESULT, fields_of, started_with
from lab.vpc.traffic import Traffic, TrafficError
from plugins.module_utils._traffic.protocol import recovery_timeout

TIMES = (1, 3)
WHOLE = "none"  # the step of a start that goes well: what the others are compared with
MORE_AT_MOST = 2000  # milliseconds
SERVED_LIMIT, START_SECONDS = 240.0, 60.0
TRAFFIC_SECONDS = 600.0


@dataclass(frozen=True)
class Start:
    """One takeover whose start fails `times` times at a step. failed_ms: what the failed tries took."""

    step: str
    times: int
    fault: str
    number: int
    outage_ms: int = 0
    failed_starts: int = 0
    failed_ms: int = 0
    flows_survived: int = 0
    flows: int = 0
    here: bool = False  # served by the host whose start had failed
    error: str = ""


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--steps", default=",".join(STEPS), metavar="STEP,...", help="default: %(default)s")
    parser.add_argument("--lab", default="starts", metavar="NAME", help="another name, to run two side by side")
    parser.add_argument("--times", default=",".join(map(str, TIMES)), metavar="N,...", help="default: %(default)s")


def run(options: argparse.Namespace) -> dict[str, Any]:
    done: list[Start] = []
    cases = [(step, int(times)) for step in options.steps.split(",") for times in options.times.split(",")]
    with Lab(LabSettings(name=options.lab, release=options.release, delays=delays_of(options))) as lab:
        pair = Pair(lab)
        pair.install()
        pair.playbook("site")
        for number in range(1, options.runs + 1):
            for step, times in ((WHOLE, 0), *cases):
                done.append(play(pair, step, times, number))
                print(done[-1], flush=True)
    return told(done, options.runs)


def play(pair: Pair, step: str, times: int, number: int) -> Start:
    """One takeover, and the pair sound again before it. Whatever goes wrong is its result."""
    # A planned move's detach is the old holder's.
    fault = POWER_CUT if number % 2 or step == "detach" else SWITCHOVER
    try:
        pair.restore()
        pair.wait_replicated()
        return _measure(pair, Start(step, times, fault, number))
    except (HostError, LabError, TrafficError) as error:
        return Start(step, times, fault, number, error=str(error))


def _measure(pair: Pair, start: Start) -> Start:
    lab, old, new = pair.lab, pair.holder, pair.standby
    fails = STEPS[start.step](lab, new, start.times) if start.times else contextlib.nullcontext()
    file = lab.state / f"starts-{time.monotonic_ns()}.jsonl"
    with Traffic(lab.fabric, file) as traffic:
        traffic.start(time.monotonic() + START_SECONDS)
        traffic.wait_until_established(time.monotonic() + START_SECONDS)
        pair.wait_replicated()
        with fails:
            began = time.monotonic()
            if start.fault == POWER_CUT:
                lab.power_cut(old)
            else:  # its start may fail
                pair.run(new, "evernat", "move", "--timeout=200", timeout=SERVED_LIMIT, check=False)
            flowing = traffic.wait_until_flowing(began + SERVED_LIMIT, since=began)
        with contextlib.suppress(TrafficError):  # the record tells which did not go on
            traffic.wait_for_flows(time.monotonic() + recovery_timeout(flowing - began), since=flowing)
        record = traffic.stop(minimum_gap=0.0)
    journals = {host: pair.journal(host, began) for host in ([new] if start.fault == POWER_CUT else [old, new])}
    failed = [seconds for journal in journals.values() for seconds in failures_in(journal, began)]
    tries = [seconds for journal in journals.values() for seconds in refusals_in(journal, began)]
    if failed and pair.holder == old:  # what the new host had attached had to come back first
        tries.append(float(started_with(journals[old], began).get("detach", 0.0)))
    survived, flows = record.survived(since=flowing)
    return Start(
        start.step,
        start.times,
        start.fault,
        start.number,
        round(sum(found.milliseconds or 0.0 for found in record.since(began))),
        len(failed),
        round(sum(failed + tries) * 1000),
        survived,
        flows,
        pair.holder == new,
    )


def failures_in(journal: Iterable[str], since: float) -> list[float]:
    """Seconds that each failed start took after a monotonic moment, until Pacemaker had the stop after it done."""
    found = []
    requested = failed = None
    for entry in entries(journal):
        request, result = REQUESTED.search(entry.text), RESULT.search(entry.text)
        if entry.moment <= since:
            continue
        if request and request[1] == "start":
            requested, failed = entry.moment, None
        elif result and not result["result"].lower().startswith("ok"):
            failed = requested
        elif failed is not None and "Result of stop operation for eni " in entry.text:
            found.append(entry.moment - failed)
            failed = None
    return found


def refusals_in(journal: Iterable[str], since: float) -> list[float]:
    """Seconds that successful starts had spent when EC2's last refusal was behind them, after a monotonic moment."""
    found = []
    began = refused = None
    for entry in entries(journal):
        facts = fields_of(entry.text)
        if entry.moment <= since or facts.get("action") != "start":
            continue
        if facts.get("event") == "decision" and began is None:
            began = entry.moment - float(facts["at"])
        elif "refused" in facts:
            refused = entry.moment + float(facts["again_after"])
        elif facts.get("rc") is not None:
            if began is not None and refused is not None and refused > began and facts["rc"] == "0":
                found.append(refused - began)
            began = refused = None
    return found


def told(done: Sequence[Start], wanted: int) -> dict[str, Any]:
    """Pure: figures for each step and number of failures, and a failure for each run that was not as it should be."""
    usual = {
        fault: median([each.outage_ms for each in here])
        for fault in (POWER_CUT, SWITCHOVER)
        if (here := [each for each in done if each.step == WHOLE and each.fault == fault and not each.error])
    }
    figures: dict[str, Any] = {}
    rows, failures = [], []
    for step, times in dict.fromkeys((each.step, each.times) for each in done):
        here = [each for each in done if (each.step, each.times) == (step, times)]
        good = [each for each in here if not each.error]
        more = [each.outage_ms - usual[each.fault] - each.failed_ms for each in good if each.fault in usual]
        name = f"{step}, {times} times" if times else step
        figures[name] = {
            "outage_ms": summary([each.outage_ms for each in good]),
            "failed_starts": sum(each.failed_starts for each in good),
            "failed_ms": summary([each.failed_ms for each in good]),
            "more_ms": summary(more),
            "runs_with_all_flows": sum(1 for each in good if each.flows and each.flows_survived == each.flows),
        }
        alive = f"all connections alive in {figures[name]['runs_with_all_flows']} of {len(here)}"
        rows.append((name, f"outage {figures[name]['outage_ms']}, {alive}, beyond the failed tries {summary(more)}"))
        failures += [f"{name}: {len(good)} of {wanted} runs"] if len(good) < wanted else []
        if times and more and max(more) > MORE_AT_MOST:
            failures.append(f"{name}: the outage grew by {max(more):.0f} ms beyond what the failed tries took")
    print("\n" + table(rows))
    failures += [
        f"{each.step}, {each.times} times, {each.fault} {each.number}: "
        + (each.error or f"{each.flows_survived} of {each.flows} connections alive")
        for each in done
        if each.error or each.flows_survived < each.flows
    ]
    return {"figures": figures, "runs": [asdict(each) for each in done], "failures": failures}
