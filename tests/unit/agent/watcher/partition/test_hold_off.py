# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the hold-off that applies after an unreachable peer has taken the floating ENI."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from _evernat_core.eni_plan import Attachment, Interface
from evernat.watcher.decision import BARRED, PARTITIONED, Observations, ProbeThresholds, decide
from evernat.watcher.partition import eni_witness
from evernat.watcher.partition.eni_witness import (
    ATTACHED_HERE,
    PEER_IMPAIRED,
    PEER_RUNNING,
    PEER_STOPPED,
    PEER_UNKNOWN,
    UNATTACHED,
    Observation,
)
from evernat.watcher.partition.hold_off import DETACHED_SECONDS, MIN_HOLD_OFF_SECONDS, HoldOff
from tests.support.node.fixtures import Recorder

ROUND = 0.1
OURS_ID, OTHERS_ID = "i-0a", "i-0b"


class Rig:
    """A host that has just lost the interface, on a clock of its own. sees: what EC2 says; an error is raised."""

    def __init__(
        self, sees: Any = PEER_RUNNING, *, stopped: bool = False, resumed: bool = False, age: float = 0.0
    ) -> None:
        self.at = 1000.0
        self.sees, self.age = sees, age  # age: of the other host's attachment then
        self.has_joined = False
        self.log = Recorder()
        self.unheard = HoldOff(
            lambda: stopped, self._ask, lambda: self.has_joined, self.log, lambda: self.at, resumed=resumed
        )
        if not resumed:
            self.unheard.tick(here=True, answers=False)
        self.lost_at = self.at

    def _ask(self) -> Observation:
        if isinstance(self.sees, Exception):
            raise self.sees
        return Observation(self.sees, self.lost_at - self.age)

    def rounds(self, seconds: float, answers: bool = False, here: bool = False) -> bool:
        """Returns what the last one said."""
        said = False
        for _unused in range(round(seconds / ROUND)):
            self.at += ROUND
            said = self.unheard.tick(here, answers)
            thread = self.unheard._background.thread
            if thread is not None:
                thread.join()
        return said


def test_it_is_left_to_the_other_host_and_tried_once_more_after_a_while() -> None:
    rig = Rig()
    assert rig.rounds(MIN_HOLD_OFF_SECONDS - 1)
    assert not rig.rounds(2), "the other host may run and not serve"


def test_each_time_it_is_left_for_longer() -> None:
    rig = Rig()
    rig.rounds(MIN_HOLD_OFF_SECONDS + 1)
    rig.rounds(1, here=True)
    rig.lost_at = rig.at
    assert rig.rounds(2 * MIN_HOLD_OFF_SECONDS - 1)
    assert not rig.rounds(2)


def test_a_single_answer_does_not_end_it() -> None:
    rig = Rig()
    assert rig.rounds(0.5, answers=True)
    assert rig.rounds(0.2)
    assert rig.rounds(0.9, answers=True)
    assert rig.rounds(60)


def test_a_second_of_answers_ends_it() -> None:
    rig = Rig()
    assert rig.rounds(1)
    assert not rig.rounds(1, answers=True)
    assert not rig.rounds(5), "by now its silence says something again"


def test_hosts_that_are_one_cluster_again_leave_it_to_pacemaker() -> None:
    rig = Rig()
    rig.has_joined = True  # by what Corosync knew before the cut
    assert rig.rounds(2)
    assert not rig.rounds(3)


def test_an_unattached_eni_is_free_soon() -> None:
    rig = Rig()
    assert rig.rounds(60)
    rig.sees = UNATTACHED
    assert not rig.rounds(10 + DETACHED_SECONDS + 2)


def test_ec2_is_polled_often_while_the_eni_is_unattached() -> None:
    rig = Rig()
    assert rig.rounds(8)
    rig.sees = UNATTACHED
    assert not rig.rounds(DETACHED_SECONDS + 3)


def test_ec2_is_asked_often_again_if_it_comes_free_late() -> None:
    rig = Rig()
    assert rig.rounds(18)  # the next question comes within 3 s
    rig.sees = UNATTACHED
    assert rig.rounds(DETACHED_SECONDS)
    assert not rig.rounds(4)


def test_between_detach_and_attach_it_is_not_free() -> None:
    rig = Rig(UNATTACHED)
    assert rig.rounds(3)
    rig.sees = PEER_RUNNING
    assert rig.rounds(30)


@pytest.mark.parametrize("state", [PEER_STOPPED, PEER_IMPAIRED])
def test_a_host_that_died_during_the_cut_is_replaced(state: str) -> None:
    rig = Rig()
    assert rig.rounds(60)
    rig.sees = state
    assert not rig.rounds(11)


def test_hosts_that_both_fail_aws_checks_do_not_fight() -> None:
    rig = Rig(PEER_IMPAIRED)
    assert not rig.rounds(1)
    rig.rounds(1, here=True)
    rig.lost_at = rig.at
    assert rig.rounds(60)
    assert "is unreachable" in rig.log.last()["reason"]


def test_a_host_that_stood_still_as_it_was_taken_knows_of_no_cut() -> None:
    assert not Rig(age=8.0).rounds(1), "the other host may have died since"


@pytest.mark.parametrize("sees", [OSError("no way"), ValueError("garbage"), ATTACHED_HERE])
def test_an_inconclusive_response_ends_no_hold_off(sees: Any) -> None:
    assert Rig(sees).rounds(60)
    assert Rig(sees, age=8.0).rounds(5)


def test_a_paused_node_has_no_hold_off_whatever_the_state_of_its_peer() -> None:
    assert not Rig(PEER_UNKNOWN, age=60.0).rounds(1)
    assert Rig(PEER_UNKNOWN).rounds(60)


def test_an_attachment_of_unknown_age_ends_nothing() -> None:
    rig = Rig()
    rig.unheard._ask_ec2 = lambda: Observation(PEER_RUNNING)
    assert rig.rounds(5)


def test_a_stop_is_no_loss() -> None:
    assert not Rig(stopped=True).rounds(1)


def test_another_daemon_goes_on_with_it_once() -> None:
    rig = Rig(resumed=True, stopped=True, age=300.0)
    assert rig.rounds(60)
    rig.rounds(1, here=True)
    assert not rig.rounds(1), "this time there was a stop"


def test_the_hold_off_is_logged_once() -> None:
    rig = Rig()
    rig.rounds(60)
    warnings = [fields["reason"] for level, fields in rig.log.lines if level == "warning"]
    assert warnings == ["the peer has taken the floating ENI and is unreachable"]


@pytest.mark.parametrize("host_answers", [False, True])
def test_the_hold_off_applies_whatever_the_peer_itself_answers(host_answers: bool) -> None:
    seen = Observations(False, 99, host_answers)
    seen.is_partitioned = True
    verdict = decide(seen, ProbeThresholds(3, 12), lambda: True)
    assert verdict is not None
    assert (verdict.value, verdict.code) == (BARRED, PARTITIONED)


# --- what EC2 says ----------------------------------------------------------------------------------------------------

STATUS = """<DescribeInstanceStatusResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><instanceStatusSet><item>
<instanceId>i-0b</instanceId><instanceState><code>16</code><name>{state}</name></instanceState>
<systemStatus><status>{system}</status></systemStatus><instanceStatus><status>{instance}</status></instanceStatus>
</item></instanceStatusSet></DescribeInstanceStatusResponse>"""


@pytest.mark.parametrize(
    ("state", "system", "instance", "meaning"),
    [
        ("running", "ok", "ok", PEER_RUNNING),
        ("running", "initializing", "initializing", PEER_RUNNING),
        ("running", "ok", "impaired", PEER_IMPAIRED),
        ("running", "impaired", "insufficient-data", PEER_IMPAIRED),
        ("stopping", "not-applicable", "not-applicable", PEER_RUNNING),
        ("stopped", "not-applicable", "not-applicable", PEER_STOPPED),
        ("terminated", "not-applicable", "not-applicable", PEER_STOPPED),
    ],
)
def test_the_meaning_of_an_instances_status(state: str, system: str, instance: str, meaning: str) -> None:
    answer = ElementTree.fromstring(STATUS.format(state=state, system=system, instance=instance))
    assert eni_witness.read_state(answer) == meaning


class FakeEc2:
    def __init__(self, holder: str, status: str | ApiError) -> None:
        attachment = Attachment("eni-attach-1", holder, 1, "attached") if holder else None
        self.interface = Interface("eni-1", "in-use" if holder else "available", attachment)
        self.status = status

    def describe(self, interface_id: str, timeout: float) -> Interface:
        return self.interface

    def attached_for(self, attachment_id: str) -> float:
        return 7.0

    def ask(self, parameters: dict[str, str], timeout: float) -> Any:
        assert parameters["InstanceId.1"] == OTHERS_ID
        if isinstance(self.status, ApiError):
            raise self.status
        return ElementTree.fromstring(STATUS.format(state=self.status, system="ok", instance="ok"))


@pytest.mark.parametrize(
    ("holder", "status", "who"),
    [
        ("", "running", UNATTACHED),
        (OURS_ID, "running", ATTACHED_HERE),
        (OTHERS_ID, "running", PEER_RUNNING),
        (OTHERS_ID, "stopped", PEER_STOPPED),
        (OTHERS_ID, ApiError(UNAUTHORIZED_CODE, "not authorized"), PEER_UNKNOWN),
    ],
)
def test_the_holder_of_the_eni(holder: str, status: Any, who: str) -> None:
    client: Any = FakeEc2(holder, status)
    assert eni_witness.observe(client, "eni-1", OURS_ID).who == who


@pytest.mark.parametrize(("sees", "warnings"), [(PEER_RUNNING, [0, 1, 2]), (ATTACHED_HERE, [0, 0, 0])])
def test_each_partition_is_logged_once_corosync_has_detected_it(sees: str, warnings: list[int]) -> None:
    rig, told = Rig(sees), []
    for seconds, here in ((2, False), (60, False), (1, True), (60, False)):
        rig.lost_at = rig.at if here else rig.lost_at
        rig.rounds(seconds, here=here)
        told += [] if here else [len(rig.log.lines)]
    assert told == warnings


def test_in_a_long_cut_ec2_is_asked_seldom() -> None:
    rig = Rig()
    ask = rig.unheard._ask_ec2 = Mock(wraps=rig._ask)
    rig.rounds(310)
    assert 35 <= ask.call_count <= 45


def test_a_stop_after_the_interface_has_come_back_is_no_loss() -> None:
    rig = Rig(stopped=True, resumed=True)
    assert rig.rounds(5)
    rig.rounds(1, here=True)
    assert not rig.rounds(1)


def cut_again(rig: Rig) -> None:
    rig.rounds(1, here=True)
    rig.lost_at = rig.at
    assert rig.rounds(ROUND)


@pytest.mark.parametrize(("heard", "seconds"), [(True, 600), (False, 3600)])
def test_the_hold_off_lasts_an_hour_at_most_and_restarts_after_the_nodes_reconnect(heard: bool, seconds: int) -> None:
    rig = Rig()
    for _unused in range(5):
        cut_again(rig)
    rig.rounds(2, answers=heard)
    cut_again(rig)
    rig.at += seconds - 2
    assert [rig.rounds(1), rig.rounds(2)] == [True, False]


def test_a_past_partition_does_not_delay_the_failover_from_an_impaired_instance() -> None:
    rig = Rig()
    rig.rounds(2, answers=True)
    rig.sees = PEER_IMPAIRED
    cut_again(rig)
    assert not rig.rounds(1)


def test_separate_unattached_periods_do_not_add_up() -> None:
    rig = Rig()
    for rig.sees in (UNATTACHED, PEER_RUNNING, UNATTACHED):
        assert rig.rounds(3)
    cut_again(rig)
    assert rig.rounds(DETACHED_SECONDS - 1)
    assert not rig.rounds(3)
