# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the wait conditions and statistics of the trial_traffic module."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from http.client import IncompleteRead
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._impl.trial_traffic import ClientError, run

SEEN = "198.51.100.7:4000"


class Clock:
    """Seconds pass only while somebody sleeps."""

    def __init__(self) -> None:
        self.time = 0.0

    def now(self) -> float:
        return self.time

    def sleep(self, seconds: float) -> None:
        self.time += seconds


class Client:
    """A client that has sent a packet every 10 ms since 0.0; those sent while `dark` (from, to, ...) were lost."""

    def __init__(
        self, clock: Clock, dark: tuple[float, ...] = (0.0, 0.0), dies: bool = False, age: float = 10.0
    ) -> None:
        self.clock, self.dark, self.dies, self.age = clock, dark, dies, age

    def read(self) -> str:
        lines = [json.dumps(event) for event in self.events(self.age + self.clock.now())]
        return "\n".join([*lines, '{"t": 1, "ki'])

    def events(self, now: float) -> Iterator[dict[str, Any]]:
        flow = {"kind": "flow", "flow": "echo-1"}
        yield {**flow, "t": 0.0, "event": "opening"}
        yield {**flow, "t": 0.0, "event": "open"}
        yield {"t": now, "kind": "icmp", "came": True}
        for number in range(round(now * 100)):
            sent = number / 100
            if any(start <= sent < end for start, end in zip(self.dark[::2], self.dark[1::2])):
                yield {"t": sent + 2, "kind": "lost", "n": number, "sent": sent}
            else:
                yield {"t": sent + 0.001, "kind": "udp", "n": number, "sent": sent, "seen": SEEN}
        if self.dies and now > self.dark[0]:
            yield {**flow, "t": self.dark[0], "event": "closed", "last": self.dark[0], "error": "reset"}
        else:
            yield {**flow, "t": now, "event": "alive", "last": now}


def told(since: float | None, timeout: float = 60.0, **client: Any) -> tuple[dict[str, Any], float]:
    """The module's result, and how long it took."""
    clock = Clock()
    return run(Client(clock, **client).read, since, timeout, clock), clock.now()


def test_it_waits_until_the_connections_are_old_enough_to_be_replicated() -> None:
    result, took = told(None, age=1.0)
    assert result["settled"]
    assert took == pytest.approx(2.0)
    assert result["moment"] == pytest.approx(3.0, abs=0.01)


def test_an_outage_is_reported_once_the_connections_had_time_to_resume() -> None:
    result, took = told(10.0, dark=(11.0, 15.0))
    assert took == pytest.approx(15 + 4 + 5 - 10, abs=1.1)
    assert (result["outage_ms"], result["probes_lost"]) == (4001, 400)
    assert (result["connections"], result["connections_alive"], result["died"]) == (2, 2, [])
    assert (result["probes"], result["longest_pause_ms"]) == (round(took * 100), 4001)
    assert result["icmp_errors"] is True
    assert result["addresses"] == ["198.51.100.7"]
    assert [good for _start, _end, good in result["answers"]] == [True, False, True]
    assert result["answers"][1][:2] == [1.0, pytest.approx(4.99)]


def test_earlier_traffic_is_not_evaluated() -> None:
    result, _log = told(10.0, dark=(2.0, 6.0))
    assert (result["outage_ms"], result["probes_lost"]) == (0, 0)


def test_a_dead_connection_is_named() -> None:
    result, _log = told(10.0, dark=(11.0, 12.0), dies=True)
    assert (result["connections"], result["connections_alive"], result["died"]) == (2, 1, ["echo-1: reset"])


def test_an_outage_without_an_end_has_no_length() -> None:
    result, took = told(10.0, timeout=20.0, dark=(11.0, 1e6))
    assert (result["settled"], result["outage_ms"], took) == (False, None, 20.0)


@pytest.mark.parametrize(("end", "length"), [(15.0, pytest.approx(3000, abs=20)), (1e6, None)])
def test_two_outages_are_reported_together(end: float, length: Any) -> None:
    assert told(10.0, timeout=20.0, dark=(11.0, 12.0, 13.0, end))[0]["outage_ms"] == length


def test_a_client_that_is_not_there_yet_is_waited_for() -> None:
    clock = Clock()
    client = Client(clock)
    result = run(lambda: client.read() if clock.now() > 5 else "", None, 60.0, clock)
    assert (result["settled"], clock.now()) == (True, 7.0)


def test_a_client_that_never_starts_is_an_error_after_the_timeout() -> None:
    clock = Clock()
    with pytest.raises(ClientError, match="has not recorded anything"):
        run(lambda: "", None, 300.0, clock)
    assert clock.now() == 300.0


@pytest.mark.parametrize("since", [None, 10.0], ids=["before a fault", "after a fault"])
@pytest.mark.parametrize("timeout", [0.0, 120.0])
def test_a_record_that_no_longer_grows_is_no_measurement(since: float | None, timeout: float) -> None:
    record = Client(Clock(), age=18.0).read()
    clock = Clock()
    with pytest.raises(ClientError, match="has stopped recording"):
        run(lambda: record, since, timeout, clock)
    assert clock.now() == 20.0


@pytest.mark.parametrize("error", [None, ConnectionRefusedError(), TimeoutError(), IncompleteRead(b"")])
def test_a_client_that_dies_during_an_outage_does_not_report_it_as_endless(error: Exception | None) -> None:
    clock = Clock()
    client = Client(clock, dark=(11.0, 1e6))

    def read() -> str:
        if error and clock.now() > 3:
            raise error
        return as_text(client.events(min(10.0 + clock.now(), 13.0)))

    with pytest.raises(ClientError, match="does not respond" if error else "has stopped recording"):
        run(read, 10.0, 10.0, clock)


def test_a_running_client_may_be_unreachable_for_a_while() -> None:
    clock = Clock()
    client = Client(clock, dark=(11.0, 15.0))

    def read() -> str:
        if 2 < clock.now() < 21:
            raise TimeoutError
        return client.read()

    assert run(read, 10.0, 10.0, clock)["outage_ms"] == 4001


def as_text(events: Iterable[dict[str, Any]]) -> str:
    return "".join(f"{json.dumps(event)}\n" for event in events)


def run_with(event: dict[str, Any], since: float | None) -> dict[str, Any]:
    """Return the result for a running client whose record has this event too."""
    clock = Clock()
    client = Client(clock, age=20.0)
    return run(lambda: as_text([event]) + client.read(), since, 60.0, clock)


def test_a_client_that_has_exited_is_an_error() -> None:
    with pytest.raises(ClientError, match="has exited"):
        run_with({"t": 20.0, "kind": "end", "cpu": 1.0}, 10.0)


def test_a_client_that_was_frozen_during_the_fault_is_an_error() -> None:
    with pytest.raises(ClientError, match=r"was paused for 1\.1 s"):
        run_with({"t": 15.0, "kind": "stall", "seconds": 1.1}, 10.0)


@pytest.mark.parametrize(("end", "seconds", "since"), [(15.0, 0.9, 10.0), (9.0, 5.0, 10.0), (15.0, 5.0, None)])
def test_a_short_or_earlier_pause_is_no_error(end: float, seconds: float, since: float | None) -> None:
    assert run_with({"t": end, "kind": "stall", "seconds": seconds}, since)["settled"]
