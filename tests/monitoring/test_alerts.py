# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test with a real Prometheus that each fault fires only its own alert, which resolves when the fault ends.

The tests use the shipped rules with shorter durations; test_rules.py covers the real durations.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any, Callable

import pytest
import server
from injectors import REGISTRY
from scene import Scene

from lab import ROOT
from lab.aws import Fault
from lab.cluster import wait_for
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.pair import Pair
from lab.vpc.fabric import OPERATOR_ADDRESS
from lab.webhook import URL, Webhook

FILES = ROOT / "roles" / "monitoring" / "files"
PATIENCE = 120.0
SHORTER = {"for: 30s": "for: 12s", "for: 2m": "for: 12s", "< 300": "< 30", "for: 1m": "for: 5s"}
VARIABLES = {
    "monitoring_exporters": ["node"],
    "monitoring_interval": 5,
    "monitoring_webhook": f"{URL}hook?pair=1",
    "provision_monitoring_cidrs": [f"{OPERATOR_ADDRESS}/32"],
    "cluster_check_interval": 20,
}
Injection = Callable[["Watched"], AbstractContextManager[Any]]


class Watched:
    """A pair, its Prometheus, and what its webhook was told."""

    def __init__(self, pair: Pair, prometheus: server.Prometheus, webhook: Webhook) -> None:
        self.pair = pair
        self.prometheus = prometheus
        self.webhook = webhook

    def wait_for_alerts(self, wanted: set[tuple[str, str]]) -> None:
        wait_for(f"the alerts are {wanted}", lambda: self.prometheus.alerts() == wanted, PATIENCE,
                 lambda: str(self.prometheus.alerts()))  # fmt: skip


def rules() -> str:
    text = (FILES / "evernat.rules.yml").read_text()
    for long, short in SHORTER.items():
        assert long in text
        text = text.replace(long, short)
    return text


@pytest.fixture(scope="module")
def watched() -> Iterator[Watched]:
    with Lab(LabSettings(name="alerts", delays=QUICK_DELAYS)) as lab:
        webhook = Webhook(lab)
        pair = Pair(lab)
        pair.set_variables(VARIABLES)
        pair.install()
        pair.playbook("site")
        pair.wait_sound()
        addresses = [lab.aws.snapshot().instances[each].interfaces[0].public_ips for each in lab.pair()]
        targets = [f"{next(iter(each.values()))}:9100" for each in addresses]
        with server.run(lab, targets, rules()) as prometheus:
            yield Watched(pair, prometheus, webhook)
        webhook.close()


@contextmanager
def off(watched: Watched, which: str) -> Iterator[None]:
    watched.pair.lab.power_cut(getattr(watched.pair, which))
    yield  # it is switched on again when the pair is restored


@contextmanager
def standby_runs(watched: Watched, broken: str, mended: str) -> Iterator[None]:
    standby = watched.pair.standby
    watched.pair.run(standby, "sh", "-c", broken)
    yield
    watched.pair.run(standby, "sh", "-c", mended)


@contextmanager
def api_fails(watched: Watched) -> Iterator[None]:
    fault = watched.pair.lab.aws.faults.add(Fault("internal"))
    yield
    watched.pair.lab.aws.faults.remove(fault)


def full_table(watched: Watched) -> AbstractContextManager[Any]:
    return REGISTRY["table_full"].on(Scene.of(watched.pair), "holder", {})


MOVED = ("EvernatMoved", "")
FAULTS: dict[str, tuple[Injection, set[tuple[str, str]]]] = {
    "nothing": (lambda watched: nullcontext(), set()),
    "the holder's power is cut": (lambda watched: off(watched, "holder"), {("EvernatWarning", "host-lost")}),
    "the standby is dead": (lambda watched: off(watched, "standby"), {("EvernatWarning", "host-lost")}),
    "the standby is barred": (
        lambda watched: standby_runs(
            watched, 'crm_resource -r eni --ban --node "$(crm_node --name)"', "crm_resource -r eni --clear"
        ),
        {("EvernatWarning", "by-hand")},
    ),
    "the table of connections is full": (full_table, {("EvernatWarning", "crowded")}),
    "the API fails": (api_fails, {("EvernatWarning", "ec2")}),
    "replication is stopped": (
        lambda watched: standby_runs(watched, "systemctl stop conntrackd", "systemctl start conntrackd"),
        {("EvernatWarning", "replication")},
    ),
}


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_raises_its_alert_and_its_end_clears_it(watched: Watched, name: str) -> None:
    inject, alerts = FAULTS[name]
    watched.wait_for_alerts(set())  # also: the last move is no news any more
    moved_before = len(watched.pair.lab.moves_since(0))
    with inject(watched):
        watched.wait_for_alerts(alerts)
    assert len(watched.pair.lab.moves_since(0)) - moved_before == (1 if "holder" in name else 0)
    watched.pair.restore()
    watched.wait_for_alerts(set())


def test_a_move_is_told_for_a_while(watched: Watched) -> None:
    watched.pair.run(watched.pair.holder, "crm_resource", "--resource", "eni", "--move", "--lifetime", "PT5S")
    wait_for("the move is told", lambda: MOVED in watched.prometheus.alerts(), PATIENCE, lambda: "not so")
    watched.wait_for_alerts(set())


def test_every_panel_of_the_dashboard_has_numbers(watched: Watched) -> None:
    dashboard = json.loads((FILES / "grafana.json").read_text())
    empty = []
    for panel in dashboard["panels"]:
        if panel["title"].startswith(("Multi-AZ", "Network allowances exceeded")):  # the lab's links are not AWS's
            continue
        for target in panel["targets"]:
            expression = re.sub(r"\$__rate_interval", "1m", target["expr"]).replace("$pair", ".*")
            if not watched.prometheus.query(expression):
                empty.append(f"{panel['title']}: {expression}")
    assert empty == []


def test_the_webhook_was_told_of_all_that(watched: Watched) -> None:
    told = watched.webhook.told
    events = [event["event"] for event in told]
    assert {"host-lost", "host-joined", "serves", "gave-up"} <= set(events)
    assert all(event["pair"] == "nat" for event in told)
