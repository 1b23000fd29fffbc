# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the checker accepts valid histories, including edge cases, and detects a violation of each invariant."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from tests.faults import checker, history
from tests.faults.case import Expect
from tests.faults.history import Event
from tests.support.fault_histories import (
    FAULT,
    HEALED,
    OVER,
    SOUND,
    TAKEOVER,
    A,
    B,
    call,
    changed,
    fenced,
    keep,
    operation,
    outage,
    path,
    power,
    stop_call,
    takeover,
    whole,
    without,
)


def broken(events: list[Event]) -> dict[str, str]:
    """What the checker says, by invariant; several of one are joined."""
    found: dict[str, str] = {}
    for violation in checker.check(events):
        found[violation.invariant] = "; ".join([*filter(None, [found.get(violation.invariant)]), violation.text])
    return found


# --- good ones --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("make", [keep, takeover, fenced])
def test_a_good_history_passes(make: Callable[[], list[Event]]) -> None:
    assert broken(make()) == {}


def test_a_history_that_was_written_and_read_is_the_same(tmp_path: Path) -> None:
    events = json.loads(json.dumps(takeover()))
    history.write(tmp_path / "history.jsonl", events)
    assert history.read(tmp_path / "history.jsonl") == events
    assert checker.check(events) == []


def test_an_outage_up_to_its_bound_passes() -> None:
    bound = 1.5 + 1.26 + checker.SLACK
    assert broken(_with_outage(bound - 0.01)) == {}
    assert set(broken(_with_outage(bound + 0.01))) == {"I2"}


def test_a_hand_over_without_a_pause_passes() -> None:
    """The one host's link is seen to go just before the other's is seen to come."""
    events = without(without(takeover(), "path", host=A, link=False), "path", host=B, link=True)
    assert broken(whole([*events, path(A, 12.99, False), path(B, 13.0, True)])) == {}


def test_a_late_kernel_sample_is_no_overlap() -> None:
    """Read late, the new host's link seems to have come before the old one's went; it need not have."""
    events = without(without(takeover(), "path", host=A, link=False), "path", host=B, link=True)
    assert broken(whole([*events, path(B, 13.0, True, late=0.5), path(A, 13.3, False, late=0.9)])) == {}


@pytest.mark.parametrize("lost", ["link", "address", "forwarding"])
def test_a_host_without_one_of_the_three_does_not_serve(lost: str) -> None:
    events = without(without(takeover(), "path", host=A, link=False), "operation", task="probe")
    assert broken(whole([*events, {**path(A, 12.2, True), lost: False}])) == {}


def test_an_operation_may_take_as_long_as_its_timeout() -> None:
    assert broken(whole([*keep(), operation(A, 26.0, "monitor", 0, began=6.0)])) == {}


def test_a_frozen_host_has_time_to_make_up_for() -> None:
    events = whole([*keep(fault="freeze"), operation(A, 26.9, "monitor", 0, began=0.5)])
    assert broken(events) == {}


def test_not_running_is_right_where_nothing_runs() -> None:
    assert broken(whole([*keep(), operation(B, 12.0, "probe", 7, began=11.9)])) == {}


# --- I0: nothing seen is not the same as nothing wrong --------------------------------------------------------------


def test_no_history_is_a_violation() -> None:
    assert broken([]) == {"I0": "the history is empty"}


@pytest.mark.parametrize("length", range(1, len(takeover())))
def test_a_history_that_was_cut_off_is_a_violation(length: int) -> None:
    assert set(broken(takeover()[:length])) == {"I0"}


@pytest.mark.parametrize("number", range(1, len(takeover()) - 1))
def test_a_history_that_lacks_a_line_is_a_violation(number: int) -> None:
    events = takeover()
    del events[number]
    assert "I0" in broken(events)


@pytest.mark.parametrize(
    ("kind", "words"),
    [
        ("client", "the client sent nothing"),
        ("searched", "no secret was looked for"),
        ("journal", "the journal of i-a was not read from the beginning on"),
        ("state", "i-a was not asked for its state"),
        ("path", "nothing is known of the kernel of i-a"),
        ("inject", "nothing was injected"),
        ("heal", "and [] were healed"),
        ("phase", "the phases are none"),
    ],
)
def test_missing_observations_are_reported(kind: str, words: str) -> None:
    assert words in broken(without(keep(), kind))["I0"]


def test_a_gap_in_the_call_log_is_reported() -> None:
    events = [event for event in takeover() if event.get("action") != "DetachNetworkInterface"]
    assert "I0" in broken(history.closed(events[:-1]))


def test_a_journal_without_its_beginning_is_reported() -> None:
    assert "journal of i-b was not read" in broken(changed(keep(), "journal", 1, begins=False))["I0"]


def test_a_missing_scan_for_secrets_is_reported() -> None:
    assert "no secret was looked for" in broken(changed(keep(), "searched", files=0))["I0"]


def test_lost_kernel_events_are_reported() -> None:
    events = whole([*keep(), {"t": 12.0, "kind": "blind", "host": A, "what": "its kernel"}])
    assert broken(events)["I0"] == "events of i-a were lost before +2.00 s: its kernel"


def test_a_stalled_client_is_reported() -> None:
    assert "the client itself stood still" in broken(changed(keep(), "client", stalls=[[11.0, 14.0]]))["I0"]


def test_a_client_that_ended_early_is_reported() -> None:
    assert "not throughout" in broken(changed(keep(), "client", ended=15.0))["I0"]


def test_a_kernel_that_was_sampled_too_late_is_reported() -> None:
    events = whole([*without(keep(), "path", host=B), path(B, FAULT + 1, False)])
    assert broken(events) == {"I0": "nothing is known of the kernel of i-b before the fault"}


def test_a_holder_that_was_not_active_before_the_fault_is_reported() -> None:
    events = without(keep(), "path", host=A)
    assert "did not serve before the fault" in broken(whole([*events, path(A, 0.0, False), path(A, 9.0, True)]))["I0"]


# --- I1 -----------------------------------------------------------------------------------------------------------


def test_two_hosts_at_once() -> None:
    events = without(takeover(), "path", host=A, link=False)
    events = whole([*events, path(A, 13.5, False)])
    assert broken(events) == {"I1": "both hosts had link, address and forwarding from +3.00 s to +3.49 s"}


def test_two_hosts_at_once_for_a_millisecond() -> None:
    events = without(takeover(), "path", host=A, link=False)
    assert "both hosts had" in broken(whole([*events, path(A, 13.002, False, late=0.001)]))["I1"]


@pytest.mark.parametrize(
    ("came", "went"),
    [
        (path(B, 13.0, True, late=0.5), path(A, 14.1, False, late=1.5)),
        (path(B, 13.1, True, late=1.2), path(A, 13.0, False)),
    ],
)
def test_two_hosts_at_once_cannot_be_excluded(came: Event, went: Event) -> None:
    events = without(without(takeover(), "path", host=A, link=False), "path", host=B, link=True)
    assert "cannot be excluded" in broken(whole([*events, came, went]))["I1"]


def test_ec2_attaches_twice() -> None:
    events = without(takeover(), "attachment", instance=None)
    assert "while i-a had it" in broken(events)["I1"]


def test_no_active_node_at_the_end_is_a_violation() -> None:
    events = whole([*keep(), {"t": 26.0, "kind": "attachment", "instance": None}])
    assert "at the end no instance has the interface" in broken(events)["I1"]


def test_the_holder_does_not_serve_at_the_end() -> None:
    events = whole([*keep(), path(A, 26.0, False)])
    assert "at the end i-a has the interface, but not link" in broken(events)["I1"]


def test_the_hosts_disagree_at_the_end() -> None:
    assert "active on ['a', 'b']" in broken(changed(keep(), "state", eni_on=["a", "b"]))["I1"]


# --- I2 -----------------------------------------------------------------------------------------------------------


def test_a_lost_packet_where_none_may_be() -> None:
    events = whole([*keep(), outage(12.0, 12.02, 1)])
    assert broken(events) == {"I2": "1 of 2600 packets were lost, of at most 0: +2.00 s to +2.02 s"}


def test_as_many_lost_packets_as_the_case_allows() -> None:
    events = [*keep(Expect(lost=2)), outage(12.0, 12.02, 2)]
    assert broken(whole(events)) == {}
    assert set(broken(whole([*events, outage(13.0, 13.02, 1)]))) == {"I2"}


def test_short_outages_add_up() -> None:
    events = without(takeover(), "outage")
    events += [outage(10.0 + number, 10.0 + number + 0.95, 95) for number in range(15)]
    assert "outages took 14.25 s, of at most 12.76 s" in broken(whole(events))["I2"]


def test_an_outage_before_the_fault() -> None:
    events = whole([*takeover(), outage(9.0, 9.1, 10)])
    assert broken(events) == {"I2": "packets were lost from -1.00 s on, before the fault"}


def test_a_packet_that_was_on_its_way_when_the_fault_came() -> None:
    assert broken(changed(takeover(), "outage", began=FAULT - 0.04, t=FAULT - 0.04)) == {}


def test_an_outage_without_an_end() -> None:
    assert "to the end" in broken(changed(takeover(), "outage", ended=None))["I2"]


def test_a_connection_that_died() -> None:
    assert broken(changed(takeover(), "client", survived=20, died=["udp: no data"])) == {
        "I2": "1 of 21 connections died: udp: no data"
    }


def test_a_connection_that_may_die() -> None:
    events = changed(keep(Expect(flows="any")), "client", survived=0)
    assert broken(events) == {}


def test_connections_that_only_the_other_host_can_have() -> None:
    assert broken(changed(keep(Expect(flows="moved")), "client", survived=0)) == {}
    assert "died" in broken(changed(takeover(replace(TAKEOVER, flows="moved")), "client", survived=0))["I2"]


def test_another_address() -> None:
    events = changed(takeover(), "client", egress=["198.51.100.1", "198.51.100.9"])
    assert "not as 198.51.100.1 alone" in broken(events)["I2"]


# --- I3 -----------------------------------------------------------------------------------------------------------


def test_a_move_where_none_may_be() -> None:
    events = takeover(Expect(outage=("detection", "move"), writes=("DetachNetworkInterface", "AttachNetworkInterface")))
    assert broken(events)["I3"] == (
        "the interface was attached 1 times, not 0: to i-b at +2.30 s; "
        "at the end i-b has the interface (since +2.80 s), not i-a"
    )


def test_a_move_too_many() -> None:
    events = whole([*takeover(), call(B, 14.0, "AttachNetworkInterface", InstanceId=B)])
    assert "attached 2 times, not 1" in broken(events)["I3"]


def test_a_move_whose_answer_was_lost_counts() -> None:
    events = whole([*takeover(), call(A, 14.0, "AttachNetworkInterface", "dropped-after", InstanceId=A)])
    assert "attached 2 times, not 1" in broken(events)["I3"]


def test_no_move_where_one_has_to_be() -> None:
    events = keep(Expect(least_moves=1, most_moves=1, holder="any", outage=("move",)))
    assert broken(events)["I3"] == "the interface was attached 0 times, not 1: never"


def test_an_attachment_by_the_operator_is_no_failover() -> None:
    events = whole([*keep(), call("operator", 12.0, "AttachNetworkInterface", InstanceId=A)])
    assert broken(events) == {}


def test_an_unmet_condition_is_a_violation() -> None:
    waited = {"t": 15.0, "kind": "awaited", "until": "moved", "seconds": 4.0, "held": True}
    assert broken(whole([*keep(), waited])) == {}
    found = broken(whole([*keep(), {**waited, "held": False}]))
    assert found == {"I3": "until +5.00 s it was not 'moved', after 4.0 s of waiting"}


def test_a_line_that_the_case_asks_for() -> None:
    events = keep(Expect(log=("barred by .*",)))
    assert broken(events)["I3"] == "no host's journal has a line like 'barred by .*'"
    events.append({"t": 11.0, "kind": "log", "host": B, "source": "watch", "text": "it is barred by its holder"})
    assert broken(whole(events)) == {}


# --- I4 -----------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", ["operation", "agent"])
def test_a_stop_that_lies(kind: str) -> None:
    stop = {**operation(A, 12.0, "stop", 0, began=11.9), "kind": kind}
    found = broken(whole([*keep(), stop]))
    said = "the stop on i-a said 0 at +2.00 s, and the host had link, address and forwarding"
    assert found == {"I4": f"{said} from +2.00 s to +17.00 s"}


def test_a_stop_that_keeps_its_word() -> None:
    expect = Expect(least_moves=0, most_moves=1, outage=("monitor", "move"))
    events = [
        *keep(expect),
        path(A, 11.98, False),
        operation(A, 12.0, "stop", 0, began=11.9),
        operation(A, 14.1, "start", 0, began=13.0),
        path(A, 14.0, True),
    ]
    assert broken(whole(events)) == {}


def test_a_stop_that_is_taken_back_without_a_start() -> None:
    events = [*keep(), path(A, 11.98, False), operation(A, 12.0, "stop", 0, began=11.9), path(A, 14.0, True)]
    assert "from +4.00 s" in broken(whole(events))["I4"]


# --- I5 -----------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("rc", [2, 3, 4, 5, 6])
def test_a_hard_or_fatal_code(rc: int) -> None:
    events = [*keep(), operation(B, 12.0, "start", rc, began=11.0, result="not configured")]
    assert (
        f"the start of eni on i-b said {rc} at +2.00 s, which is a hard or fatal error" in broken(whole(events))["I5"]
    )


def test_a_hard_code_that_the_case_allows() -> None:
    events = [*keep(Expect(codes=(6,))), operation(B, 12.0, "start", 6, began=11.0)]
    assert broken(whole(events)) == {}


def test_not_running_while_it_serves() -> None:
    for is_address_there in (True, False):
        state = {**path(A, 11.0, True), "address": is_address_there}
        found = broken(whole([*keep(), state, operation(A, 12.0, "monitor", 7, began=None)]))
        assert "(not running), while the host had its link up" in found["I5"]


def test_a_start_that_returns_not_running() -> None:
    assert "which no start may" in broken(whole([*keep(), operation(B, 12.0, "start", 7, began=11.0)]))["I5"]


# --- I6, I7 -------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("moment", [FAULT - 1, SOUND + 1])
def test_a_change_in_steady_state(moment: float) -> None:
    events = whole([*takeover(), call(B, moment, "ModifyNetworkInterfaceAttribute")])
    assert (
        f"i-b called ModifyNetworkInterfaceAttribute at {moment - FAULT:+.2f} s, in steady state"
        in broken(events)["I6"]
    )


def test_a_change_where_nothing_moves() -> None:
    events = [*keep(), call(B, 12.0, "DetachNetworkInterface")]
    assert "though nothing was to move" in broken(whole(events))["I6"]


def test_a_repair_that_the_case_allows() -> None:
    events = [*keep(Expect(writes=("AssociateAddress",))), call(A, 12.0, "AssociateAddress")]
    assert broken(whole(events)) == {}


def test_a_change_that_was_refused_is_none() -> None:
    assert broken(whole([*keep(), call(B, 12.0, "DetachNetworkInterface", "RequestLimitExceeded")])) == {}


def test_more_calls_than_the_budget() -> None:
    events = [*keep(Expect(calls=3)), *(call(A, 12.0 + number, "DescribeNetworkInterfaces") for number in range(4))]
    assert broken(whole(events)) == {"I7": "the hosts made 4 calls of EC2, of at most 3"}


@pytest.mark.parametrize(("count", "found"), [(9, []), (10, ["the hosts made 10 calls of EC2, of at most 9"])])
def test_a_longer_history_has_room_for_the_slow_checks(count: int, found: list[str]) -> None:
    """A boot on a busy machine takes so long that they alone would use up the budget."""
    calls = [call(A, 12.0 + number, "DescribeRouteTables") for number in range(count)]
    facts = checker.Facts(whole([*keep(Expect(calls=3)), *calls]))
    facts.end = facts.phases["steady"] + checker.BUDGET_SECONDS + 10.5
    assert list(checker.budget(facts)) == found


def test_more_calls_than_the_rate() -> None:
    burst = [call(A, 12.0 + number / 30, "DescribeNetworkInterfaces") for number in range(21)]
    assert "more than 20 calls in the second from +2.00 s on" in broken(whole([*keep(), *burst]))["I7"]


def test_as_many_calls_as_the_rate_allows() -> None:
    row = [call(A, 12.0 + number / 19, "DescribeNetworkInterfaces") for number in range(40)]
    assert broken(whole([*keep(), *row])) == {}


# --- I8, I9, I10 --------------------------------------------------------------------------------------------------


def test_a_secret_in_a_log() -> None:
    shown = {"t": 27.5, "kind": "secret", "what": "the Token of i-a", "where": "the journal of i-a"}
    assert broken(whole([*keep(), shown])) == {"I8": "the journal of i-a shows the Token of i-a"}


def test_a_cluster_that_never_recovers() -> None:
    events = without(without(keep(), "phase", name="sound"), "phase", name="clean")
    assert broken(events) == {"I9": "the pair was not sound until 7.0 s after the healing"}


def _recovered(seconds: float, expect: Expect | None = None) -> list[Event]:
    """Nothing moves; the pair is sound so many seconds after the healing."""
    later = {"sound": HEALED + seconds, "clean": HEALED + seconds, "over": HEALED + seconds + 2}
    events = [{**event, "t": later.get(event.get("name", ""), event["t"])} for event in keep(expect)]
    return changed(whole(events), "client", ended=HEALED + seconds + 2)


def test_a_cluster_that_recovers_in_time() -> None:
    assert broken(_recovered(59.9)) == {}


def test_a_cluster_that_recovers_too_late() -> None:
    assert broken(_recovered(60.1)) == {"I9": "the pair was sound only 60.1 s after the healing"}


def test_a_pair_that_has_to_try_again_has_more_time() -> None:
    """Three starts that EC2 refused bar a host for the failure timeout."""
    retries = Expect(outage=("retry",))
    assert broken(_recovered(119.9, retries)) == {}
    assert set(broken(_recovered(120.1, retries))) == {"I9"}


def test_failed_actions_are_forgotten_in_time() -> None:
    in_time, late = (_forgotten(seconds) for seconds in (74.9, 75.1))
    assert broken(in_time) == {}
    assert broken(late) == {"I9": "failed actions were told of until 75.1 s after the healing"}


def _forgotten(seconds: float) -> list[Event]:
    """Nothing moves; no failed action is told of so many seconds after the healing."""
    later = {"clean": HEALED + seconds, "over": HEALED + seconds + 2}
    events = [{**event, "t": later.get(event.get("name", ""), event["t"])} for event in keep()]
    return changed(whole(events), "client", ended=HEALED + seconds + 2)


def test_failed_actions_that_stay() -> None:
    assert "failed actions were still told of" in broken(without(keep(), "phase", name="clean"))["I9"]


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({"online": ["a"]}, "sees the members ['a'] and 2 watchers"),
        ({"watchers": 1}, "1 watchers"),
        ({"failures": ["eni_monitor_5000: gone"]}, "tells of failed actions: eni_monitor_5000: gone"),
        ({"whole": False}, "does not have all connections of the other host"),
        (
            {"whole": False, "troubles": ["nat-b could not take over"]},
            "of a host that is not: nat-b could not take over",
        ),
        ({"error": "host i-a is off"}, "does not answer: host i-a is off"),
    ],
)
def test_a_host_that_is_not_clean(fields: dict[str, Any], words: str) -> None:
    assert words in broken(changed(keep(), "state", **fields))["I9"]


def test_a_started_resource_without_a_monitor() -> None:
    assert "no running monitor for eni on a" in broken(changed(keep(), "state", unmonitored=["eni on a"]))["I15"]


def test_an_operation_that_takes_too_long() -> None:
    events = whole([*keep(), operation(A, 26.5, "monitor", 0, began=6.0)])
    assert broken(events) == {"I10": "the monitor of eni on i-a took 20.5 s from -4.00 s on, of at most 20 s"}


def test_a_case_may_want_an_operation_sooner() -> None:
    events = whole([*keep(Expect(longest=5.0)), operation(A, 17.5, "monitor", 0, began=12.0)])
    assert broken(events) == {"I10": "the monitor of eni on i-a took 5.5 s from +2.00 s on, of at most 5 s"}


def test_a_frozen_host_has_no_more_time_than_it_lost() -> None:
    events = whole([*keep(fault="freeze"), operation(A, 31.0, "monitor", 0, began=0.5)])
    assert "took 20.5 s" in broken(events)["I10"]


def test_an_operation_that_timed_out() -> None:
    events = whole([*keep(), operation(A, 25.0, "monitor", None, began=None, result="Timed Out after 20s")])
    assert broken(events) == {"I10": "the monitor of eni on i-a timed out at +15.00 s"}


@pytest.mark.parametrize(("resource", "fault", "is_late"), [("fence", "isolate", False), ("gone", "isolate", True)])
def test_only_debians_fence_agent_may_wait_for_ec2(resource: str, fault: str, is_late: bool) -> None:
    late = operation(A, 15.0, "monitor", None, began=None, resource=resource, result="Timed out after 1m")
    assert ("I10" in broken(whole([*keep(fault=fault), late]))) is is_late


def test_an_operation_that_never_ended() -> None:
    hung = {"t": 5.0, "kind": "unanswered", "host": A, "resource": "eni", "task": "monitor"}
    assert "had not ended 22.0 s later, of at most 20 s" in broken(whole([*keep(), hung]))["I10"]
    assert broken(whole([*keep(fault="power_cut"), hung])) == {}  # nobody was left to tell


def test_a_host_that_was_stopped_ends_no_operation() -> None:
    hung = {"t": 5.0, "kind": "unanswered", "host": B, "resource": "watch", "task": "monitor"}
    assert broken(whole([*fenced(), hung])) == {}
    assert set(broken(whole([*keep(), hung]))) == {"I10"}


@pytest.mark.parametrize(
    ("events", "words"),
    [
        (fenced(expect="nobody"), "i-a had EC2 stop i-b at +2.00 s, and fenced should be nobody"),
        (fenced(expect="holder"), "i-a had EC2 stop i-b at +2.00 s, and fenced should be holder"),
        (fenced(A, expect="standby"), "i-b had EC2 stop i-a at +2.00 s, and fenced should be standby"),
        (keep(Expect(fenced="standby")), "nobody was fenced, and the standby should be"),
        (changed(fenced(), "call", host=B), "i-b had EC2 stop i-b at +2.00 s: itself"),
        (without(fenced(), "power"), "i-a had EC2 stop i-b at +2.00 s, and it kept its power"),
        (changed(fenced(), "call", t=12.5 - checker.SHUTDOWN - 1), "and it lived on for 21.0 s"),
        (
            whole([*fenced(expect="one"), stop_call(B, 12.1, A), power(A, 12.6, False)]),
            "both hosts were fenced: i-a and i-b; EC2 had stopped both hosts from +2.60 s to +11.00 s",
        ),
        (whole([*fenced(), power(A, 20.5, False), power(A, 22.0, True)]), "from +10.50 s to +11.00 s"),
    ],
)
def test_unexpected_fencing_is_a_violation(events: list[Event], words: str) -> None:
    assert words in broken(events)["I11"]


def test_either_of_them_may_be_fenced_or_none() -> None:
    assert broken(fenced(expect="one")) == broken(keep(Expect(fenced="one"))) == {}


def test_a_stop_in_steady_state() -> None:
    events = whole([*fenced(), stop_call(A, FAULT - 1, B)])
    assert broken(events) == {"I6": "i-a called StopInstances at -1.00 s, in steady state"}


def test_the_operator_has_time_to_start_a_stopped_instance() -> None:
    def sound_after(events: list[Event]) -> list[Event]:
        later = {"sound": HEALED + 100, "clean": HEALED + 100, "over": HEALED + 105}
        moved = [{**event, "t": later.get(event.get("name", ""), event["t"])} for event in events]
        return changed(whole(moved), "client", ended=HEALED + 105)

    assert broken(sound_after(fenced())) == {}
    assert "sound only 100.0 s after the healing" in broken(sound_after(keep()))["I9"]


def detach(t: float, host: str = B, force: bool = False, **fields: Any) -> Event:
    return call(host, t, "DetachNetworkInterface", **fields, AttachmentId="a", Force=str(force).lower())


@pytest.mark.parametrize(
    ("before", "words"),
    [
        ([], "with Force, and no polite one had had its grace"),
        ([detach(15.0)], "with Force, and no polite one had had its grace"),
        ([detach(11.8), detach(16.5, force=True)], "with Force, again"),
    ],
)
def test_a_force_that_is_not_fair(before: list[Event], words: str) -> None:
    events = [*takeover(), *before, detach(17.0, force=True)]
    assert words in broken(whole(events))["I12"]


def test_a_force_that_is_fair() -> None:
    polite, lost = detach(11.0, host="operator"), detach(16.0, force=True, outcome="dropped-after")
    assert "I12" not in broken(whole([*takeover(), polite, lost, detach(21.0, force=True)]))


def test_a_fresh_attachment_of_the_other_host_is_left_alone() -> None:
    """It came at 12.8."""
    assert "4.2 s after the other host had got the interface" in broken(whole([*takeover(), detach(17.0, A)]))["I12"]
    for fair in (detach(17.0, B), detach(22.9, A), detach(17.0, "operator")):
        assert "I12" not in broken(whole([*takeover(), fair]))


def test_a_fenced_node_counts_as_dead() -> None:
    events = changed([*takeover(), detach(11.7, force=True)], "run", fencing="on")
    assert "I12" not in broken(events)


def test_each_invariant_has_words() -> None:
    """They are shown in the report."""
    assert [
        name for name, invariant in checker.INVARIANTS.items() if not (invariant.__doc__ or "").startswith(name)
    ] == []
    assert list(checker.INVARIANTS) == [f"I{number}" for number in (*range(13), 15)]


def _with_outage(seconds: float) -> list[Event]:
    """A takeover whose outage takes so long."""
    late = seconds + 10.01
    later = {"over": late + 3, "clean": late + 1, "sound": late + 1, "healed": max(HEALED, late)}
    events = [{**event, "t": max(event["t"], later.get(event.get("name", ""), 0.0))} for event in takeover(TAKEOVER)]
    events = changed(whole(events), "outage", ended=late)
    return changed(events, "client", ended=max(OVER, late + 3))
