# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a round of a trial reads only its own part of the record, with the same result as from all of it."""

from __future__ import annotations

import json
import threading
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._impl import trial_traffic as implementation
from ansible_collections.evernat.aws.plugins.module_utils._traffic import excerpts
from ansible_collections.evernat.aws.plugins.module_utils._traffic.record import parse
from ansible_collections.evernat.aws.plugins.modules import trial_traffic

from tests.support.plugins.fake_module import Module
from tests.support.virtual_time import VirtualClock

BEGIN, END = 1000, 1060  # the client's clock
FAULT = END - 20.35
SEEN = "198.51.100.7:4000"
USED_BEFORE_A_FAULT = ("settled", "moment", "icmp_errors", "died", "addresses")


def flow(name, event, moment, **values):
    return {"t": moment, "kind": "flow", "flow": name, "event": event, **values}


def alive(name, begin=BEGIN, end=END):
    opening = [flow(name, "opening", begin), flow(name, "open", begin + 0.1)]
    return opening + [flow(name, "alive", second + 0.5, last=second + 0.5) for second in range(begin, end)]


def probes(begin=BEGIN, end=END, seen=SEEN):
    return [
        {"t": number / 10 + 0.01, "kind": "udp", "n": number, "sent": number / 10, "seen": seen}
        for number in range(begin * 10, end * 10)
    ]


def outage(begin, end):
    lost = [
        {"t": each["sent"] + 2, "kind": "lost", "n": each["n"], "sent": each["sent"]} for each in probes(begin, end)
    ]
    return [*probes(end=begin), *lost, *probes(begin=end)]


def closed(name, moment):
    return [*alive(name, end=moment), flow(name, "closed", moment, last=moment, error="reset")]


def icmp(*results):
    return [{"t": BEGIN + number, "kind": "icmp", "came": came} for number, came in enumerate(results)]


HISTORIES = {
    "steady": [*probes(), *icmp(False, False, True)],
    "no ICMP errors": [*probes(), *icmp(*[False] * 60)],
    "earlier outage": outage(1005, 1008),
    "outage": outage(1043, 1046),
    "outage without an end": outage(1043, END),
    "earlier change of the source": [*probes(end=1010), *probes(begin=1010, seen="198.51.100.8:4000")],
    "flow that never opened": [*probes(), flow("echo-2", "opening", BEGIN)],
    "flow that closed earlier": [*probes(), *closed("echo-2", 1010)],
    "flow that was renewed": [*probes(), *closed("echo-2", 1010), *alive("echo-2/2", begin=1011)],
    "flow that stalled earlier": [*probes(), *alive("echo-2", end=1010)],
    "flow that closes": [*probes(), *closed("echo-2", 1045)],
}


def as_text(events):
    return "".join(f"{json.dumps(event)}\n" for event in sorted(events, key=lambda event: event["t"]))


@pytest.fixture
def record(tmp_path):
    return tmp_path / "record.jsonl"


@pytest.fixture
def run_module(record, monkeypatch):
    """Run the module on a finished record, without the wait for it to grow."""
    monkeypatch.setattr(
        trial_traffic, "run", lambda read, since, *_: implementation.evaluate(implementation.parse(read()), since)
    )
    server = excerpts.create_server(record, "127.0.0.1", 0)
    threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
    url = f"http://127.0.0.1:{server.server_port}/record.jsonl"
    with server:
        yield lambda since: Module({}).run(trial_traffic, url=url, since=since, timeout=0)
        server.shutdown()


@pytest.mark.parametrize("history", HISTORIES)
def test_the_results_are_those_of_the_whole_record(history, record, run_module):
    text = as_text([*alive("echo-1"), *HISTORIES[history]])
    record.write_text(text)
    for since in (FAULT, BEGIN + 0.5, 0.0):
        assert run_module(since) == implementation.evaluate(parse(text), since)
    result = run_module(None)
    expected = implementation.evaluate(parse(text), None)
    assert [result[key] for key in USED_BEFORE_A_FAULT] == [expected[key] for key in USED_BEFORE_A_FAULT]
    assert result["probes"] > 0


@pytest.mark.parametrize("since", [None, FAULT])
def test_a_node_parses_only_the_current_round(since, record, run_module):
    record.write_text(as_text([*alive("echo-1", BEGIN - 600), *probes(BEGIN - 600)]))
    with mock.patch.object(implementation, "parse", wraps=parse) as spy:
        assert run_module(since)["settled"]
    assert spy.call_args.args[0].count("\n") < 250  # of 7,262 lines: 11 a second since the fault, and three states


def test_the_server_parses_each_line_once_and_waits_for_its_end(record):
    text = as_text([*alive("echo-1"), *probes()]).encode()
    index = excerpts.Excerpts(record)
    with mock.patch.object(json, "loads", wraps=json.loads) as loads:
        for length in (0, 10, 1000, 1000, len(text) - 1, len(text)):
            record.write_bytes(text[:length])
            assert index.read(0.0) == text[: text.rfind(b"\n", 0, length) + 1]
    assert loads.call_count == text.count(b"\n")


def test_a_client_that_has_not_started_has_no_traffic(run_module, monkeypatch):
    monkeypatch.setattr(trial_traffic, "run", implementation.run)
    monkeypatch.setattr(trial_traffic, "MonotonicClock", VirtualClock)
    assert "has not recorded anything" in run_module(None)["msg"]
