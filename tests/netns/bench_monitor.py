#!/usr/bin/env python3
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the wall time and memory of a healthy ENI's monitor with `python3 -c pass` (median of 50; needs root).

The agent runs in a network namespace against the emulated EC2. Each sample covers the whole process, including the
shell wrapper. Exits with 1 if a monitor exceeds 60 ms of CPU time or 20 MiB. That limit assumes that Python starts
within 10 ms. Other load slows both commands, so they are interleaved, and the limit grows with Python's startup time.
"""

from __future__ import annotations

import os
import sys
import time

COUNT = 50
CPU_MS_MAX, RSS_MIB_MAX = 60.0, 20.0
PYTHON_CPU_MS = 10.0
PYTHON = "/usr/bin/python3"  # the interpreter of the agents' launchers


def measure(commands: list[tuple[list[str], int]]) -> list[list[list[float]]]:
    """Run the commands COUNT times in turns. Return each run's wall time, CPU time (ms) and peak RSS (MiB).

    Call this in a process with few imports, because a child's peak RSS starts from its parent's.
    """
    runs: list[list[list[float]]] = [[] for _ in commands]
    for _ in range(COUNT):
        for (argv, expected), taken in zip(commands, runs):
            taken.append(measure_once(argv, expected))
    return runs


def measure_once(argv: list[str], expected: int) -> list[float]:
    began = time.perf_counter()
    process = os.posix_spawn(argv[0], argv, os.environ)
    _, status, usage = os.wait4(process, 0)
    wall = time.perf_counter() - began
    if os.waitstatus_to_exitcode(status) != expected:
        raise SystemExit(f"{' '.join(argv)} ended with {os.waitstatus_to_exitcode(status)}, not {expected}")
    return [wall * 1000, (usage.ru_utime + usage.ru_stime) * 1000, usage.ru_maxrss / 1024]


def bench() -> dict[str, dict[str, float]]:
    """Return the medians for a monitor on the active node, a probe on the standby, and bare Python."""
    import json
    import statistics
    from pathlib import Path

    sys.path[0] = str(Path(__file__).resolve().parents[2])
    from tests.support.netns import agent_world

    with agent_world.world() as world:
        started = world.agent("a", "start")
        if started.returncode:
            raise SystemExit(f"the agent did not start: {started.stderr}")
        monitor = [str(world.agents / "eni"), "monitor"]
        cases = {
            "a": {"python3 -c pass": ([PYTHON, "-c", "pass"], 0), "monitor (healthy)": (monitor, 0)},
            "b": {"probe (not here)": (monitor, 7)},
        }
        results = {}
        for host, commands in cases.items():
            inner = [PYTHON, "-I", "-S", __file__, "--measure"]
            inner += [text for argv, code in commands.values() for text in (" ".join(argv), str(code))]
            environ = world.environ(data_path="/bin/true")  # runs once, because the rules do not change
            measured = json.loads(world.in_host(host, *inner, env=environ, timeout=120).stdout)
            for name, runs in zip(commands, measured):
                results[name] = dict(zip(("wall_ms", "cpu_ms", "rss_mib"), map(statistics.median, zip(*runs))))
        return results


def main() -> int:
    if sys.argv[1:2] == ["--measure"]:
        print(measure([(text.split(), int(code)) for text, code in zip(sys.argv[2::2], sys.argv[3::2])]))
        return 0
    results = bench()
    print(f"{'median of ' + str(COUNT):24}{'wall ms':>10}{'CPU ms':>10}{'RSS MiB':>10}")
    for name, cost in results.items():
        print(f"{name:24}{cost['wall_ms']:10.1f}{cost['cpu_ms']:10.1f}{cost['rss_mib']:10.1f}")
    monitor, slowness = results["monitor (healthy)"], results["python3 -c pass"]["cpu_ms"] / PYTHON_CPU_MS
    return int(monitor["cpu_ms"] > CPU_MS_MAX * max(slowness, 1.0) or monitor["rss_mib"] > RSS_MIB_MAX)


if __name__ == "__main__":
    sys.exit(main())
