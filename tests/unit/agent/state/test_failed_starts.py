# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the count of consecutive failed starts."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from evernat.state import failed_starts

ENI = "eni-0123456789abcdef0"


@pytest.fixture(autouse=True)
def file(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setattr(failed_starts, "COUNT_FILE", str(tmp_path / "{}.starts"))
    return tmp_path / f"{ENI}.starts"


def test_each_start_counts_until_one_serves() -> None:
    assert [failed_starts.record_start(ENI) for _unused in range(3)] == [0, 1, 2]
    assert [failed_starts.record_stop(ENI) for _unused in range(2)] == [3, 3]
    failed_starts.forget(ENI)
    failed_starts.forget(ENI)
    assert failed_starts.record_stop(ENI) == 0
    assert failed_starts.record_start(ENI) == 0


@pytest.mark.parametrize("text", ["", "2", "two 5\n", "3 -1\n", "3 99999999999\n", "\xff"])
def test_an_invalid_record_counts_as_none(file: Path, text: str) -> None:
    file.write_bytes(text.encode("latin-1"))
    assert failed_starts.record_stop(ENI) == 0
    assert failed_starts.record_start(ENI) == 0


def test_a_row_is_starts_that_follow_one_another(monkeypatch: pytest.MonkeyPatch) -> None:
    """One that failed some minutes ago made the next takeover wait twice as long for its link."""
    now = 1000.0
    monkeypatch.setattr(time, "monotonic", lambda: now)
    failed_starts.record_start(ENI)
    now += 170  # it has taken all of its time
    assert failed_starts.record_stop(ENI) == 1
    now += 1
    assert failed_starts.record_start(ENI) == 1
    assert failed_starts.record_stop(ENI) == 2
    now += 31
    assert failed_starts.record_start(ENI) == 0


def test_without_a_place_to_write_to_nothing_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(failed_starts, "COUNT_FILE", "/nowhere/{}.starts")
    assert failed_starts.record_start(ENI) == 0
    assert failed_starts.record_stop(ENI) == 0
    failed_starts.forget(ENI)


def test_the_pause_begins_after_three_failures_and_doubles_up_to_ten_seconds() -> None:
    assert [failed_starts.pause(failed) for failed in (0, 3, 4, 5, 6, 7, 8, 100)] == [0, 0, 1, 2, 4, 8, 10, 10]


def test_the_patience_doubles_from_the_third_start_on() -> None:
    assert [failed_starts.step_timeout(5.0, failed) for failed in (0, 1, 2, 3, 5000)] == [5, 5, 10, 20, 5120]


def test_each_service_has_a_row_of_its_own() -> None:
    assert [failed_starts.record_start(service) for service in (ENI, "eipalloc-1", ENI)] == [0, 0, 1]
