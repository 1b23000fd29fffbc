# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the traffic client accurately records what happened to its packets."""

from __future__ import annotations

import asyncio
import json
import os
import select
import signal
import socket
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from lab.hosts.wait import wait_until
from lab.vpc import namespaces
from lab.vpc.fabric import Fabric
from lab.vpc.traffic import Traffic, TrafficError, TrafficSettings
from plugins.module_utils._traffic import client, server
from plugins.module_utils._traffic.client import BulkFlow, Log
from plugins.module_utils._traffic.protocol import BLOCK_BYTES, content, recovery_timeout
from plugins.module_utils._traffic.record import Outage, Probe, Record, from_moment, outages, parse, read, summarise
from plugins.module_utils._traffic.waiting import has_recovered, is_established
from tests.support.lab.traffic_in_memory import Network, Socket
from tests.support.lab.vpc_helpers import ELASTIC, FLOATING_INTERFACE, assert_prioritized, become_nat, with_pair

NAME = f"traffictest{os.getpid()}"
MAX_DATAGRAM_BYTES = 65507


# --- the record -------------------------------------------------------------------------------------------------------


def probes(pattern: str) -> list[Probe]:
    """One probe each 10 ms, answered after 1 ms ("+") or lost ("-")."""
    return [
        Probe(number, number / 100, number / 100 + 0.001 if sign == "+" else None)
        for number, sign in enumerate(pattern)
    ]


def test_an_outage_lasts_from_the_first_lost_to_the_next_answer() -> None:
    (outage,) = outages(probes("++----++"))
    assert (outage.start, outage.lost) == (0.02, 4)
    assert outage.milliseconds == pytest.approx(41)


def test_short_gaps_are_no_outages() -> None:
    assert outages(probes("+-+--+"), minimum_gap=0.03) == []
    assert len(outages(probes("+-+--+"), minimum_gap=0.01)) == 2
    assert len(outages(probes("+--+"), minimum_gap=0.0205)) == 1  # until the answer is there


def test_an_outage_may_have_no_end() -> None:
    (outage,) = outages(probes("++-"))
    assert (outage.start, outage.end, outage.lost, outage.milliseconds) == (0.02, None, 1, None)


def test_a_record_is_summed_up(tmp_path: Path) -> None:
    lines = [
        {"t": 1.0, "kind": "start"},
        {"t": 1.0, "kind": "flow", "flow": "echo-1", "event": "open"},
        {"t": 1.0, "kind": "flow", "flow": "download-1", "event": "open"},
        {"t": 1.01, "kind": "udp", "n": 1, "sent": 1.0, "seen": "198.51.100.7:4000"},
        {"t": 1.5, "kind": "mark", "label": "fault"},
        {"t": 3.6, "kind": "lost", "n": 2, "sent": 1.6},
        {"t": 3.7, "kind": "tcp", "start": 2.7, "ok": False, "error": "TimeoutError"},
        {"t": 4.0, "kind": "flow", "flow": "echo-1", "event": "gap", "from": 1.1, "last": 4.0},
        {"t": 4.02, "kind": "udp", "n": 3, "sent": 4.01, "seen": "198.51.100.8:4000"},
        {"t": 4.1, "kind": "tcp", "start": 4.09, "ok": True, "seen": "198.51.100.8:4001"},
        {"t": 4.1, "kind": "flow", "flow": "download-1", "event": "alive", "last": 1.2},
        {"t": 4.2, "kind": "stall", "seconds": 0.07},
        {"t": 4.3, "kind": "end", "cpu": 0.1},
    ]
    file = tmp_path / "record.jsonl"
    file.write_text("".join(json.dumps(line) + "\n" for line in lines) + '{"t": 9, "ki')
    record = read(file)
    assert (record.sent, record.lost, record.connects_ok, record.connects_failed) == (3, 1, 1, 1)
    assert [(outage.start, outage.end) for outage in record.outages] == [(1.6, 4.02)]
    assert record.egress_addresses() == ["198.51.100.7", "198.51.100.8"]
    assert record.egress == ((1.01, "198.51.100.7"), (4.02, "198.51.100.8"))
    flows = {flow.name: flow for flow in record.flows}
    assert flows["echo-1"].alive
    assert flows["echo-1"].largest_gap == pytest.approx(2.9)
    assert not flows["download-1"].alive
    assert record.mark("fault") == 1.5
    assert record.stalls[0] == pytest.approx((4.13, 4.2))
    assert record.cpu_seconds == 0.1
    assert (record.since(4.0), record.since(4.1)) == ([*record.outages], [])
    figures = json.loads(json.dumps(replace(record, connects=record.connects + record.connects[1:]).summary()))
    assert [flow["largest_gap"] for flow in figures.pop("flows")] == pytest.approx([2.9, 0, 2.42])
    assert figures == {
        "sent": 3,
        "lost": 1,
        "outages": [{"start": 1.6, "end": 4.02, "lost": 1, "ms": pytest.approx(2420)}],
        "egress": [{"t": 1.01, "address": "198.51.100.7"}, {"t": 4.02, "address": "198.51.100.8"}],
        "connects_ok": 2,
        "connects_failed": 1,
        "survived": 0,
        "marks": [{"t": 1.5, "label": "fault"}],
        "stalls": [{"from": pytest.approx(4.13), "to": 4.2}],
        "cpu_seconds": 0.1,
    }


def test_an_address_that_only_a_new_connection_used_is_reported() -> None:
    connect = {"t": 1.0, "kind": "tcp", "start": 0.9, "ok": True, "seen": "203.0.113.9:4001"}
    assert summarise([connect]).egress == ((1.0, "203.0.113.9"),)


def test_a_closed_flow_is_dead() -> None:
    lines = [
        {"t": 1.0, "kind": "flow", "flow": "echo-1", "event": "open"},
        {"t": 1.5, "kind": "flow", "flow": "echo-1", "event": "closed", "last": 1.4, "error": "reset"},
    ]
    (flow,) = summarise(lines).flows
    assert (flow.alive, flow.error) == (False, "reset")


def flow_events(name: str, *moments: float) -> list[dict[str, object]]:
    """A flow that was opened at the first moment and had data at each of them."""
    flow: dict[str, object] = {"kind": "flow", "flow": name}
    opened = [{**flow, "t": moments[0], "event": event} for event in ("opening", "open")]
    return [*opened, *({**flow, "t": moment, "event": "alive", "last": moment} for moment in moments)]


def a_takeover(*flows: list[dict[str, object]], after: str = "198.51.100.7:4000") -> Record:
    """Probes that were answered until 1.0 and from 3.0 to 5.0, seen as `after` then."""
    lines: list[dict[str, object]] = [
        {"t": 0.0, "kind": "start"},
        {"t": 1.0, "kind": "udp", "n": 1, "sent": 1.0, "seen": "198.51.100.7:4000"},
        {"t": 3.0, "kind": "lost", "n": 2, "sent": 1.01},
        {"t": 3.0, "kind": "udp", "n": 3, "sent": 3.0, "seen": after},
        {"t": 5.0, "kind": "udp", "n": 4, "sent": 5.0, "seen": after},
    ]
    return summarise([*lines, *(event for events in flows for event in events)])


def test_a_flow_survives_if_data_came_after_the_takeover() -> None:
    record = a_takeover(flow_events("echo-1", 0.5, 4.5), flow_events("echo-2", 0.5, 0.9))
    assert record.survived() == (2, 3)  # echo-1 and the UDP exchange
    assert record.survived(since=4.8) == (1, 3)
    assert record.summary()["survived"] == 2
    assert record.longest_pause == pytest.approx(1.99)


def test_the_takeover_is_the_last_outage_that_a_flow_can_feel() -> None:
    record = a_takeover(flow_events("echo-1", 0.5, 4.0), flow_events("echo-2", 0.5, 4.7))
    assert replace(record, outages=(*record.outages, Outage(4.2, 4.5, 30), Outage(4.8, 4.9, 10))).survived() == (2, 3)


def test_a_pause_is_the_longest_that_was_felt_and_has_ended() -> None:
    def exchange(pattern: str) -> Any:
        sent = [{"n": at, "sent": at / 10, "t": at / 10, "seen": "198.51.100.7:4000"} for at in range(len(pattern))]
        events = [{**each, "kind": "udp" if sign == "+" else "lost"} for each, sign in zip(sent, pattern, strict=True)]
        return summarise([*events, {"t": 9.0, "kind": "mark", "label": "much later"}]).flows[0]

    flow = exchange("+-+---+-----+---")
    assert (flow.gaps, flow.largest_gap) == (((0.3, 0.6), (0.7, 1.2)), pytest.approx(0.5))
    assert (flow.alive, flow.error) == (True, None)
    assert [exchange(pattern).alive for pattern in ("--", "+" + "-" * 16)] == [False, False]


def test_from_a_moment_on_only_the_flows_count_that_were_open_then() -> None:
    closed = {"t": 0.8, "kind": "flow", "flow": "closed", "event": "closed", "error": "reset"}
    opening, *late = flow_events("late", 1.5)
    events = [*flow_events("open", 0.5, 2.0), *flow_events("closed", 0.5), closed, {**opening, "t": 0.5}, *late]
    assert [flow.name for flow in summarise(from_moment(events, 1.0)).flows] == ["open"]


def test_data_before_the_takeover_is_no_survival_however_late_the_record_ends() -> None:
    lines: list[dict[str, object]] = [
        {"t": 1.0, "kind": "udp", "n": 1, "sent": 1.0, "seen": "198.51.100.7:4000"},
        {"t": 2.0, "kind": "lost", "n": 2, "sent": 1.01},
        *flow_events("echo-1", 0.5, 0.99),
        {"t": 1.4, "kind": "udp", "n": 3, "sent": 1.39, "seen": "198.51.100.7:4000"},
        {"t": 1.5, "kind": "end", "cpu": 0.1},
    ]
    record = summarise(lines)
    assert {flow.name: flow.alive for flow in record.flows} == {"echo-1": True, "udp": True}
    assert record.survived() == (0, 2)  # the record ends too early to tell


def test_nothing_survives_an_outage_without_an_end() -> None:
    lines = [
        {"t": 1.0, "kind": "udp", "n": 1, "sent": 1.0, "seen": "198.51.100.7:4000"},
        *flow_events("echo-1", 0.5, 1.4),
        {"t": 1.5, "kind": "lost", "n": 2, "sent": 1.01},
    ]
    assert summarise(lines).survived() == (0, 2)


def test_a_flow_that_was_never_opened_is_counted_and_dead() -> None:
    opening: dict[str, object] = {"t": 0.1, "kind": "flow", "flow": "echo-1", "event": "opening"}
    record = a_takeover([opening])
    assert record.survived() == (1, 2)
    assert record.flows[0].opened is None


def test_a_udp_exchange_dies_with_its_port() -> None:
    record = a_takeover(after="198.51.100.7:4001")
    (flow,) = record.flows
    assert (flow.alive, flow.error) == (False, "seen as 198.51.100.7:4000, then as 198.51.100.7:4001")
    assert record.survived() == (0, 1)


def test_patience_covers_the_doubling_of_tcp() -> None:
    assert recovery_timeout(20.0) > 20.0


def test_traffic_is_established_after_three_seconds_without_a_loss_or_a_young_or_dead_flow() -> None:
    old = flow_events("echo-1", 0.5, 4.5)
    assert [is_established(a_takeover(old), now) for now in (4.0, 4.1)] == [False, True]  # one was lost at 1.01
    for other in (flow_events("echo-2", 2.5, 4.5), flow_events("echo-2", 0.5)):
        assert not is_established(a_takeover(old, other), 5.0)


def test_a_fault_is_over_when_the_last_outage_is_and_packets_are_answered() -> None:
    record = a_takeover()
    assert [has_recovered(record, now) for now in (9.9, 10.0)] == [False, True]
    assert not has_recovered(replace(record, outages=(*record.outages, Outage(4.0, 4.9, 90))), 10.0)
    assert not has_recovered(replace(record, probes=tuple(probes("++-"))), 10.0)
    assert [has_recovered(replace(record, outages=()), now) for now in (5.9, 6.0)] == [False, True]


@pytest.mark.parametrize("offset", [0, 1, BLOCK_BYTES - 1, BLOCK_BYTES, 5 * BLOCK_BYTES + 3])
@pytest.mark.parametrize("length", [0, 1, BLOCK_BYTES, 3 * BLOCK_BYTES + 5])
def test_the_content_of_a_download_follows_from_the_offset(offset: int, length: int) -> None:
    assert content(offset, length) == content(0, offset + length)[offset:]


@pytest.mark.parametrize(
    "second",
    [
        pytest.param(content(2 * BLOCK_BYTES, BLOCK_BYTES), id="a block is missing"),
        pytest.param(content(0, BLOCK_BYTES), id="a block comes twice"),
        pytest.param(content(BLOCK_BYTES, BLOCK_BYTES - 1) + b"!", id="a byte is wrong"),
    ],
)
def test_wrong_bytes_end_a_download(tmp_path: Path, second: bytes) -> None:
    log = Log(tmp_path / "record.jsonl")
    flow = BulkFlow("bulk", log)
    transport = Mock(spec=asyncio.Transport)
    flow.connection_made(transport)
    flow.data_received(content(0, BLOCK_BYTES))
    flow.data_received(second)
    log.flush()
    transport.abort.assert_called_once_with()
    (told,) = read(tmp_path / "record.jsonl").flows
    assert (told.alive, told.error) == (False, f"ValueError: wrong data from byte {BLOCK_BYTES} on")


# --- client and servers, in memory ------------------------------------------------------------------------------------

Play = Callable[..., list[dict[str, Any]]]


@pytest.fixture
def play(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Play:
    """What the client writes down in a network, with these options. It begins at 100 s."""
    file, addresses = tmp_path / "record.jsonl", ["192.0.2.1", "192.0.2.2"]

    def played(network: Network, options: str) -> list[dict[str, Any]]:
        async def both(of_client: Any) -> None:
            serving = asyncio.create_task(server.serve(addresses, bulk_rate=2.0))
            await asyncio.sleep(0)
            await of_client
            await asyncio.sleep(0.01)
            assert not serving.done()

        for kind in (server.Download, server.Bulk):
            monkeypatch.setattr(kind, "peers", set())
        monkeypatch.setattr(client, "time", SimpleNamespace(monotonic=network.time, process_time=lambda: 0.1))
        monkeypatch.setattr(client, "socket", Mock(socket=Socket))
        monkeypatch.setattr(sys, "argv", ["client", str(file), *addresses, *options.split()])
        file.write_text('{"t": 99.0, "kind": "mark", "label": "before"}\n')
        with asyncio.Runner(loop_factory=lambda: network) as runner:
            monkeypatch.setattr(asyncio, "run", lambda of_client: runner.run(both(of_client)))
            client.main()
        assert network.errors == []
        assert server.Download.peers == server.Bulk.peers == set()
        return parse(file.read_text())

    return played


def test_calm_traffic_is_written_down_once_and_behind_what_was_there(play: Play) -> None:
    network = Network()
    events = play(network, "--seconds 2.555")
    record = summarise(events)
    assert (record.sent, record.lost, record.connects_ok, record.connects_failed) == (256, 0, 26, 0)
    assert (record.survived(since=102.4), record.longest_pause, record.icmp_errors) == ((22, 22), 0, None)
    assert (record.mark("before"), record.egress_addresses()) == (99.0, ["198.51.100.7"])
    assert {each.seen for each in (*record.probes, *record.connects)} == {"198.51.100.7:4000"}
    assert not any(end.is_open for end in network.ends)
    told = [event["event"] for event in events if event.get("flow") == "echo-1"]
    assert told == ["opening", "open", "alive", "alive", "alive"]  # each second, and at the end
    bulk = record.flows[-2]
    assert (bulk.summary()["name"], bulk.summary()["bytes"]) == ("bulk", pytest.approx(2.555 * 2e6 / 8, rel=0.02))
    assert len(bulk.arrivals) == pytest.approx(25, abs=4)


def test_the_client_sends_the_configured_traffic(play: Play) -> None:
    options = "--seconds 0.99 --udp-interval 0.1 --tcp-interval 0.5 --echo-flows 1 --download-flows 2 --no-bulk"
    record = summarise(play(Network(), options))
    assert (record.sent, record.connects_ok) == (10, 2)
    assert [flow.name for flow in record.flows] == ["echo-1", "download-1", "download-2", "udp"]


def test_a_break_is_an_outage_and_a_pause_of_each_flow(play: Play) -> None:
    events = play(Network(dark=(100.505, 103.005)), "--seconds 4 --renew 3")
    record = summarise(events)
    assert record.outages == (Outage(pytest.approx(100.51), pytest.approx(103.012), 250),)
    assert [flow.largest_gap for flow in record.flows] == pytest.approx([2.55] * 22, abs=0.1)
    assert (record.survived(), record.connects_failed) == ((22, 22), 25)
    assert [each["t"] - each["sent"] for each in events if each["kind"] == "lost"][:9] == pytest.approx([2] * 9, 0.01)
    passing = next(each["t"] for each in events if each["kind"] == "end") - 100 - 2.5
    assert (
        record.flows[-2].summary()["bytes"] < passing * 2e6 / 8 + 2 * server.MAX_BUFFER_BYTES
    )  # it is not made up for


def test_probes_without_a_reply_at_the_end_count_as_lost(play: Play) -> None:
    record = summarise(play(Network(dark=(100.505, 200)), "--seconds 0.995"))
    assert record.outages == (Outage(pytest.approx(100.51), None, 49),)


def test_flows_that_a_nat_has_forgotten_are_reported_and_reopened(play: Play) -> None:
    network = Network(dark=(100.505, 101), forgets=True)
    record = summarise(play(network, "--seconds 8 --renew 2 --echo-flows 1 --download-flows 1"))
    assert record.died() == ["echo-1: no data", "download-1: no data", "bulk: no data"]
    assert [flow.last_data for flow in record.flows[:3]] == pytest.approx([100.5] * 3, abs=0.1)
    assert {flow.name for flow in record.flows if flow.alive} == {"echo-1/2", "download-1/2", "bulk/2", "udp"}
    assert not any(end.is_open for end in network.ends if isinstance(end.protocol, client.Flow))


def test_flows_are_not_given_up_during_an_outage_or_before_they_could_retransmit(play: Play) -> None:
    """After an outage of 14 s, TCP sends again at 26 s. The trial's limit of 20 s reported its connections as dead."""
    network = Network(dark=(100.505, 104), forgets=True)
    options = "--renew 2 --echo-flows 1 --download-flows 0 --no-bulk"
    events = play(network, f"--seconds 15 {options}")
    [closed] = [each["t"] for each in events if each.get("event") == "closed"]
    assert 0 <= closed - (104 + recovery_timeout(3.5)) < 1.5


def test_a_flow_that_its_server_has_closed_is_reported_and_reopened(play: Play) -> None:
    network = Network()
    network.call_later(0.55, lambda: next(end for end in network.ends if end.is_open).other.close())
    events = play(network, "--seconds 1.5 --renew 20 --echo-flows 1 --download-flows 0 --no-bulk")
    closed, renewed, _udp = summarise(events).flows
    assert (closed.error, closed.last_data) == ("closed by the peer", pytest.approx(100.502))
    assert (renewed.name, renewed.alive) == ("echo-1/2", True)
    told = [event["event"] for event in events if event["kind"] == "flow" and event["event"] != "alive"]
    assert told == ["opening", "open", "closed", "opening", "open"]


@pytest.mark.parametrize(("dark_until", "came"), [(101, True), (200, False)])
def test_an_icmp_error_is_asked_for_until_one_comes(play: Play, dark_until: float, came: bool) -> None:
    record = summarise(play(Network(dark=(0, dark_until)), "--seconds 2.5 --icmp"))
    assert (record.icmp_errors, record.longest_pause < 1.1) == (came, True)


# --- real packets -----------------------------------------------------------------------------------------------------


@pytest.fixture
def fabric() -> Iterator[Fabric]:
    with Fabric(NAME) as made:
        with_pair(made)
        yield made


def seconds_from_now(seconds: float) -> float:
    return time.monotonic() + seconds


@pytest.mark.root
def test_calm_traffic_loses_nothing_and_costs_little(fabric: Fabric, tmp_path: Path) -> None:
    traffic = Traffic(fabric, tmp_path / "record.jsonl")
    traffic.start(seconds_from_now(30))
    traffic.wait_until_established(seconds_from_now(30))
    record = traffic.stop()
    assert (record.lost, record.outages, record.connects_failed) == (0, (), 0)
    assert record.connects_ok >= 20
    assert record.egress_addresses() == [ELASTIC]
    assert record.survived() == (22, 22)
    seconds = record.probes[-1].sent - record.probes[0].sent
    stalled = sum(end - start for start, end in record.stalls)
    bulk = next(flow for flow in record.flows if flow.name == "bulk")
    assert bulk.arrivals[-1][1] > 0.2 * seconds * 20e6 / 8
    assert record.sent == pytest.approx(seconds * 100, rel=0.2, abs=stalled * 100)
    assert record.cpu_seconds is not None
    assert record.cpu_seconds / seconds < 0.5  # 0.05 on an idle machine
    assert namespaces.processes([fabric.namespace("client"), fabric.internet_netns]) == []


@pytest.mark.root
def test_the_servers_have_a_higher_priority_than_other_sessions(fabric: Fabric, tmp_path: Path) -> None:
    with Traffic(fabric, tmp_path / "record.jsonl") as traffic:
        traffic.start(seconds_from_now(30))
        assert_prioritized(fabric.internet_netns)


@pytest.mark.root
def test_a_move_is_measured(fabric: Fabric, tmp_path: Path) -> None:
    traffic = Traffic(fabric, tmp_path / "record.jsonl")
    traffic.start(seconds_from_now(30))
    traffic.wait_until_flowing(seconds_from_now(20), since=traffic.mark("before"))
    cut = traffic.mark("cut")
    fabric.power_cut("a")
    with pytest.raises(TrafficError, match="no 5 answered probes in a row until"):
        traffic.wait_until_flowing(seconds_from_now(0.5), since=cut)
    fabric.unplug(FLOATING_INTERFACE.id)
    fabric.plug(FLOATING_INTERFACE, "b", "ens6")
    become_nat(fabric.namespace("b"))
    restored = traffic.mark("restored")
    flowing = traffic.wait_until_flowing(seconds_from_now(20), since=cut)
    record = traffic.stop()
    (outage,) = record.since(cut)
    assert outage.end is not None
    # The client's figures are those of the hands that cut and restored, but for what a busy machine makes of them.
    assert cut - 0.5 < outage.start < cut + 0.5
    assert outage.end == flowing < restored + 1.0
    assert outage.lost == pytest.approx((outage.end - outage.start) * 100, rel=0.5)
    assert record.egress_addresses() == [ELASTIC]
    assert any(not connect.ok and connect.start > cut - 1 for connect in record.connects)


@pytest.mark.root
def test_long_connections_live_through_a_short_break(fabric: Fabric, tmp_path: Path) -> None:
    settings = TrafficSettings(echo_flows=2, download_flows=2)
    traffic = Traffic(fabric, tmp_path / "record.jsonl", settings=settings)
    traffic.start(seconds_from_now(30))
    traffic.wait_until_open(seconds_from_now(20))
    fabric.isolate("a", from_={"internet"})
    with pytest.raises(TrafficError):
        traffic.wait_until_flowing(seconds_from_now(0.4), since=traffic.mark("break"))
    fabric.heal()
    healed = traffic.mark("healed")
    traffic.wait_for_flows(seconds_from_now(recovery_timeout(0.4)), since=healed)
    record = traffic.stop()
    assert record.survived() == (6, 6)
    assert all(0.3 < flow.largest_gap < 3 for flow in record.flows)
    assert [round(outage.milliseconds or 0, -2) for outage in record.outages] in ([400.0], [500.0])


@pytest.mark.root
def test_a_dead_connection_is_reported(fabric: Fabric, tmp_path: Path) -> None:
    traffic = Traffic(fabric, tmp_path / "record.jsonl")
    traffic.start(seconds_from_now(30))
    traffic.wait_until_open(seconds_from_now(20))
    # Another host without the tables of the first: what the server pushes finds no way back to the client.
    fabric.unplug(FLOATING_INTERFACE.id)
    fabric.plug(FLOATING_INTERFACE, "b", "ens6")
    become_nat(fabric.namespace("b"))
    moved = traffic.mark("moved")
    traffic.wait_until_flowing(seconds_from_now(20), since=moved, probes=200)
    record = traffic.stop()
    alive = {flow.name: flow.alive for flow in record.flows}
    assert not alive["bulk"]
    assert not any(alive[f"download-{number}"] for number in range(1, 11))


@pytest.mark.root
def test_the_client_ends_when_its_parent_is_gone(fabric: Fabric, tmp_path: Path) -> None:
    child = os.fork()
    if child == 0:  # the parent of servers and client, which is killed
        try:
            Traffic(fabric, tmp_path / "record.jsonl").start(seconds_from_now(30))
            time.sleep(60)
        finally:
            os._exit(1)
    spaces = [fabric.namespace("client"), fabric.internet_netns]

    def alive() -> list[int]:
        return namespaces.processes(spaces)

    wait_until("servers and client run", lambda: len(alive()) == 2, 10, lambda: str(alive()))
    os.kill(child, signal.SIGKILL)
    os.waitpid(child, 0)
    wait_until("they ended with their parent", lambda: not alive(), 10, lambda: str(alive()))


@pytest.mark.root
def test_a_stalled_server_drops_no_probe() -> None:
    probes = 8 * round(client.REPLY_TIMEOUT_SECONDS / TrafficSettings().udp_interval)  # of eight clients

    async def count_queued() -> int:
        loop = asyncio.get_running_loop()
        transport, _echo = await loop.create_datagram_endpoint(server.UdpEcho, local_addr=("127.0.0.1", 0))
        with closing(transport), transport.get_extra_info("socket").dup() as receiver:
            with socket.socket(type=socket.SOCK_DGRAM) as sender:  # the event loop does not run meanwhile
                for _ in range(probes):
                    sender.sendto(bytes(8), receiver.getsockname())
            queued = 0
            while select.select([receiver], [], [], 0.5)[0]:
                receiver.recv(8)
                queued += 1
            return queued

    assert asyncio.run(count_queued()) == probes


def answer_waiting_probes(count: int, fails: int = -1) -> list[int]:
    """Return how many probes the server has answered after each turn of its loop. It cannot answer probe `fails`."""

    async def count_replies() -> list[int]:
        loop = asyncio.get_running_loop()
        transport, _echo = await loop.create_datagram_endpoint(server.UdpEcho, local_addr=("127.0.0.1", 0))
        with closing(transport), socket.socket(type=socket.SOCK_DGRAM) as sender:
            for number in range(count):
                size = MAX_DATAGRAM_BYTES if number == fails else 8  # the reply is longer, so its send fails
                sender.sendto(bytes(size), transport.get_extra_info("sockname"))
            totals = []
            replies = 0
            for _turn in range(count + 1):
                await asyncio.sleep(0)
                while select.select([sender], [], [], 0)[0]:
                    sender.recv(64)
                    replies += 1
                totals.append(replies)
            return [total for total in dict.fromkeys(totals) if total]

    return asyncio.run(count_replies())


def test_the_server_answers_all_waiting_probes_in_one_turn() -> None:
    assert answer_waiting_probes(50) == [50]


def test_a_failed_reply_does_not_end_the_batch() -> None:
    assert answer_waiting_probes(50, fails=10) == [49]


def test_a_flood_of_probes_leaves_turns_for_the_tcp_flows(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "MAX_BATCH_PROBES", 19)  # after the one that asyncio has read
    assert answer_waiting_probes(50) == [20, 40, 50]


def test_the_server_runs_as_long_as_it_is_asked_to() -> None:
    network = Network()
    began = network.now
    with asyncio.Runner(loop_factory=lambda: network) as runner:
        runner.run(server.serve([], bulk_rate=2.0, seconds=7.0))
    assert network.now - began == pytest.approx(7.0)


@pytest.mark.root
def test_the_client_ends_by_itself(fabric: Fabric, tmp_path: Path) -> None:
    traffic = Traffic(fabric, tmp_path / "record.jsonl", settings=TrafficSettings(maximum=0.5))
    traffic.start(seconds_from_now(30))
    with pytest.raises(TrafficError, match="ended with 0"):
        traffic.wait_until_flowing(seconds_from_now(5), since=time.monotonic() + 3)
    assert traffic.stop().lost == 0
