# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the per-zone checker accepts valid histories and detects a violation of each invariant."""

from __future__ import annotations

from dataclasses import asdict, replace
from typing import Any

import pytest

from lab import ROOT
from tests.faults import random_runs, results
from tests.faults.case import Expect
from tests.faults.history import Event
from tests.faults.services import checker
from tests.support import fault_histories as histories
from tests.support.fault_histories import FAULT, HEALED, OVER, STEADY, A, B, call, changed, whole, without

C = "i-c"
ELASTIC_IPS = {A: "198.51.100.1", B: "198.51.100.2", C: "198.51.100.3"}
NAMES = {A: "nat-a", B: "nat-b", C: "nat-c"}
TAKEOVER = Expect(least_moves=1, most_moves=1, holder="peer", outage=("detection", "move"))


def service(home: str) -> dict[str, Any]:
    places = {host: {"interface": f"eni-{host}", "mac": "", "address": f"10.0.0.{home}"} for host in (A, B)}
    return {
        "name": NAMES[home], "home": home, "client": f"client-{home}", "elastic_ip": ELASTIC_IPS[home],
        "allocation": f"eipalloc-{home}", "tables": [f"rtb-{home}"], "places": places,
    }  # fmt: skip


def path(of: str, host: str, t: float, live: bool) -> Event:
    return {**histories.path(host, t, live), "service": NAMES[of]}


def leads(of: str, t: float, host: str | None) -> Event:
    return {"t": t, "kind": "attachment", "instance": host, "service": NAMES[of]}


def route(of: str, t: float, host: str) -> Event:
    return {"t": t, "kind": "route", "service": NAMES[of], "table": f"rtb-{of}", "target": f"eni-{host}"}


def keep(expect: Expect | None = None, fault: str = "partition") -> list[Event]:
    """Each host serves its own."""
    events: list[Event] = []
    for event in histories.keep(expect, fault):
        if event["kind"] == "run":
            events.append({**event, "expect": asdict(expect or Expect()), "services": [service(A), service(B)]})
        elif event["kind"] == "client":
            for home in (A, B):
                seen = {"egress": [ELASTIC_IPS[home]], "elastic_ip": ELASTIC_IPS[home], "service": NAMES[home]}
                events.append({**event, **seen})
        elif event["kind"] == "state":
            events.append({**event, "served": {"nat-a": ["nat-a"], "nat-b": ["nat-b"]}})
        elif event["kind"] not in ("attachment", "path"):
            events.append(event)
    for home, other in ((A, B), (B, A)):
        events += [leads(home, 0.0, home), route(home, 0.0, home)]
        events += [path(home, home, 0.0, True), path(home, other, 0.0, False)]
        events.append({"t": OVER, "kind": "arrived", "service": NAMES[home], "count": 2600})
    return whole(events)


def takeover(expect: Expect = TAKEOVER) -> list[Event]:
    """The host a loses its power at 10, and b serves both from 13 on."""
    return whole(
        [
            *keep(expect, "power_cut"),
            call(B, 11.7, "DisassociateAddress", AssociationId="eipassoc-1"),
            leads(A, 11.72, None),
            call(B, 11.8, "AssociateAddress", AllocationId=f"eipalloc-{A}"),
            leads(A, 11.82, B),
            call(B, 11.9, "ReplaceRoute", RouteTableId=f"rtb-{A}"),
            route(A, 11.92, B),
            path(A, B, 13.0, True),
            path(A, A, HEALED, False),
            {**histories.outage(10.01, 13.02, 301), "service": "nat-a"},
        ]
    )


def broken(events: list[Event]) -> dict[str, str]:
    found: dict[str, str] = {}
    for violation in checker.check(events):
        found[violation.invariant] = "; ".join([*filter(None, [found.get(violation.invariant)]), violation.text])
    return found


def test_good_histories_pass() -> None:
    assert broken(keep()) == {}
    assert broken(takeover()) == {}


def test_a_result_has_the_failovers_and_the_downtime() -> None:
    result = results.of(takeover(), "history.jsonl", 30.0)
    assert (result.verdict, result.moves, result.lost) == ("passed", 1, 301)
    assert result.outage == pytest.approx(3.01)


@pytest.mark.parametrize("kind", ["attachment", "path", "client", "arrived", "state"])
def test_a_history_that_lacks_something_is_a_violation(kind: str) -> None:
    assert set(broken(without(keep(), kind))) == {"I0"}


def test_nat64_has_the_same_invariants() -> None:
    events = changed(takeover(), "run", nat64=True)
    assert broken(events)["I0"].startswith("IPv6: the client sent nothing")
    ipv6 = [{**event, "ipv6": True} for event in events if event["kind"] in ("client", "outage", "route")]
    events = whole([*events, *ipv6])
    assert broken(events) == {}
    assert broken(without(events, "route", ipv6=True, t=11.92))["I1"].startswith("IPv6: at the end nat-a")
    outage = {**histories.outage(12.0, 12.01, 1), "service": "nat-b", "ipv6": True}
    assert broken(whole([*events, outage]))["I2"].startswith("nat-b: IPv6: 1 of")


@pytest.mark.parametrize(
    ("fault", "seconds", "extra_calls"),
    [("partition", 120, 0), ("api", 120, 0), ("partition", 220, 65), ("cut_ring", 220, 65), ("api", 220, 100)],
)
def test_a_fault_raises_the_call_limit_after_two_minutes(fault, seconds, extra_calls):
    def limit(kind):
        facts = checker.Facts(without(keep(fault=kind), "heal"))
        facts.end = STEADY + seconds
        return facts.most_calls()

    assert limit(fault) - limit("busy") == extra_calls * len(keep()[0]["services"])


def test_the_call_rate_of_a_partition_follows_the_agents_intervals(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "agent")
    from evernat.watcher.partition import claim_writer, reconciler

    lease = 1 / claim_writer.RENEW_SECONDS
    passes = 2 / reconciler.MAX_PASS_SECONDS
    standby = 2 / (claim_writer.CLAIM_SECONDS - claim_writer.RENEW_SECONDS)
    assert lease + passes + standby == pytest.approx(checker.PARTITION_CALLS)


def test_a_repeated_fault_raises_the_call_limit_like_a_continuous_one():
    first = {"t": FAULT, "kind": "inject", "number": 1, "do": "partition", "at": None, "hosts": [], "options": {}}
    continuous = checker.Facts(without(keep(), "heal"))
    repeated = checker.Facts([*keep(), {**first, "t": 200.0, "number": 2}])
    continuous.end = repeated.end = 300.0
    assert repeated.most_calls() == continuous.most_calls()


def test_a_packet_that_reaches_the_internet_twice() -> None:
    events = whole([*keep(), {"t": 12.0, "kind": "doubled", "service": "nat-a", "number": 7}])
    assert broken(events) == {"I1": "packet 7 of nat-a reached the internet twice, at +2.00 s"}


def test_copies_that_were_on_their_way_in_a_planned_move() -> None:
    def moved(copies: int) -> list[Event]:
        twice = [{"t": 12.0, "kind": "doubled", "service": "nat-a", "number": number} for number in range(copies)]
        return whole([*keep(fault="planned_move"), *twice])

    assert broken(moved(checker.COPIES)) == {}
    assert set(broken(moved(checker.COPIES + 1))) == {"I1"}


def test_two_hosts_that_serve_long_after_the_healing() -> None:
    late = HEALED + checker.BOTH
    events = [
        {**event, "t": late + 9} if event.get("name") in ("sound", "clean", "over") else event for event in keep()
    ]
    events = [{**event, "ended": late + 9} if event["kind"] == "client" else event for event in events]
    assert "both hosts served nat-a" in broken(whole([*events, path(A, B, 12.0, True)]))["I1"]


def test_a_route_that_leads_elsewhere_at_the_end() -> None:
    assert "the route of rtb-i-a to eni-i-b" in broken(whole([*keep(), route(A, 12.0, B)]))["I1"]


def test_the_other_zones_clients_lose_no_packet() -> None:
    events = whole([*takeover(), {**histories.outage(12.0, 12.01, 1), "service": "nat-b"}])
    assert broken(events)["I2"].startswith("nat-b: ")


def test_another_public_address_is_a_violation() -> None:
    assert "nat-a: servers saw the client as" in broken(changed(keep(), "client", egress=["198.51.100.9"]))["I2"]


def test_a_service_that_went_nowhere_though_it_should() -> None:
    assert set(broken(keep(TAKEOVER))) == {"I3"}


def test_a_service_that_is_taken_from_a_host_that_serves() -> None:
    events = [{**event, "do": "partition"} if event["kind"] == "inject" else event for event in takeover()]
    assert broken(whole(events)) == {"I13": "i-b took nat-a at +1.70 s, while i-a served it"}
    assert broken(_with(events, replace(TAKEOVER, taken=True))) == {}
    planned = [{**event, "do": "planned_move"} if event["kind"] == "inject" else event for event in events]
    assert broken(whole(planned)) == {}


def test_a_host_that_wakes_up_as_its_service_is_taken() -> None:
    """The other host has decided by then. It must know of one that has served again for a second."""
    events = [
        {**event, "do": "pause"}
        if event["kind"] == "inject"
        else {**event, "t": 11.71}
        if event["kind"] == "heal"
        else event
        for event in takeover()
    ]
    assert broken(whole(events)) == {}
    # EC2 took its time for the first call. What counts is when that was made.
    slow = [
        {**event, "duration": 2.0}
        if event.get("action") == "DisassociateAddress"
        else {**event, "t": event["t"] + 2}
        if 11.71 < event["t"] < 12.5
        else event
        for event in events
    ]
    assert broken(whole(slow)) == {}
    awake = [{**event, "t": 10.65} if event["kind"] == "heal" else event for event in events]
    assert broken(whole(awake)) == {"I13": "i-b took nat-a at +1.70 s, while i-a served it"}


def test_a_planned_move_that_outlasts_its_fault() -> None:
    """EC2 was throttled, and the migration waited."""
    events = [{**event, "do": "partition"} if event["kind"] == "inject" else event for event in takeover()]
    tasks = (("migrate_to", A, FAULT + 0.1), ("migrate_from", B, FAULT + 8))
    told = {"kind": "agent", "resource": "eip", "rc": 0, "text": ""}
    agents = [{**told, "t": t, "host": host, "task": task} for task, host, t in tasks]
    assert broken(whole([*events, *agents])) == {}


def test_a_route_may_accompany_a_reassociation_that_fails() -> None:
    (service, *_others) = takeover()[0]["services"]
    attempt = call(A, 15.9, "AssociateAddress", AllocationId=service["allocation"], AllowReassociation="true")
    route = call(A, 16.0, "ReplaceRoute", RouteTableId=f"rtb-{A}")
    assert broken(whole([*takeover(), {**attempt, "mutates": False}, route])) == {}


@pytest.mark.parametrize(("seconds", "expected"), [(0.9, set()), (1.3, {"I14"})])
def test_a_route_may_precede_its_reassociation_by_a_second(seconds: float, expected: set[str]) -> None:
    (service, *_others) = takeover()[0]["services"]
    route = call(A, 16.0, "ReplaceRoute", RouteTableId=f"rtb-{A}")
    attempt = call(A, 16.0 + seconds, "AssociateAddress", AllocationId=service["allocation"], AllowReassociation="true")
    assert set(broken(whole([*takeover(), route, {**attempt, "mutates": False}]))) == expected


def test_a_route_that_is_written_by_the_other_host() -> None:
    events = whole([*takeover(), call(A, 16.0, "ReplaceRoute", RouteTableId=f"rtb-{A}")])
    assert broken(events) == {"I14": "i-a changed the route of rtb-i-a at +6.00 s, and nat-a did not lead there"}


def test_a_host_that_asks_for_what_it_is_just_taking() -> None:
    """It asks by the same call, and nobody has seen the first one's effect yet."""
    asks = call(B, 11.81, "AssociateAddress", AllocationId=f"eipalloc-{A}")
    assert broken(whole([*takeover(), asks])) == {}


def test_a_claim_changes_nothing() -> None:
    assert broken(whole([*keep(), call(A, FAULT + 1, "CreateTags"), call(A, STEADY + 1, "CreateTags")])) == {}


# --- a ring of three: b stands in for a, c for b, and a for c ---------------------------------------------------------


def ring(events: list[Event], expect: Expect | None = None) -> list[Event]:
    """A history of two hosts with a third one, which serves its own clients throughout."""
    own = {"name": "nat-c", "home": C, "client": "client-c", "elastic_ip": ELASTIC_IPS[C], "allocation": "eipalloc-c"}
    places = {host: {"interface": f"eni-{host}", "mac": "", "address": "10.0.0.3"} for host in (C, A)}
    third = {**own, "tables": ["rtb-c"], "places": places}
    second = service(B)
    second["places"] = {B: second["places"][B], C: second["places"][A] | {"interface": f"eni-{C}"}}
    found: list[Event] = []
    for event in events:
        if event["kind"] == "run":
            chosen = asdict(expect) if expect else event["expect"]
            found.append({**event, "expect": chosen, "services": [service(A), second, third]})
        elif event["kind"] == "state":
            served = {**event["served"], "nat-c": ["nat-c"]}
            found.append({**event, "online": ["a", "b", "c"], "served": served})
        elif event["kind"] == "path" and (event["service"], event["host"]) == ("nat-b", A):
            found.append({**event, "host": C})
        else:
            found.append(event)
    (client,) = (event for event in events if event["kind"] == "client" and event["service"] == "nat-b")
    seen = {"egress": [ELASTIC_IPS[C]], "elastic_ip": ELASTIC_IPS[C], "service": "nat-c"}
    state = next(event for event in found if event["kind"] == "state")
    return whole(
        [
            *found,
            {**client, **seen},
            {**state, "host": C},
            {"t": OVER, "kind": "journal", "host": C, "lines": 50, "begins": True},
            {"t": OVER, "kind": "arrived", "service": "nat-c", "count": 2600},
            leads(C, 0.0, C),
            {**route(C, 0.0, C), "table": "rtb-c"},
            path(C, C, 0.0, True),
            path(C, A, 0.0, False),
        ]
    )


def lost(of: str, began: float = 12.0, packets: int = 301) -> Event:
    return {**histories.outage(began, began + packets / 100, packets), "service": NAMES[of]}


def test_good_histories_of_a_ring_pass() -> None:
    assert broken(ring(keep())) == {}
    assert broken(ring(takeover())) == {}


def test_the_third_host_is_looked_at_as_well() -> None:
    events = ring(keep())
    assert set(broken(without(events, "journal", host=C))) == {"I0"}
    assert set(broken(without(events, "path", host=A, service="nat-c"))) == {"I0"}
    alone = [{**event, "online": ["a", "b"]} if event.get("host") == C else event for event in events]
    assert broken(whole(alone)) == {"I9": "at the end i-c sees the members ['a', 'b'] and 2 watchers"}


def test_the_third_hosts_clients_have_a_bound_of_their_own() -> None:
    both_lost = replace(TAKEOVER, others=("detection", "move"))
    events = [*takeover(), lost(B), lost(C)]
    assert broken(ring(events, both_lost))["I2"].startswith("nat-c: 301 of 2600 packets were lost")
    assert broken(ring(events, replace(both_lost, third=("detection", "move")))) == {}


def test_a_node_that_takes_an_egress_ip_without_being_its_standby() -> None:
    """The first host may serve the third one's clients, and not the second one's."""
    take = call(A, 12.0, "AssociateAddress", AllocationId=f"eipalloc-{B}")
    events = ring([*takeover(), take], replace(TAKEOVER, most_moves=2))
    assert broken(events) == {"I13": "i-a took nat-b at +2.00 s, and is neither its home nor its stand-in"}


def test_connections_may_break_only_where_the_case_allows_it() -> None:
    def dead(of: str, expect: Expect) -> dict[str, str]:
        events = ring(takeover(), expect)
        return broken(
            [
                {**event, "survived": 20, "died": ["reset"]}
                if event["kind"] == "client" and event["service"] == NAMES[of]
                else event
                for event in events
            ]
        )

    any_may = replace(TAKEOVER, others=("detection", "move"), flows="any", flows_of_others="all")
    assert dead(A, any_may) == {}
    assert dead(B, any_may) == {"I2": "nat-b: 1 of 21 connections died: reset"}
    assert dead(B, replace(any_may, flows_of_others="any")) == {}
    unharmed = replace(any_may, others=(), flows_of_others="any")
    assert set(dead(B, unharmed)) == {"I2"}
    # Another service's move has brought nothing of theirs to another host.
    assert dead(B, replace(any_may, flows_of_others="moved")) == {}
    assert set(dead(A, replace(any_may, flows="moved"))) == {"I2"}


def _with(events: list[Event], expect: Expect) -> list[Event]:
    return changed(events, "run", expect=asdict(expect))


def test_only_a_route_write_that_changes_the_target_is_a_change() -> None:
    write = call(A, 13.0, "ReplaceRoute", RouteTableId=f"rtb-{A}", NetworkInterfaceId=f"eni-{A}")
    assert broken(whole([*keep(), write])) == {}
    assert set(broken(whole([*keep(), route(A, 12.0, B), write, route(A, 13.02, A)]))) == {"I6"}


def test_the_downtime_limit_grows_with_the_injected_latency() -> None:
    events = keep(Expect(outage=("slow_calls",)), "api")
    slow = [{**each, "options": {"what": "latency", "seconds": 7}} for each in events]
    assert checker.outage_bound(checker.Facts(slow)) == 8 * 7 + 10


@pytest.mark.parametrize(
    ("gap", "outages", "passes"),
    [
        (1.0, [("nat-a", 13.0, 14.0)], True),
        (0.0, [("nat-a", 13.0, 13.1)], False),
        (1.0, [("nat-a", 13.0, 14.6)], False),
        (1.0, [("nat-a", 10.5, 11.5)], False),
        (1.0, [("nat-a", 15.5, 16.5)], False),
        (1.0, [("nat-b", 13.0, 14.0)], False),
        (1.0, [("nat-a", 12.0, 13.0), ("nat-a", 14.0, 15.0)], False),
    ],
    ids=["the gap", "default profile", "too long", "too early", "too late", "another egress IP", "twice"],
)
def test_a_move_may_cost_only_the_gap_of_the_profile(gap, outages, passes):
    events = without(takeover(replace(TAKEOVER, outage=())), "outage")
    events = changed(events, "run", spans={**events[0]["spans"], "propagation": 3.0, "gap": gap})
    lost = [{**histories.outage(began, ended, 50), "service": name} for name, began, ended in outages]
    assert set(broken(whole([*events, *lost]))) == (set() if passes else {"I2"})


def test_the_active_node_may_restore_a_route_that_a_random_fault_moved():
    cases = random_runs.plan(1, 200, random_runs.OF_ONE_ADDRESS)
    expect = next(case for case in cases if case.steps[-1].do == "route_moved").expect["off"]
    repair = [route(A, 10.1, B), call(A, 12.0, "ReplaceRoute", RouteTableId=f"rtb-{A}"), route(A, 12.02, A)]
    assert broken(whole([*keep(expect, "route_moved"), *repair])) == {}
    assert set(broken(whole([*keep(replace(expect, writes=()), "route_moved"), *repair]))) == {"I6"}


@pytest.mark.parametrize(("target", "moves"), [(B, 1), (A, 2)])
def test_a_rollback_is_a_move_but_a_confirmation_is_not(target, moves):
    again = call(B, 14.0, "AssociateAddress", AllocationId=f"eipalloc-{A}", NetworkInterfaceId=f"eni-{target}")
    assert len(checker.Facts(whole([*takeover(), again])).moves()) == moves
