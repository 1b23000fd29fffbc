# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test the read lag measurement with delayed and non-monotonic reads, on a virtual clock."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._impl.trial_read_lag import MAX_CHANGES, measure

from tests.support.virtual_time import VirtualClock


def measured(is_old: Callable[[int, float], bool], seconds: float = 600.0) -> dict[str, Any]:
    """is_old: whether EC2 tells the old value, by the number of the change and the seconds since then."""
    clock = VirtualClock()
    changes: list[float] = []

    def change(number: int) -> int:
        changes.append(clock.now())
        return number

    def ask() -> int:
        number = len(changes)
        return number - 1 if is_old(number, clock.now() - changes[-1]) else number

    return measure(clock, clock.now() + seconds, "a tag", change, ask)


def test_the_longest_time_until_a_change_is_shown() -> None:
    found = measured(lambda number, age: age < (2.0 if number == 3 else 0.5))
    assert (found["what"], found["n"], found["not_shown"]) == ("a tag", MAX_CHANGES, 0)
    assert found["longest_until_shown_s"] == pytest.approx(2.0, abs=0.11)
    assert found["longest_old_after_new_s"] == 0.0


def test_an_old_answer_after_a_newer_one_has_its_age() -> None:
    found = measured(lambda number, age: age < 0.5 or (number == 2 and 1.5 < age < 2.0))
    assert found["longest_until_shown_s"] == pytest.approx(0.5, abs=0.11)
    assert found["longest_old_after_new_s"] == pytest.approx(2.0, abs=0.11)


def test_old_answers_are_watched_for_three_seconds_after_the_first_new_one() -> None:
    found = measured(lambda number, age: age < 5 or 7 < age < 7.5 or age > 9)
    assert found["longest_old_after_new_s"] == pytest.approx(7.5, abs=0.11)


def test_no_change_is_made_that_there_is_no_time_to_watch() -> None:
    assert measured(lambda number, age: False, seconds=5.0)["n"] == 1


def test_a_change_that_never_appears_is_counted_and_the_deadline_holds() -> None:
    found = measured(lambda number, age: True, seconds=45.0)
    assert found == {
        "what": "a tag",
        "n": 2,
        "not_shown": 2,
        "longest_until_shown_s": None,
        "longest_old_after_new_s": None,
    }
