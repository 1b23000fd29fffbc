# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the commands that a new user types first, and that their output says what happens next."""

import json
import socket
from types import SimpleNamespace

import pytest

from evernat.cli import move, move_plan, move_report, move_steps, status, top, trace, usage
from evernat.health.snapshot import Snapshot
from evernat.kernel.data_path import DataPath
from tests.support.node.recorded import seen, seen_in_zones


def drain(snapshots, *arguments, succeeds=True):
    options = move._options(["--from", "nat-a", *arguments])
    planned = move_plan.plan(snapshots, options)
    assert planned
    for each in planned:
        each.holder = each.new if succeeds else each.old
    return "\n".join(move_report.report_lines(planned, options))


@pytest.mark.parametrize("arguments", [(), ("--check",)])
def test_a_drain_says_when_the_traffic_returns_and_how_to_prevent_that(arguments):
    text = drain(seen_in_zones(), *arguments)
    assert "fails back once nat-a has been ready for 5 minutes" in text
    assert "sudo crm_standby --node nat-a --update on" in text
    assert "sudo crm_standby --node nat-a --delete" in text


def test_in_the_playbooks_message_a_command_does_not_run_into_the_next_sentence(monkeypatch, capsys):
    monkeypatch.setattr(move.os, "geteuid", lambda: 0)
    monkeypatch.setattr(move_steps.commands, "begin", lambda argv, takes_input=False: None)
    monkeypatch.setattr(move.collector, "take", lambda is_root: seen_in_zones())
    assert move.main(["--from", "nat-a", "--check", "--json"]) == 0
    text = json.loads(capsys.readouterr().out)["text"]
    assert "5 minutes. To prevent that, run: sudo crm_standby --node nat-a --update on. In standby mode," in text
    assert text.endswith("--delete")


def test_without_failback_a_drain_says_how_to_return():
    snapshots = seen_in_zones()
    for each in snapshots:
        each.cluster.home_after = 0
    assert drain(snapshots).endswith("To return the traffic to nat-a, run: sudo evernat move")


def test_nothing_returns_after_a_failed_drain_or_with_a_floating_eni():
    assert "fails back" not in drain(seen_in_zones(), succeeds=False)
    assert "back" not in drain([seen("nat-a")])


@pytest.mark.parametrize(
    ("typed", "url"),
    [
        ("example.com", "https://example.com"),
        ("192.0.2.10:8080/a?b", "https://192.0.2.10:8080"),
        ("http://a", "http://a"),
    ],
)
def test_trace_needs_no_scheme(typed, url, monkeypatch):
    urls = []
    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    monkeypatch.setattr(trace.saved_config, "settings_here", lambda: [(SimpleNamespace(name=""), None)])
    monkeypatch.setattr(trace, "_trace", lambda _settings, url, _is_json: urls.append(url) or {"passes": True})
    assert (trace.main(["--json", typed]), urls) == (trace.PASSES, [url])


@pytest.mark.parametrize(("word", "command"), [("switchover", "move"), ("drain", "move"), ("verify", "status")])
def test_a_word_of_the_manual_leads_to_its_command(word, command, capsys):
    usage.main([word])
    assert capsys.readouterr().err.splitlines()[0].endswith(f"Did you mean: evernat {command}")


def test_without_root_the_status_names_no_failover_method():
    assert "ENI" not in status.headline(Snapshot(is_root=False), 0)


@pytest.mark.parametrize(("network", "services"), [("10.0.2.0/24", [None, "nat-a"]), ("10.0.2.1/32", ["nat-a", None])])
def test_top_does_not_list_the_simulated_client(network, services, monkeypatch):
    monkeypatch.setattr(top.translator, "is_enabled", lambda: False)
    monkeypatch.setattr(DataPath, "query", lambda self, verb: [f"{network} 10.0.1.4"])
    settings = SimpleNamespace(data_path="router", service_id="eipalloc-1", private_ip="10.0.1.4")
    networks = top.networks_of([(SimpleNamespace(name="nat-a"), settings)])
    assert [top.service_of(socket.inet_aton(each), networks) for each in ("10.0.2.1", "10.0.2.4")] == services
