# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure a power cut of a single-AZ Elastic IP cluster by the size of its conntrack table, and against a commit.

The client has 22 live connections. Idle TCP connections are added to the active node's table and replicated. After the
failover, the new node must have each of them with the same public port. The variants take turns.

With --rate, the active node first gets new entries at that rate, and the standby must have every long-lived one. They
are created over netlink, so they load conntrackd and the table, but not the packet path.

All lab hosts share this machine's nf_conntrack_max. If it is too small, it is raised until the benchmark ends.
"""

from __future__ import annotations

import argparse
import contextlib
import time
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from lab.benchmark.contenders.large_table import LargeTable
from lab.benchmark.results import delays_of, median
from lab.benchmark.takeover import BUILD_LIMIT, RESTORE_LIMIT, RUN_LIMIT
from lab.benchmark.worker import Task, Worker, WorkerError, say
from lab.lab import LabError, LabSettings

TREE = "tree"  # the version in the working tree
LARGE_TABLE_MS = 500  # the target: the median downtime that idle connections may add
ONE_VCPU_MS = 1000  # the same with --one-vcpu
MIN_RATE_SHARE = 0.98  # of --rate; a run below that does not count
SYSCTLS = Path("/proc/sys/net/netfilter")
SPARE_ENTRIES = 10_000  # for the client's and the nodes' own connections

Runs = Sequence[Mapping[str, Any]]


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=5, association=2.0, route=2.0)
    sizes = "numbers of idle connections; default: 0 250000"
    parser.add_argument("--idle", type=int, nargs="+", default=[0, 250_000], metavar="N", help=sizes)
    parser.add_argument("--against", metavar="COMMIT", help="also measure this commit, with the first --idle")
    parser.add_argument("--one-vcpu", action="store_true", help="restrict the node that takes over to one core")
    parser.add_argument("--rate", type=int, default=0, metavar="N", help="new connections a second; default: none")
    parser.add_argument("--seconds", type=float, default=180.0, help="duration of --rate; default: 180")


def run(options: argparse.Namespace) -> dict[str, Any]:
    began, delays = time.monotonic(), delays_of(options)
    variants = [(TREE, idle) for idle in options.idle]
    if options.against:
        variants.insert(1, (options.against, options.idle[0]))
    with contextlib.ExitStack() as stack:
        entries = stack.enter_context(room_for(max(options.idle) + SPARE_ENTRIES))
        workers = {}
        for number, version in enumerate(dict(variants)):
            make = partial(LargeTable, commit=None if version == TREE else version, entries=entries)
            settings = LabSettings(f"benchtable{number}", options.release, delays)
            workers[version] = Worker(Task(version, make, settings, began))
            stack.callback(workers[version].end)
        try:
            _ask_all(list(workers.values()), "build", BUILD_LIMIT)
            rates = {}
            for version, worker in workers.items() if options.rate > 0 else ():
                rates[version] = worker.call(RUN_LIMIT + options.seconds, "sustain", options.rate, options.seconds)
                say(began, version, _fields(rates[version]))
            runs = list(_take_turns(workers, variants * options.runs, options.one_vcpu, began))
        except WorkerError as error:
            raise LabError(str(error)) from error
    print("\n" + table(runs))
    missed = failures(runs, ONE_VCPU_MS if options.one_vcpu else LARGE_TABLE_MS)
    return {
        "injected_ms": delays.elastic_ip_injected_ms,
        "one_vcpu": options.one_vcpu,
        "runs": runs,
        "rates": rates,
        "failures": missed + (rate_failures(rates[TREE]) if rates else []),
    }


@contextlib.contextmanager
def room_for(entries: int) -> Iterator[int]:
    """Enlarge this machine's conntrack tables to a power of two if they are too small. Yield their size."""
    size = int((SYSCTLS / "nf_conntrack_max").read_text())
    with contextlib.ExitStack() as stack:
        if size < entries:
            size = 1 << (entries - 1).bit_length()
            for sysctl in (SYSCTLS / "nf_conntrack_max", SYSCTLS / "nf_conntrack_buckets"):
                stack.callback(sysctl.write_text, sysctl.read_text())
                sysctl.write_text(str(size))
        yield size


def _take_turns(
    workers: Mapping[str, Worker], plan: list[tuple[str, int]], one_vcpu: bool, began: float
) -> Iterator[dict[str, Any]]:
    """Yield each run. The clusters are restored concurrently, but never during a measurement."""
    degraded: list[Worker] = []
    for version, idle in plan:
        if workers[version] in degraded:
            _ask_all(degraded, "restore", RESTORE_LIMIT)
            degraded.clear()
        result = {"idle": idle, **workers[version].call(RUN_LIMIT, "cut_power", idle, one_vcpu)}
        degraded.append(workers[version])
        say(began, version, _fields(result))
        yield {"version": version, **result}


def _fields(result: Mapping[str, Any]) -> str:
    return " ".join(f"{name}={value}" for name, value in result.items())


def _ask_all(workers: Sequence[Worker], request: str, seconds: float) -> None:
    for worker in workers:
        worker.ask(request)
    for worker in workers:
        worker.answer(seconds)


def _by_variant(runs: Runs, field: str) -> dict[tuple[str, int], list[int]]:
    found: dict[tuple[str, int], list[int]] = {}
    for each in runs:
        found.setdefault((each["version"], each["idle"]), []).append(each[field])
    return found


def table(runs: Runs) -> str:
    """Return the medians of each variant and the range of its downtime, as aligned text."""
    fields = ("outage_ms", "longest_stall_ms", "commit_ms", "standby_mib", "peak_mib")
    rows: list[Sequence[object]] = [("version", "idle", "n", "outage range", *fields)]
    for variant, outages in _by_variant(runs, "outage_ms").items():
        medians = (median(_by_variant(runs, field)[variant]) for field in fields)
        rows.append((*variant, len(outages), f"{min(outages)}-{max(outages)}", *medians))
    widths = [max(len(str(cell)) for cell in column) for column in zip(*rows, strict=True)]
    return "\n".join("  ".join(map(str.rjust, map(str, row), widths)) for row in rows)


def failures(runs: Runs, limit_ms: int = LARGE_TABLE_MS) -> list[str]:
    """Report the working tree's lost connections and missed targets."""
    found = [
        f"{lost} connections were lost in a run with {each['idle']} idle ones"
        for each in runs
        if each["version"] == TREE and (lost := each["flows"] - each["flows_survived"] + each["idle"] - each["arrived"])
    ]
    outages = _by_variant(runs, "outage_ms")
    for (version, idle), measured in outages.items():
        ours = median(outages[TREE, idle])
        if version != TREE and ours > max(measured):
            found.append(f"the median downtime, {ours:g} ms, is above every run of {version}")
        if version == TREE and (added := ours - median(outages.get((TREE, 0), measured))) > limit_ms:
            found.append(f"{idle} idle connections add {added:g} ms of downtime; the target is {limit_ms} ms")
    return found


def rate_failures(result: Mapping[str, Any]) -> list[str]:
    """Report what went wrong in a run with --rate."""
    checks = {
        "the replica lacks {missing} of {long} long connections": result["missing"],
        "conntrackd's event buffer overflowed {overruns} times": result["overruns"],
        "this machine reached only {reached_rate} of {rate} connections a second": (
            result["reached_rate"] < MIN_RATE_SHARE * result["rate"]
        ),
    }
    return [message.format(**result) for message, has_failed in checks.items() if has_failed]
