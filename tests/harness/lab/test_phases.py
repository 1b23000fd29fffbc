# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the extraction of failover and switchover phases from the hosts' journal lines."""

from __future__ import annotations

import itertools
import json

from lab.takeover import phases_after, service_phases, service_timeline, started_with, starts_in
from plugins.module_utils._traffic.timeline import Phase

MEMBERS = "[QUORUM] Members[1]: 2"
START = "Requesting local execution of start operation for eni on nat-b"
STOP = "Requesting local execution of stop operation for eni on nat-a"
STOP_WATCH = "Requesting local execution of stop operation for watch on nat-a"
DETACH = 'event=decision at={at} step=detach state="eni-1 is attached to i-a" attachment_id=eni-attach-1 force=False'
SPANS = "describe=0.110 detach=2.700 attach=0.210 link=2.400 configure=0.010"
STARTED = f"action=start rc=0 eni=eni-1 instance=i-b previous=i-a forced=true {SPANS} seconds=5.600"


def journal(*lines: tuple[float, str]) -> list[str]:
    return [json.dumps({"__MONOTONIC_TIMESTAMP": str(round(at * 1e6)), "MESSAGE": text}) for at, text in lines]


POWER_CUT = journal(
    (90.0, "[QUORUM] Members[2]: 1 2"),
    (102.2, MEMBERS),
    (102.3, START),
    (102.51, f"action=start {DETACH.format(at='0.110')}"),
    (105.3, 'action=start event=decision at=2.900 step=attach state="eni-1 is available" device_index=1'),
    (107.9, STARTED),
)


def spans(phases: list[Phase]) -> dict[str, float]:
    return {phase.name: round(phase.end - phase.start, 3) for phase in phases}


def test_a_failover_is_split_into_phases_without_a_gap() -> None:
    (start,) = starts_in(POWER_CUT)
    phases = phases_after(100.0, start, 107.93)
    assert spans(phases) == {
        "detection": 2.2,
        "transition": 0.1,
        "agent": 0.1,
        "describe": 0.11,
        "guard": 0.07,
        "detach": 2.7,
        "attach": 0.21,
        "link": 2.4,
        "configure": 0.01,
        "first packet": 0.03,
    }
    assert phases[0].start == 0
    assert all(before.end == after.start for before, after in itertools.pairwise(phases))
    assert start.forced


def test_without_the_clusters_lines_detection_lasts_until_the_agent_began() -> None:
    (start,) = starts_in(journal((107.9, STARTED)))
    assert start.membership is None
    assert spans(phases_after(100.0, start, 107.93))["detection"] == 2.3


def test_a_membership_of_before_the_fault_is_not_its_detection() -> None:
    (start,) = starts_in(journal((90.0, MEMBERS), (102.4, START), (107.9, STARTED)))
    assert spans(phases_after(100.0, start, 107.93))["detection"] == 2.4


def test_each_start_has_its_own_moments() -> None:
    again = journal((202.3, START), (207.9, STARTED))
    first, second = starts_in([*POWER_CUT, *again])
    assert (first.requested, second.requested) == (102.3, 202.3)
    assert second.moving is None


def test_starts_that_failed_and_lines_of_others_are_left_out() -> None:
    failed = journal((1.0, "action=start rc=1 reason=x seconds=1.0"), (2.0, "action=stop rc=0 eni=eni-1 seconds=0.2"))
    bytes_message = json.dumps({"__MONOTONIC_TIMESTAMP": "1", "MESSAGE": [104, 105]})
    assert starts_in([*failed, bytes_message]) == []


def test_the_start_is_the_first_that_succeeded_after_the_fault() -> None:
    lines = journal(
        (5.0, f"{STARTED} flows=7"),
        (11.0, f"{STARTED.replace('rc=0', 'rc=1')} flows=8"),
        (12.0, f"{STARTED} flows=1002"),
        (13.0, f"{STARTED} flows=9"),
    )
    assert started_with(lines, 10.0)["flows"] == "1002"
    assert started_with(lines, 20.0) == {}


def test_an_elastic_ip_failover_is_split_into_phases() -> None:
    fields = "describe=0.120 disassociate=0.110 associate=0.130 routes=0.115 connections=0.000 configure=0.010"
    taken = journal(
        (90.0, "Requesting local execution of start operation for eip-nat-b on nat-b"),
        (101.45, MEMBERS),
        (101.55, "Requesting local execution of start operation for eip-nat-a on nat-b"),
        (102.2, f"action=start rc=0 eip=eipalloc-1 instance=i-b {fields} seconds=0.500"),
    )
    found = {name: round(seconds, 3) for name, seconds in service_phases(taken, 100.0).items()}
    assert found == {
        "detection": 1.45, "transition": 0.1, "agent": 0.15,
        "describe": 0.12, "disassociate": 0.11, "associate": 0.13, "routes": 0.115,
    }  # fmt: skip
    assert service_phases(taken, 110.0) == {}
    rest = round(9.0 - sum(found.values()), 3)
    assert spans(service_timeline(taken, 100.0, 109.0)) == {**found, "first packet": rest}
    assert service_timeline(taken, 110.0, 119.0) == []
