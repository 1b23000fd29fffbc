# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Problem notifications: one node reports a lasting problem once, and again when it is resolved."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from evernat.cli import collect
from evernat.events import alert, delivery, spool
from evernat.health import catalog, collector, notify, troubles
from evernat.health.snapshot import Snapshot
from tests.support.node.recorded import seen, seen_in_zones

RULES = Path(__file__).parents[4] / "roles" / "monitoring" / "files" / "evernat.rules.yml"


class Pair:
    """Looks every 15 s, as the timer has it."""

    def __init__(self) -> None:
        self.now, self.memory = 1000.0, dict[str, Any]()

    def looks(self, seconds: int, *levels: str) -> list[str]:
        """What is told while troubles of these levels are there."""
        present = {level: {"event": notify.PROBLEM_EVENT, "level": level, "text": level} for level in levels}
        told = []
        for _unused in range(seconds // 15):
            self.memory, new = notify.advance_state(self.memory, present, self.now)
            self.now += 15
            told += [f"{event['event']} {event['level']}" for event in new]
        return told


def test_a_lasting_problem_and_its_end_are_each_sent_once() -> None:
    pair = Pair()
    assert pair.looks(30, "critical", "warning") == []  # a planned move
    assert pair.looks(60) == []
    assert pair.looks(60, "critical", "warning") == ["trouble critical"]
    assert pair.looks(600, "critical", "warning") == ["trouble warning"]
    assert pair.looks(45, "warning") == []
    assert pair.looks(600, "critical", "warning") == []  # it was away for a moment
    assert pair.looks(90) == ["trouble-over critical", "trouble-over warning"]
    assert pair.memory == {}


def test_short_recoveries_delay_a_warning_without_hiding_it() -> None:
    pair = Pair()
    rounds = [pair.looks(30, "critical", "warning") + pair.looks(30) for _unused in range(7)]
    assert rounds == [[], [], [], [], ["trouble warning"], [], []]


def test_the_end_of_a_trouble_has_no_remedy() -> None:
    memory = {"broken": {"told": True, "seen": 0.0, "event": {"text": "broken", "remedy": "mend it"}}}
    assert [event["remedy"] for event in notify.advance_state(memory, {}, notify.RESOLVE_AFTER_SECONDS)[1]] == [""]


def test_it_lasts_as_long_as_for_an_alert() -> None:
    times = dict(re.findall(r"alert: Evernat(Critical|Warning)\n.*\n\s+for: (\w+)", RULES.read_text()))
    assert times == {"Critical": "30s", "Warning": "2m"}
    assert notify.MIN_DURATION_SECONDS == {catalog.CRITICAL: 30, catalog.WARNING: 120}


def tellers(snapshots: dict[str, list[Snapshot]]) -> dict[str, list[str]]:
    """By each trouble's kind the hosts that tell it."""
    found: dict[str, list[str]] = {}
    for name, own in snapshots.items():
        for trouble in troubles.find_all(own):
            found.setdefault(trouble.kind, []).extend([name] if notify._is_ours(trouble, own) else [])
    return found


def test_only_one_node_sends_a_problem() -> None:
    def of(here: str) -> list[Snapshot]:
        found = seen(here)
        assert found.cluster
        found.cluster.is_maintained = True
        found.cluster.hosts["nat-b"].attributes["replica"] = "0"
        return [found]

    assert tellers({name: of(name) for name in ("nat-a", "nat-b")}) == {
        "maintenance": ["nat-a"],
        "replication": ["nat-b"],
    }
    alone = of("nat-b")
    assert alone[0].cluster
    alone[0].cluster.hosts["nat-a"].online = False
    assert tellers({"nat-b": alone}) == {"maintenance": ["nat-b"], "host-lost": ["nat-b"]}
    zones = seen_in_zones("nat-a")
    zones[0].cluster, zones[1].cluster = None, None  # Pacemaker is away: the host speaks for itself
    assert tellers({"nat-a": zones}) == {"no-cluster": ["nat-a"]}


def test_a_check_queues_the_problem_for_the_webhook(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for target in (spool.WEBHOOK, spool.TOPIC):
        (tmp_path / target).mkdir()
    monkeypatch.setattr(spool, "SPOOL_DIR", str(tmp_path))
    monkeypatch.setattr(spool, "SETTINGS_FILE", str(tmp_path / "events.json"))
    monkeypatch.setattr(alert, "JOURNAL_SOCKET", str(tmp_path / "journal"))
    monkeypatch.setattr(notify, "STATE_FILE", str(tmp_path / "troubles"))
    found = seen("nat-a")
    found.faults = ["link ens6 is down"]
    monkeypatch.setattr(collector, "take", lambda is_root: [found])
    clock = [1000.0]
    monkeypatch.setattr(notify.time, "monotonic", lambda: clock[0])
    assert collect.main([]) == 0
    assert not (tmp_path / "troubles").exists()  # nobody wants to know
    (tmp_path / "events.json").write_text(json.dumps({"pair": "nat", "host": "nat-a", "webhook": "https://x.example"}))
    for _unused in range(4):
        assert collect.main([str(tmp_path / "evernat.prom")]) == 0
        clock[0] += 15
    assert (tmp_path / "evernat.prom").exists()
    (file,) = spool.waiting(spool.WEBHOOK)
    event = json.loads(Path(file).read_text())
    assert {key: event[key] for key in ("pair", "event", "host", "kind", "level")} == {
        "pair": "nat", "event": "trouble", "host": "nat-a", "kind": "broken", "level": "critical",
    }  # fmt: skip
    assert event["text"] == "CRITICAL broken: nat-a: link ens6 is down"
    assert "evernat-router apply" in event["remedy"]
    assert "service" not in event
    assert isinstance(event["at"], int)
    assert delivery.message_of(event, "arn:aws:sns:eu-west-1:1:nat")["Subject"] == "nat: trouble CRITICAL broken"


def test_the_journal_has_what_needs_a_person_and_its_end(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    lines, clock = [], [1000.0]
    monkeypatch.setattr(alert, "to_journal", lines.append)
    monkeypatch.setattr(spool, "SETTINGS_FILE", str(tmp_path / "events.json"))
    monkeypatch.setattr(notify, "STATE_FILE", str(tmp_path / "troubles"))
    monkeypatch.setattr(notify.time, "monotonic", lambda: clock[0])
    troubled = seen("nat-a")
    (tmp_path / "troubles").write_text('{"half')
    troubled.cluster.is_maintained = True  # of no host
    troubled.cluster.hosts["nat-a"].taken_back = 2000.0  # needs nobody
    troubled.cluster.hosts["nat-b"].monitor_message = "something"  # that host tells
    lost = seen("nat-a")
    lost.cluster.hosts["nat-b"].online = False
    for found in (troubled, troubled, lost, lost):
        notify.queue_events([found])
        clock[0] += 200
    assert [(line["EVERNAT_EVENT"], line["EVERNAT_HOST"], line["PRIORITY"]) for line in lines] == [
        ("trouble", "nat-a", "4"),
        ("trouble-over", "nat-a", "5"),
        ("trouble", "nat-b", "4"),
    ]
    assert {line["SYSLOG_IDENTIFIER"] for line in lines} == {"evernat"}
    assert lines[1]["MESSAGE"] == f"Resolved: {lines[0]['MESSAGE']}"


def test_the_same_problem_is_sent_for_each_egress_ip_and_each_node(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    told, clock, found = [], [1000.0], []
    for host, service in (("nat-a", "nat-a"), ("nat-a", "nat-b"), ("nat-gone", "nat-b")):
        found.append(catalog.Trouble("broken", host, "a rule is missing"))
        found[-1].service = service
    found.append(catalog.Trouble(catalog.ELSEWHERE, "nat-gone", "what that host says of itself"))
    monkeypatch.setattr(troubles, "find_all", lambda snapshots: found)
    monkeypatch.setattr(
        spool, "enqueue_for_all", lambda event, settings: told.append((event["host"], event["service"]))
    )
    monkeypatch.setattr(spool, "SETTINGS_FILE", str(tmp_path / "events.json"))
    monkeypatch.setattr(alert, "JOURNAL_SOCKET", str(tmp_path / "journal"))
    monkeypatch.setattr(notify, "STATE_FILE", str(tmp_path / "troubles"))
    monkeypatch.setattr(notify.time, "monotonic", lambda: clock[0])
    for clock[0] in (1000.0, 1200.0):
        notify.queue_events(seen_in_zones("nat-a"))
    assert told == [("nat-a", "nat-a"), ("nat-a", "nat-b"), ("nat-gone", "nat-b")]


@pytest.mark.parametrize(("kind", "sent"), [(catalog.PATCH_FAILED, ["first", "second"]), ("clock", ["first"])])
def test_only_a_further_failed_patch_run_is_sent_while_the_problem_lasts(kind: str, sent: list[str]) -> None:
    memory, texts = {}, []
    for minute, text in enumerate(["first"] * 3 + ["second"] * 3):
        present = {kind: {"level": catalog.WARNING, "kind": kind, "text": text}}
        memory, events = notify.advance_state(memory, present, 60.0 * minute)
        texts += [each["text"] for each in events]
    assert texts == sent
