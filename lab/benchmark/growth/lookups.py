# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The egress filter's lookup of a name in a list of inner wildcards, by its own code in a process of its own."""

from __future__ import annotations

import argparse
import itertools
import json
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

from lab import ROOT
from lab.benchmark.growth.rows import Row, Sample, output_of

ENTRIES = (100, 1000, 10_000)
MAX_SECONDS = 20e-6
USUAL = "bucket{0}.s3.*.amazonaws.com"
# {0} is the entry's number, {1} to {4} are its digits, and {5} and {6} are runs of "a" of up to 30 characters.
SHAPES = (
    USUAL,
    "bucket{0}-*.s3.amazonaws.com",
    "*-bucket{0}.s3.amazonaws.com",
    "*.app{0}.*.example.com",
    "a{1}*.*b{2}.c{3}*{4}.*.example.com",
    "{5}*{6}.*{1}.example.com",
    "api.*.domain{0}.example",
    "api.*.example.com:1{1}{2}{3}{4}",
)
LONG_NAME = "a." * 120 + "example.com"
# Prints the mean CPU seconds of the slowest name's lookups, and the peak MiB.
PROGRAM = """
import json, sys, time
sys.path[:0] = [sys.argv[1] + "/agent", sys.argv[1] + "/plugins/module_utils"]
from evernat.egress.policy import Policy
allows = Policy(input()).for_client(bytes(4)).allows
def seconds(name, port):
    began = time.process_time()
    for _each in range(1000):
        allows(name, port)
    return (time.process_time() - began) / 1000
slowest = max(seconds(*each) for each in json.loads(input()))
print(slowest, int(open("/proc/self/status").read().partition("VmHWM:")[2].split()[0]) / 1024)
"""


def measure(options: argparse.Namespace, folder: Path) -> Iterator[Row]:
    for count in ENTRIES:
        samples = [_sample(entries(USUAL, count), folder) for _run in range(options.runs)]
        yield Row("Egress lookup", f"{count:,} inner wildcards", samples, MAX_SECONDS)
    lists = [entries(shape, ENTRIES[-1]) for shape in SHAPES] + [overlapping(ENTRIES[-1])]
    samples = [_worst(_sample(each, folder) for each in lists) for _run in range(options.runs)]
    yield Row("Egress lookup", f"{ENTRIES[-1]:,}, the worst of {len(lists)} shapes", samples, MAX_SECONDS)


def entries(shape: str, count: int) -> list[str]:
    return [shape.format(each, *f"{each:04}", "a" * (each % 31), "a" * (each // 31 % 31)) for each in range(count)]


def overlapping(count: int) -> list[str]:
    """Return different entries that all match one name."""
    labels = itertools.product(("a*", "*a", "*", "a"), repeat=7)
    return [".".join((*each, "example.com")) for each in itertools.islice(labels, count)]


def requests(allowed: list[str]) -> list[tuple[str, int]]:
    """Return the names and ports to look up: two that match the last entry, one that just fails, and a long one."""
    pattern, _colon, port = allowed[-1].partition(":")
    names = [pattern.replace("*", filling) for filling in ("a", "a" * (63 - max(map(len, pattern.split(".")))))]
    return [(name, int(port or 443)) for name in (*names, f"x{names[0]}", LONG_NAME)]


def _sample(allowed: list[str], folder: Path) -> Sample:
    lists = [{"group": "", "clients": ["0.0.0.0/0"], "names": allowed}]
    policy = {"mode": "enforce", "verify": "dns", "sources": [], "lists": lists}
    (folder / "input").write_text(f"{json.dumps(policy)}\n{json.dumps(requests(allowed))}\n")
    printed = output_of(sys.executable, "-I", "-S", "-c", PROGRAM, ROOT, stdin=folder / "input")
    return Sample(*map(float, printed.split()))


def _worst(samples: Iterable[Sample]) -> Sample:
    return Sample(*map(max, zip(*samples)))
