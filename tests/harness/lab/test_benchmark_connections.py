# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the targets, the table and the sysctl handling of the benchmark `connections`, without a lab."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import MagicMock, Mock

import pytest

from lab.benchmark import connections, main
from lab.benchmark.connections import TREE, failures, room_for, table
from lab.benchmark.contenders import contender, large_table
from lab.benchmark.results import delays_of
from lab.benchmark.runs import POWER_CUT


def run(outage: int, idle: int = 0, version: str = TREE, **changes: int) -> dict[str, Any]:
    counts = {"idle": idle, "arrived": idle, "flows": 22, "flows_survived": 22}
    figures = {"outage_ms": outage, "longest_stall_ms": 6500, "commit_ms": 30, "standby_mib": 8, "peak_mib": 9}
    return {"version": version, **counts, **figures, **changes}


def test_the_default_delays_are_those_of_the_readme() -> None:
    assert delays_of(main.parse(["connections"])).elastic_ip_injected_ms == 2200


def test_runs_at_the_targets_pass() -> None:
    assert failures([run(4200), run(4700, 900), run(4000, 0, "old", flows_survived=1), run(4200, 0, "old")]) == []
    assert failures([run(9000, 900)]) == []


def test_each_missed_target_is_reported() -> None:
    assert failures([run(4200, flows_survived=20), run(4701, 900, arrived=897), run(4199, 0, "old")]) == [
        "2 connections were lost in a run with 0 idle ones",
        "3 connections were lost in a run with 900 idle ones",
        "900 idle connections add 501 ms of downtime; the target is 500 ms",
        "the median downtime, 4200 ms, is above every run of old",
    ]


def test_the_table_has_the_medians_of_each_variant() -> None:
    lines = table([run(4300), run(5000, 900), run(4100), run(4150)]).splitlines()
    assert [" ".join(line.split()) for line in lines[1:]] == [
        "tree 0 3 4100-4300 4150 6500 30 8 9",
        "tree 900 1 5000-5000 5000 6500 30 8 9",
    ]


def test_live_connections_get_the_tcp_backoff_of_the_whole_commit(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = large_table.LargeTable(Mock(power_cut=lambda node: 100.0), print, None, 1024)
    monkeypatch.setattr(cluster, "holder", lambda: "i-1")
    monkeypatch.setattr(cluster, "_commits", Mock(side_effect=["7 evernat-commit", ""]))
    for module in (contender, large_table):
        monkeypatch.setattr(module, "time", Mock(monotonic=lambda: 123.0))
    monkeypatch.setattr(contender, "seen", lambda record, moment: {})
    monkeypatch.setattr(contender, "Traffic", MagicMock())
    traffic = contender.Traffic().__enter__()
    traffic.wait_until_flowing.return_value = 105.0
    contender.measure(cluster, POWER_CUT, Path())
    assert cluster._commits.call_count == 2
    traffic.wait_for_flows.assert_called_once_with(123.0 + contender.recovery_timeout(23.0), since=105.0)


@pytest.mark.parametrize(("entries", "during"), [(600, ["600", "150"]), (601, ["1024", "1024"])])
def test_the_machines_table_is_enlarged_only_while_needed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, entries: int, during: list[str]
) -> None:
    monkeypatch.setattr(connections, "SYSCTLS", tmp_path)
    files = {tmp_path / "nf_conntrack_max": "600", tmp_path / "nf_conntrack_buckets": "150"}
    for file, value in files.items():
        file.write_text(value)
    with room_for(entries) as size:
        assert ([file.read_text() for file in files], size) == (during, int(during[0]))
    assert {file: file.read_text() for file in files} == files


def test_a_sustained_rate_must_be_reached_and_replicated() -> None:
    result = {"rate": 3000, "reached_rate": 2940, "long": 5400, "missing": 0, "overruns": 0}
    assert connections.rate_failures(result) == []
    assert connections.rate_failures({**result, "reached_rate": 2939, "missing": 37, "overruns": 2}) == [
        "the replica lacks 37 of 5400 long connections",
        "conntrackd's event buffer overflowed 2 times",
        "this machine reached only 2939 of 3000 connections a second",
    ]
