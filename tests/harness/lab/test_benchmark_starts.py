# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the journal parsing and failure criteria of `lab/bench starts`."""

from __future__ import annotations

import json

import pytest

from lab.benchmark.runs import POWER_CUT
from lab.benchmark.starts import Start, failures_in, refusals_in, told

JOURNAL = [
    (1.0, "Requesting local execution of start operation for eni on nat-b"),
    (2.0, "Result of start operation for eni on nat-b: Error occurred (no link came)"),
    (2.5, "Result of stop operation for eni on nat-b: OK"),
    (3.0, "Requesting local execution of start operation for eni on nat-b"),
    (4.0, "Result of start operation for eni on nat-b: Error occurred (no link came)"),
    (4.1, "Requesting local execution of stop operation for eni on nat-b"),
    (4.5, "Result of stop operation for eni on nat-b: OK"),
    (5.0, "Requesting local execution of start operation for eni on nat-b"),
    (6.0, "Result of start operation for eni on nat-b: OK"),
]


REFUSED = [
    (7.0, "action=start event=decision at=0.250 step=detach"),
    (7.5, 'action=start refused="DetachNetworkInterface was refused" again_after=0.050'),
    (7.8, "action=start event=decision at=0.220 step=detach"),
    (8.0, 'action=start refused="DetachNetworkInterface was refused" again_after=0.100'),
    (8.3, "action=start event=decision at=0.200 step=detach"),
    (13.0, "action=start rc=0 eni=eni-1 seconds=6.300"),
]


def journal(entries: list[tuple[float, str]]) -> list[str]:
    return [json.dumps({"__MONOTONIC_TIMESTAMP": str(int(at * 1e6)), "MESSAGE": text}) for at, text in entries]


def test_a_failed_start_lasts_until_the_stop_after_it_is_done() -> None:
    lines = journal(JOURNAL)
    assert failures_in(lines, 2.6) == [1.5]
    assert failures_in(lines, 0.0) == [1.5, 1.5]


def test_ec2_refusals_within_a_start_count_until_the_last_one() -> None:
    assert refusals_in(journal(REFUSED), 0.0) == [pytest.approx(1.35)]
    assert refusals_in(journal(REFUSED), 8.1) == refusals_in(journal(JOURNAL), 0.0) == []


def test_more_than_the_failed_tries_took_and_dead_connections_are_failures() -> None:
    usual = Start("none", 0, POWER_CUT, 1, 8000, flows_survived=22, flows=22)
    good = Start("link", 1, POWER_CUT, 1, 20000, 1, 11000, 22, 22)
    slow = Start("killed", 1, POWER_CUT, 1, 20000, 1, 9000, 22, 22)
    dead = Start("attach", 1, POWER_CUT, 1, 8000, 0, 0, 21, 22)
    assert told([usual, good], 1)["failures"] == []
    assert told([usual, slow], 1)["failures"] == [
        "killed, 1 times: the outage grew by 3000 ms beyond what the failed tries took"
    ]
    assert told([usual, dead], 1)["failures"] == ["attach, 1 times, power cut 1: 21 of 22 connections alive"]
    assert told([usual], 2)["failures"] == ["none: 1 of 2 runs"]
