# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Synthetic histories for the checker's tests: a valid failover, and a valid case without a failover."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

from tests.faults.case import Expect
from tests.faults.history import Event, closed

A, B = "i-a", "i-b"
ADDRESS = "198.51.100.1"
SPANS = {"detection": 1.5, "move": 1.26, "monitor": 5.0, "retry": 60.0, "boot": 60.0, "fence": 0.0}
TIMEOUTS = {
    "eni start": 180.0,
    "eni stop": 60.0,
    "eni monitor": 20.0,
    "fence monitor": 60.0,
    "gone monitor": 60.0,
    "watch monitor": 20.0,
}
TAKEOVER = Expect(least_moves=1, most_moves=1, holder="peer", outage=("detection", "move"))
# In all histories, the fault lasts from 10 s to 20 s, and the cluster is healthy at 25 s.
STEADY, FAULT, HEALED, SOUND, OVER = 8.0, 10.0, 20.0, 25.0, 27.0


def keep(expect: Expect | None = None, fault: str = "cut_ring") -> list[Event]:
    """Return a history in which node a stays active."""
    events = [
        *_frame(expect or Expect(), fault, ended_on=A),
        path(A, 0.0, True),
        path(B, 0.0, False),
        operation(A, 12.0, "monitor", 0, began=None),
    ]
    return whole(events)


def takeover(expect: Expect = TAKEOVER) -> list[Event]:
    """Return a history in which node a loses power at 10 s, and b is active from 13 s."""
    events = [
        *_frame(expect, "power_cut", ended_on=B),
        path(A, 0.0, True),
        path(B, 0.0, False),
        call(B, 11.7, "DetachNetworkInterface"),
        path(A, 12.2, False),
        {"t": 12.21, "kind": "attachment", "instance": None},
        call(B, 12.3, "AttachNetworkInterface", InstanceId=B),
        {"t": 12.8, "kind": "attachment", "instance": B},
        path(B, 13.0, True),
        operation(B, 13.1, "start", 0, began=11.6),
        outage(10.01, 13.02, 301),
        operation(A, 23.0, "probe", 7, began=22.9),
    ]
    return whole(events)


def fenced(target: str = B, expect: str = "standby") -> list[Event]:
    """Return a history in which a stays active. A node is fenced at 12 s, and the operator starts it at 21 s."""
    asker = A if target == B else B
    return whole(
        [
            *keep(Expect(fenced=expect)),
            stop_call(asker, 12.0, target),
            power(target, 12.5, on=False),
            power(target, 21.0, on=True),
        ]
    )


def stop_call(host: str, t: float, target: str) -> Event:
    return call(host, t, "StopInstances", **{"InstanceId.1": target, "Force": "true"})


def power(host: str, t: float, on: bool) -> Event:
    return {"t": t, "kind": "power", "instance": host, "on": on}


def path(host: str, t: float, live: bool, late: float = 0.01) -> Event:
    return {
        "t": t, "kind": "path", "host": host, "after": t - late, "link": live, "address": live, "forwarding": live,
    }  # fmt: skip


def call(host: str, t: float, action: str, outcome: str = "ok", **params: str) -> Event:
    mutates = not action.startswith("Describe") and outcome in ("ok", "dropped-after")
    return {
        "t": t, "kind": "call", "host": host, "service": "ec2", "action": action, "params": params,
        "outcome": outcome, "duration": 0.02, "mutates": mutates,
    }  # fmt: skip


def operation(
    host: str, t: float, task: str, rc: int | None, began: float | None, resource: str = "eni", result: str = ""
) -> Event:
    return {
        "t": t, "kind": "operation", "host": host, "resource": resource, "task": task, "began": began, "rc": rc,
        "result": result,
    }  # fmt: skip


def outage(began: float, ended: float | None, lost: int) -> Event:
    return {"t": began, "kind": "outage", "began": began, "ended": ended, "lost": lost}


def whole(events: list[Event]) -> list[Event]:
    """Sort, count and close the events as the observer does, and derive the clients' losses from the outages."""
    events = [event for event in events if event["kind"] not in ("end", "called")]
    calls = sum(event["kind"] == "call" for event in events)
    events.append({"t": OVER + 1, "kind": "called", "count": calls})
    for event in events:
        if event["kind"] == "client":
            own = [each for each in events if each["kind"] == "outage" and each.get("service") == event.get("service")]
            own = [each for each in own if each.get("ipv6") == event.get("ipv6")]
            event["lost"] = sum(each["lost"] for each in own)
    return closed(sorted(events, key=lambda event: (event["kind"] != "run", event["t"])))


def changed(events: list[Event], kind: str, number: int = 0, **fields: Any) -> list[Event]:
    """Return the history with changed fields in one event."""
    chosen = [event for event in events if event["kind"] == kind][number]
    return whole([{**event, **fields} if event is chosen else event for event in events])


def without(events: list[Event], kind: str, **fields: Any) -> list[Event]:
    """Return the history without the events of this kind that have these fields."""

    def goes(event: Event) -> bool:
        return event["kind"] == kind and all(event.get(name) == value for name, value in fields.items())

    return whole([event for event in events if not goes(event)])


def _frame(expect: Expect, fault: str, ended_on: str) -> list[Event]:
    """Return the events that every history has."""
    phases = {
        "steady": STEADY, "fault": FAULT, "healed": HEALED, "sound": SOUND, "clean": SOUND, "over": OVER,
    }  # fmt: skip
    events: list[Event] = [
        {
            "t": 0.0, "kind": "run", "case": "by-hand", "title": "made by hand", "row": "H1", "fencing": "off",
            "traffic": True, "forget": False, "holder": A, "standby": B, "spans": SPANS, "timeouts": TIMEOUTS,
            "expect": asdict(expect),
        },
        {"t": 0.0, "kind": "attachment", "instance": A},
        *({"t": t, "kind": "phase", "name": name} for name, t in phases.items()),
        {"t": FAULT, "kind": "inject", "number": 1, "do": fault, "at": "holder", "hosts": [A], "options": {}},
        {"t": HEALED, "kind": "heal", "number": 1},
        {
            "t": OVER, "kind": "client", "began": 1.0, "ended": OVER, "sent": 2600, "lost": 0, "flows": 21,
            "survived": 21, "died": [], "stalls": [], "egress": [ADDRESS], "elastic_ip": ADDRESS,
        },
        {"t": OVER + 1, "kind": "searched", "secrets": 11, "lines": 100, "commands": 30, "files": 2000},
    ]  # fmt: skip
    for host in (A, B):
        events.append({"t": OVER, "kind": "journal", "host": host, "lines": 50, "begins": True})
        events.append(
            {
                "t": OVER + 1, "kind": "state", "host": host, "online": ["a", "b"], "eni_on": [ended_on[-1]],
                "watchers": 2, "failures": [], "whole": True, "unmonitored": [],
            }
        )  # fmt: skip
    return events
