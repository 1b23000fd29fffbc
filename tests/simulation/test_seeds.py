# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a fixed set of seeds, which takes about two minutes of CPU time. The suite `seeds` runs 10,000."""

import subprocess
import sys

import pytest

from lab.profiles import PROFILES
from tests.simulation.scenario import draw, draw_without_nat64
from tests.simulation.search import describe, failures, shrink
from tests.simulation.world import World

SEEDS_PER_TEST = 200
RARE_SEQUENCES = {
    "late silence": 1337,
    "reordered claims": 10391,
    "refused mark": 11573,
    "brief rejoin during a start": 13852,
    "pause at the end of a switchover": 16179,
    "switchover request as a partition begins": 16570,
}


@pytest.mark.parametrize("first", range(0, 400, SEEDS_PER_TEST))
@pytest.mark.parametrize("profile", PROFILES)
def test_random_faults_break_no_rule(profile, first):
    for world in failures(range(first, first + SEEDS_PER_TEST), profile=profile):
        pytest.fail(describe(shrink(world)), pytrace=False)


@pytest.mark.parametrize("seed", RARE_SEQUENCES.values(), ids=RARE_SEQUENCES)
def test_a_rare_sequence_breaks_no_rule(seed):
    world = World(draw_without_nat64(seed))
    assert not world.rules.violation, describe(world)


def test_a_seed_always_gives_the_same_run():
    assert all(World(draw(seed)).calls == World(draw(seed)).calls for seed in range(5))


def test_the_search_runs_without_the_import_paths_of_pytest():
    subprocess.run([sys.executable, "-m", "tests.simulation.search", "--seeds", "1"], check=True, timeout=300)
