# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's examples are the commands' output for a single-AZ cluster with Elastic IP failover."""

from __future__ import annotations

import json
import re
import socket
import time
from pathlib import Path

import pytest

from _evernat_core import drift, firewalls
from evernat.cli import egress, move, move_steps, status, top, trace
from evernat.egress import files
from evernat.events import alert
from evernat.health import collector, saved_config
from evernat.kernel import syn_probe
from evernat.replication.conntrackd import Statistics
from tests.support.node.recorded import seen_in_zones

DOCS = Path(__file__).parents[4] / "docs"
NOW = 1797730000.0


def assert_shown(text: str, page: str = "reference/commands.md") -> None:
    assert f"\n{text}```" in (DOCS / page).read_text(), f"{page} should show:\n{text}"


def json_example(page: str) -> dict:
    return json.loads(re.search(r"```json\n(.*?)```", (DOCS / page).read_text(), re.S)[1])


@pytest.fixture
def node(monkeypatch):
    state = seen_in_zones("nat-a")[0]
    state.replication, state.cluster.since = Statistics(replicated=0, received=1, errors=0), NOW - 9000
    state.cluster.accepts_move_requests = True
    state.machines = {
        "nat-a": {"address": "10.0.1.10", "zone": "eu-west-1a", "instance_id": "i-0a1b2c3d4e5f60718"},
        "nat-b": {"address": "10.0.1.11", "zone": "eu-west-1a", "instance_id": "i-0f9e8d7c6b5a40312"},
    }
    state.at = NOW
    state.connections_max = 262144
    monkeypatch.setattr(collector, "take", lambda *_arguments, **_options: [state])
    monkeypatch.setattr(saved_config, "settings_here", lambda: [(state.service, state.settings)])
    monkeypatch.setattr(status.os, "geteuid", lambda: 0)
    monkeypatch.setattr(time, "localtime", time.gmtime)
    monkeypatch.setattr(time, "time", lambda: NOW)
    return state


def test_status(node, capsys):
    assert status.main(["status"]) == status.OK
    assert_shown(f"$ sudo evernat status\n{capsys.readouterr().out}")


def test_status_with_problems(node, capsys):
    (gap,) = firewalls.groups_of_interface([{"GroupId": "sg-0123456789abcdef0"}], ["10.0.2.0/24"])
    node.drift = [drift.Finding(drift.SECURITY_GROUPS, gap.text, cuts_off=gap.cuts_off).reason]
    node.cluster.hosts["nat-b"].standby, node.cluster.takers["nat-b"] = True, False
    assert status.main(["status"]) == status.CRITICAL
    assert_shown(capsys.readouterr().out)


def test_status_as_json(node, capsys):
    status.main(["status", "--json"])
    shown = json_example("reference/commands.md")
    assert {**json.loads(capsys.readouterr().out), "version": shown["version"]} == shown


def test_move(node, monkeypatch, capsys):
    monkeypatch.setattr(move_steps, "wait_until_idle", lambda: True)
    monkeypatch.setattr(move.signal, "signal", lambda *_arguments: None)
    transcript = ""
    for command in ("move", "move --from nat-a --check"):
        assert move.main(command.split()[1:]) == move.DONE
        transcript += f"$ sudo evernat {command}\n{capsys.readouterr().out}"
    assert_shown(transcript)


@pytest.mark.parametrize(
    ("stage", "ipv6_client"),
    [(syn_probe.PASSED, ""), (syn_probe.PASSED, "2001:db8:0:2::1"), (syn_probe.UNANSWERED, "")],
)
def test_trace(node, monkeypatch, capsys, stage, ipv6_client):
    monkeypatch.setattr(syn_probe, "connect", lambda *_arguments: stage)
    monkeypatch.setattr(trace, "_client", lambda _settings: "10.0.2.1")
    monkeypatch.setattr(trace, "_ipv6_client", lambda _settings: ipv6_client)
    monkeypatch.setattr(trace, "_resolve", lambda *_server: ["192.0.2.10"])
    trace.main(["https://example.com"])
    assert_shown(capsys.readouterr().out)


def test_top():
    flows = [
        ("10.0.2.15", "192.0.2.10", (9_100, 610_000, 36_400, 52_700_000)),
        ("10.0.2.15", "203.0.113.80", (40, 9_000, 45, 31_000)),
        ("10.0.3.27", "203.0.113.80", (2_900, 4_100_000, 1_500, 98_000)),
    ]
    traffic = top.Traffic([], lambda _client: "nat-a")
    traffic.close((b"", b"1", socket.inet_aton(client), socket.inet_aton(to), counts) for client, to, counts in flows)
    assert_shown("".join(f"{line}\n" for line in top.format_lines(traffic, 5.0, True, top.Options())))


def test_egress_list(egress_filter, capsys):
    lists = [{"group": "", "clients": ["0.0.0.0/0"], "names": ["api.example.com", "old.example.com"]}]
    policy = {"mode": "monitor", "verify": "certificate", "sources": [], "lists": lists}
    Path(files.POLICY_FILE).write_text(json.dumps(policy))
    rows = [
        "api.example.com\tdns\t10.0.2.15\t1204",
        "downloads.example.org\tnot_listed\t10.0.3.27\t36",
        "192.0.2.123 udp/123\tport\t10.0.2.15\t12",
        "203.0.113.80 tcp/443\tno_name\t10.0.3.27\t2",
    ]
    files.write_record((f"\t{row}\t{NOW:.0f}\n" for row in rows), ())
    assert egress.main(["list"]) == egress.OK
    assert_shown(capsys.readouterr().out)


def test_the_notification():
    given = {"kind": "resource", "node": "nat-b", "task": "start", "rsc": "eip-nat-a", "rc": "0"}
    event = alert.read_alert({f"CRM_alert_{name}": value for name, value in given.items()})
    fields = {"event": event.name, "host": event.host, "service": event.service, "text": event.text}
    assert fields.items() <= json_example("reference/metrics.md").items()


def test_the_metrics(node, capsys):
    status.main(["metrics"])
    lines = re.findall(r"^evernat_(?:holder|host_ready).*\n", capsys.readouterr().out, re.M)
    assert_shown("".join(lines), "monitoring.md")
