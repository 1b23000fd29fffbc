# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the time and the peak memory of a drift scan and of a rollout's read, in VPCs of several sizes.

Usage: python -m tests.emulator.large_vpc_benchmark

Each run is a process of its own. It reads twice, because the second read also holds the result of the first.
"""

from __future__ import annotations

import re
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.support import import_paths

_TREE = import_paths.link_collections()
import_paths.add_node_programs()

from tests.support.emulator import large_vpc  # noqa: E402  # it imports the nodes' programs

TABLES = (20, 200, 550)  # the last is just below the limit of a response
READERS = ("drift scan", "rollout")
RUNS = 3


def measure(reader, url):
    """Print the seconds of the first read, and the peak memory of this process in MiB."""
    scanner = large_vpc.drift_scanner(url)
    durations = []
    with tempfile.TemporaryDirectory() as folder:
        for _unused in range(2):
            began = time.monotonic()
            scanner.find() if reader == "drift scan" else large_vpc.rollout_read(url, Path(folder))
            durations.append(time.monotonic() - began)
    [kibibytes] = re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())
    print(durations[0], int(kibibytes) / 1024)


def run(reader, url):
    output = subprocess.check_output([sys.executable, "-m", __spec__.name, reader, url], timeout=300)
    return [float(each) for each in output.split()]


def main():
    for tables in TABLES:
        with large_vpc.serving(tables) as (url, sizes):
            _warm_up, *turns = [{reader: run(reader, url) for reader in READERS} for _unused in range(1 + RUNS)]
        for reader in READERS:
            seconds, memory = zip(*(turn[reader] for turn in turns), strict=True)
            print(
                f"{tables} tables ({max(sizes) / 2**20:.1f} MiB), {reader}: median {statistics.median(seconds):.2f} s,"
                f" worst {max(seconds):.2f} s, peak {max(memory):.0f} MiB (n = {RUNS})"
            )


if __name__ == "__main__":
    measure(*sys.argv[1:]) if sys.argv[1:] else main()
