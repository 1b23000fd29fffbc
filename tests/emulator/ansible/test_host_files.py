# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which files the router and monitoring roles would create on a fresh host, using check mode on this machine."""

from __future__ import annotations

import json
import os
import re
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from lab.operator import Operator

VARIABLES = {
    "ansible_python_interpreter": sys.executable,
    # Instead of this machine's facts.
    "ansible_facts": {"effective_user_id": 0, "ens5": {"device": "ens5", "ipv4": {"address": "10.0.1.11"}}},
    "__router_flows": 65536,
    "router_eni_ip": "10.0.1.100",
    "router_eni_mac": "06:00:00:00:00:01",
    "router_client_cidrs": ["10.0.2.0/24"],
    "router_sync_address": "10.0.1.11",
    "router_sync_peer": "10.0.1.12",
}
TOKEN = "of-the-webhook-alone"
SECRET_PATH = "services/T000/secret-of-its-own"  # many webhooks ask for nothing else
# All packages are there, and no unit runs.
COMMANDS = {
    "dpkg-query": 'shift 3; for name; do echo "$name installed"; done',
    "systemctl": "shift 3; for unit; do "
    "printf '%s\\n' ActiveState= UnitFileState= NeedDaemonReload=no ActiveEnterTimestamp= ''; done",
    "iptables-restore": "exit 0",
    "nft": "exit 0",
}
Told = Callable[..., dict[str, Any]]


@pytest.fixture
def told(installed: Path, tmp_path: Path) -> Told:
    """The files and services that a role would change, by the end of their paths, and the run's output."""
    for name, line in COMMANDS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{line}\n")
        (tmp_path / name).chmod(0o755)

    def run(role: str, **more: Any) -> dict[str, Any]:
        book = tmp_path / "play.yml"
        roles = [{"role": f"evernat.aws.{role}"}]
        book.write_text(json.dumps([{"hosts": "all", "connection": "local", "gather_facts": False, "roles": roles}]))
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        operator = Operator([], environment, installed, installed / "key", logs=installed / "logs")
        arguments = ("-i", "nat-a,", "-e", json.dumps({**VARIABLES, **more}), "--check", "--diff", "-v")
        done = operator.playbook(str(book), *arguments, check=False, timeout=120)
        assert done.rc == 0, done.output
        found = re.search(r'(\{"changed": \w+, "files": .*\})', done.output)
        assert found, done.output
        return {**json.loads(found[1]), "output": done.output}

    return run


@pytest.mark.parametrize(("firewall", "rules"), [("iptables", "iptables.chains"), ("nftables", "nftables.rules")])
def test_a_router_with_replication(told: Told, firewall: str, rules: str) -> None:
    seen = told("router", router_firewall=firewall)
    assert {f"/etc/evernat/{rules}", "/etc/conntrackd/conntrackd.conf"} < set(seen["files"])
    assert seen["services"] == ["evernat-router.service", "conntrackd.service", "evernat-ports.service"]
    assert "+net.netfilter.nf_conntrack_events = 1" in seen["output"]


def test_a_router_without_replication(told: Told) -> None:
    """And with nothing to remove: a conntrackd of the user's own is left alone."""
    seen = told("router", router_replication=False, router_conntrack={"nf_conntrack_tcp_timeout_time_wait": 30})
    assert [path for path in seen["files"] if "conntrackd" in path or "ports" in path] == []
    assert seen["services"] == ["evernat-router.service"]


def test_metrics_and_events_only_where_they_are_asked_for(told: Told) -> None:
    assert told("monitoring")["files"] == []
    seen = told(
        "monitoring",
        monitoring_exporters=["node", "hacluster"],
        monitoring_webhook=f"https://x.example/{SECRET_PATH}",
        monitoring_webhook_token=TOKEN,
    )
    assert {"/etc/evernat/events.json", "/etc/systemd/system/evernat-metrics.timer"} < set(seen["files"])
    exporters = ["prometheus-node-exporter.service", "ha_cluster_exporter.service"]
    assert seen["services"] == [*exporters, "evernat-metrics.timer", "evernat-events.path"]
    assert TOKEN not in seen["output"]
    assert SECRET_PATH not in seen["output"]
    seen = told("monitoring", monitoring_topic_arn="arn:aws:sns:eu-west-1:123456789012:ops")
    assert seen["services"] == ["evernat-metrics.timer", "evernat-events.path"]
    assert "+ExecStart=/usr/local/bin/evernat look\n" in seen["output"]
    seen = told("monitoring", monitoring_cloudwatch_namespace="NAT", monitoring_region="eu-west-1")
    assert sorted(seen["files"]) == [
        "/etc/evernat/cloudwatch.json",
        "/etc/systemd/system/evernat-cloudwatch.service",
    ]
    assert seen["services"] == ["evernat-cloudwatch.service"]
