# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate Elastic IP failover under random faults, and print each failing seed as a short trace."""

from __future__ import annotations

import argparse
import collections
import statistics
import sys

from lab.profiles import PROFILES
from lab.released import NoHistory
from tests.simulation.sandbox import CURRENT, load
from tests.simulation.scenario import FOREVER, Fault, Scenario, draw
from tests.simulation.world import World

PROPAGATION_SECONDS = 2.0  # the benchmarks' delay until an association or a route takes effect


def shrink(world):
    """Return the simplest run that breaks the same rule."""
    scenario, faults = world.scenario, world.scenario.faults
    fewer = ({"faults": faults[:index] + faults[index + 1 :]} for index in range(len(faults)))
    quicker = ({"durations": tuple(each for each in scenario.durations if each != one)} for one in scenario.durations)
    for change in (
        *fewer,
        *quicker,
        {"services": "a"},
        {"stale": (0, 0)},
        {"tables": 1},
        {"nat64": ()},
        {"home_after": 0},
    ):
        simpler = scenario._replace(**change)
        if simpler != scenario and (other := World(simpler)).rules.violation == world.rules.violation:
            return shrink(other)
    return world


def describe(world):
    scenario = world.scenario
    return (
        f"seed {scenario.seed}: {world.rules.violation or 'passed'} (nodes {scenario.nodes} on"
        f" {'/'.join(scenario.versions)}, {scenario.latency} s per call, reads up to {scenario.stale[1]:.0f} s old,"
        f" {scenario.tables} tables, {scenario.propagation} s of propagation, profile {scenario.profile})\n"
        f"{''.join(f'{action} takes {seconds} s. ' for action, seconds in scenario.durations if seconds)}\n"
        f"{world.format_trace()}\n"
    )


def failures(seeds, versions=(CURRENT,), profile="default"):
    for seed in seeds:
        world = World(draw(seed, versions, profile))
        if world.rules.violation:
            yield world


def power_cut_downtime(latency, seed, versions=(CURRENT,)):
    """Return the downtime if EC2 becomes slow just as the active node fails. Calls take effect as late as possible."""
    faults = Fault("api", "ab", FOREVER, latency=latency), Fault("crash")
    world = World(Scenario(faults, seed, versions=versions, effect_at=1.0, duration=300))
    return world.rules.downtime["a"] + PROPAGATION_SECONDS


def main():
    parser = argparse.ArgumentParser("tests/simulation/run", description=__doc__)
    parser.add_argument("--seeds", type=int, default=1000, help="the number of seeds (default: 1000)")
    parser.add_argument("--first", type=int, default=0, help="the first seed (default: 0)")
    parser.add_argument("--seed", type=int, help="print the full trace of this seed")
    parser.add_argument("--traces", type=int, default=5, help="the most traces to print (default: 5)")
    parser.add_argument("--code", nargs="+", default=[CURRENT], help=f"a commit or '{CURRENT}'; two mix the versions")
    parser.add_argument("--profile", choices=PROFILES, default="default", help="how EC2 behaves where undocumented")
    parser.add_argument("--latency", action="store_true", help="measure a power cut with a slow API instead")
    options = parser.parse_args()
    versions = tuple(options.code)
    try:
        for version in versions:
            load(version)
    except NoHistory as error:
        parser.error(str(error))
    if options.latency:
        for latency in (0.1, 2, 5, 10):
            times = [power_cut_downtime(latency, seed, versions) for seed in range(5)]
            print(f"{latency:4} s per call: median {statistics.median(times):.1f} s, worst {max(times):.1f} s, n = 5")
        return 0
    if options.seed is not None:
        world = World(draw(options.seed, versions, options.profile))
        print(describe(world))
        return bool(world.rules.violation)
    failed, count = collections.defaultdict(list), 0
    seeds = range(options.first, options.first + options.seeds)
    for count, world in enumerate(failures(seeds, versions, options.profile), 1):
        failed[world.rules.violation].append(world.scenario.seed)
        if count <= options.traces:
            print(describe(shrink(world)), flush=True)
    for violation, seeds in failed.items():
        print(f"{len(seeds):5} x {violation}: seeds", *seeds[:10])
    print(f"{count} of {options.seeds} seeds failed")
    return bool(count)


if __name__ == "__main__":
    sys.exit(main())
