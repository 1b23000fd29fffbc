# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sweep second faults over each kind of move. The tests for CI take about a minute of CPU time."""

import functools

import pytest

from lab.profiles import PROFILES
from tests.simulation.sweep import MOVES, SECOND_FAULTS, Sweep

CASES = [
    (move, kind) for move in MOVES for kind in SECOND_FAULTS if any(map(MOVES[move].can_suffer, SECOND_FAULTS[kind]))
]
# A lost request needs a call, so it has no times between the steps.
TIMED_CASES = [(move, kind) for move, kind in CASES if kind != "lost request"]


@functools.cache
def sweep_of(move, **options):
    return Sweep(MOVES[move], **options)


def check(sweep, kind, place):
    runs = [run for fault in SECOND_FAULTS[kind] if sweep.move.can_suffer(fault) for run in place(fault)]
    assert runs
    for fault, at in runs:
        if problem := sweep.check(fault, at):
            pytest.fail(problem, pytrace=False)


@pytest.mark.parametrize(("move", "kind"), CASES)
@pytest.mark.parametrize("profile", PROFILES)
def test_a_second_fault_at_each_step(profile, move, kind):
    sweep = sweep_of(move, profile=profile)
    check(sweep, kind, sweep.at_steps)


@pytest.mark.slow
@pytest.mark.parametrize(("move", "kind"), CASES)
def test_a_second_fault_at_each_step_with_quick_calls(move, kind):
    sweep = sweep_of(move, latency=0.03, effect_at=0.1)
    check(sweep, kind, sweep.at_steps)


@pytest.mark.slow
@pytest.mark.parametrize(("move", "kind"), TIMED_CASES)
@pytest.mark.parametrize("profile", PROFILES)
def test_a_second_fault_between_the_steps(profile, move, kind):
    sweep = sweep_of(move, profile=profile, seed=1)
    check(sweep, kind, sweep.on_grid)
