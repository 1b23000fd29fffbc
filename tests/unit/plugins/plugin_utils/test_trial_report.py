# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the trial report: its table, record, chart and list of client failures."""

from __future__ import annotations

from typing import Any
from xml.etree import ElementTree

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils import _trial_report
from ansible_collections.evernat.aws.plugins.plugin_utils._trial_report import report

PHASES = {"describe": 0.1, "detach": 2.5, "attach": 2.0, "link": 0.5, "configure": 0.1}
TIMES = [{"call": 0.1, "detach": detach, "attach": 2.0, "link": 2.5} for detach in (2.4, 2.5, 2.7)]
ANSWERS = [{"question": "Why?", "seen": "so"}]
PAIR = {
    "name": "nat",
    "measured": "2026-12-24",
    "elastic_ips": ["198.51.100.7"],
    "ec2": {"runs": TIMES},
    "causes": [],
    "answers": ANSWERS,
}


def a_run(fault: str = "crash", outage: Any = 6000, **seen: Any) -> dict[str, Any]:
    traffic = {
        "settled": True,
        "outage_ms": outage,
        "connections": 21,
        "connections_alive": 21,
        "died": [],
        "longest_pause_ms": 7100,
        "addresses": ["198.51.100.7"],
        "answers": [[0.0, 1.0, True], [1.01, 7.0, False], [7.01, 14.0, True]],
        **seen,
    }
    return {"fault": fault, "from": "nat-a", "to": "nat-b", "phases": PHASES, "traffic": traffic}


def test_a_healthy_cluster_has_a_row_for_each_fault() -> None:
    result = report([a_run("planned move", 3000), a_run(outage=6000), a_run(outage=6200), a_run(outage=9000)], PAIR)
    head, moves, crashes, _blank, developers, ec2, _blank, _head, answer = result["lines"]
    assert head.split()[:4] == ["fault", "n", "median", "worst"]
    assert " ".join(moves.split()) == "planned move 1 3.0 s 3.0 s 5.1 s 21 of 21 7.1 s 198.51.100.7"
    assert " ".join(crashes.split()) == "crash 3 6.2 s 9.0 s 5.1 s 63 of 63 7.1 s 198.51.100.7"
    assert developers == "For the developers of evernat.aws:"
    assert ec2.startswith("EC2 operations, medians of 3: detach 2.50 s, attach 2.00 s, link 2.50 s (")
    assert answer == "  Why? so"
    assert result["harm"] == []
    assert result["record"]["faults"]["crash"]["worst_ms"] == 9000
    assert len(head) == len(moves) == len(crashes)  # the columns are aligned


def test_the_ages_of_ec2s_answers_are_a_table_with_the_longest_of_each() -> None:
    age = {"what": "a changed route", "n": 5, "not_shown": 0}
    told = {**age, "longest_until_shown_s": 0.42, "longest_old_after_new_s": 0.0}
    lost = {**age, "not_shown": 2, "longest_until_shown_s": 0.42, "longest_old_after_new_s": 1.26}
    result = report([a_run()], {**PAIR, "ages": [told, lost]})
    head, first, second = (" ".join(line.split()) for line in result["lines"][6:9])
    assert head == "changed in EC2 n longest time until visible oldest stale read after that"
    assert first == "a changed route 5 0.4 s none"
    assert second == "a changed route 5 2 not within 30 s 1.3 s"
    assert result["record"]["ages"] == [told, lost]


def test_the_picture_has_a_row_for_each_run() -> None:
    root = ElementTree.fromstring(report([a_run(), a_run("stop")], PAIR)["picture"])
    texts = [element.text for element in root.iter() if element.tag.endswith("text")]
    assert {"crash, to nat-b", "stop, to nat-b", "6.0 s, 21 of 21 connections alive"} <= set(texts)
    assert any(text and text.startswith("2026-12-24") for text in texts)


def test_harm_is_named_with_what_to_do() -> None:
    dead = a_run(connections_alive=1, died=["echo-1: no data"])
    lines = report([dead], {**PAIR, "causes": ["AWS tracks the flows. Fix: do this."]})["lines"]
    unexplained = report([dead], PAIR)
    assert unexplained["lines"][3:7:3] == ["What went wrong:", f"  {_trial_report.NO_CAUSE_HINT}"]
    assert unexplained["lines"][5] == "What to do:"
    assert (unexplained["record"]["harm"], unexplained["record"]["runs"]) == (unexplained["harm"], [dead])
    assert "  crash of nat-a: 20 of 21 connections died (echo-1: no data)." in lines
    assert "  AWS tracks the flows. Fix: do this." in lines[: lines.index("For the developers of evernat.aws:")]


def test_an_outage_without_an_end_and_a_strange_address_are_harm() -> None:
    endless = report([a_run(outage=None)], {**PAIR, "ec2": {"why": "no root"}})
    assert "no end" in endless["lines"][1]
    assert "EC2 operations were not timed: no root." in endless["lines"]
    assert endless["harm"] == ["crash of nat-a: the client's packets were not answered any more."]
    assert report([a_run(addresses=[])], PAIR)["harm"] == endless["harm"]
    assert report([a_run(addresses=[])], PAIR)["lines"][1].endswith(" none")
    assert "no end, 21 of 21" in endless["picture"]
    assert len(report([a_run(outage=None, connections_alive=1, died=["echo-1: reset"])], PAIR)["harm"]) == 2
    strange = report([a_run(addresses=["198.51.100.7", "203.0.113.9"])], PAIR)
    assert "and should see 198.51.100.7 alone" in strange["harm"][0]


def test_traffic_that_did_not_settle_is_harm() -> None:
    (harm,) = report([a_run(settled=False)], PAIR)["harm"]
    assert harm.startswith("crash of nat-a: the traffic did not settle")
    (harm,) = report([a_run(outage=None, settled=False)], PAIR)["harm"]
    assert "not answered" in harm


def test_in_two_zones_the_other_clients_have_a_row_and_each_an_address_of_their_own() -> None:
    own = {**a_run(), "home": "nat-a", "is_other": False, "elastic_ips": ["198.51.100.7"]}
    others = {**a_run(outage=0, addresses=["198.51.100.8"]), "phases": {}, "home": "nat-b", "is_other": True}
    others["elastic_ips"] = ["198.51.100.8"]
    times = [{"call": 0.1, "off": 1.1, "on": 1.2, "route": 0.1}]
    result = report([own, others], {**PAIR, "ec2": {"runs": times}})
    assert [line.split("  ")[0] for line in result["lines"][1:3]] == ["crash", "crash, other zone"]
    assert "EC2 operations, medians of 1: off 1.10 s, on 1.20 s, route 0.10 s (" in result["lines"][5]
    assert result["harm"] == []
    assert ">other zone<" in result["picture"]
    assert "in 1 faults" in result["picture"]
    others["traffic"]["addresses"] = ["198.51.100.7"]
    (harm,) = report([own, others], PAIR)["harm"]
    assert harm.startswith("crash of nat-a, other zone: the server saw 198.51.100.7, and should see 198.51.100.8")


def test_a_fault_has_the_longest_pause_of_its_runs_and_ec2s_part_of_those_that_know_it() -> None:
    moved = {**a_run(longest_pause_ms=100), "phases": {"disassociate": 0.1, "associate": 0.2, "routes": 0.4}}
    figures = report([moved, {**a_run(), "phases": {}}], PAIR)["record"]["faults"]["crash"]
    assert (figures["longest_pause_ms"], figures["ec2_ms"]) == (7100, 700)


def test_the_picture_shows_the_outage_from_its_first_lost_packet_with_a_second_around_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(_trial_report, "timeline_svg", lambda timeline: timeline)
    drawn = report([a_run()], PAIR)["picture"]
    lost = [moment for moment, good in drawn.lanes[0].events if not good]
    assert (lost[0], lost[-1], *drawn.window) == pytest.approx((0, 5.99, -1, 6.99))
    assert len(lost) > 20  # near enough to each other for one bar


def test_runs_without_a_lost_packet_have_a_picture_too() -> None:
    assert "0.0 s, 21 of 21" in report([a_run(outage=0, answers=[[0.0, 9.0, True]])], PAIR)["picture"]
