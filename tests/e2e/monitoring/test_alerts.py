# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test with a real Prometheus that each fault fires only its own alert, which resolves when the fault ends.

The tests use the shipped rules with shorter durations; test_rules.py covers the real durations.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any

import pytest

from lab import ROOT
from lab.aws import Fault
from lab.cluster import wait_for
from lab.hosts import disk
from lab.lab import Lab, LabSettings
from lab.vpc.fabric import OPERATOR_ADDRESS
from lab.webhook import PORT, Webhook
from tests.faults.injectors import REGISTRY
from tests.faults.scene import Scene
from tests.faults.services.stage import DELAYS
from tests.support import prometheus as server
from tests.support.e2e.elastic_ip_pair import ElasticIpPair
from tests.support.e2e.names import lab_name
from tests.support.e2e.problems import on_host

FILES = ROOT / "roles" / "monitoring" / "files"
PATIENCE = 120.0
SHORTER = {"for: 30s": "for: 12s", "for: 2m": "for: 12s", "< 300": "< 30", "for: 1m": "for: 5s", "[30m]": "[30s]"}
WEBHOOK_NAME = "hooks.example.com"  # a token needs HTTPS or a private address, whatever the name
VARIABLES = {
    "provision_failover": "elastic_ip",
    "monitoring_exporters": ["node"],
    "monitoring_interval": 5,
    "monitoring_webhook": f"http://{WEBHOOK_NAME}:{PORT}/hook?pair=1",
    "monitoring_webhook_token": "a-token\n",  # as from `echo a-token | ansible-vault encrypt_string`
    "provision_monitoring_cidrs": [f"{OPERATOR_ADDRESS}/32"],
    "cluster_check_interval": 20,
}
Injection = Callable[["Watched"], AbstractContextManager[Any]]


class Watched:
    """A pair, its Prometheus, and what its webhook was told."""

    def __init__(self, pair: ElasticIpPair, prometheus: server.Prometheus, webhook: Webhook) -> None:
        self.pair = pair
        self.prometheus = prometheus
        self.webhook = webhook

    def wait_for_alerts(self, wanted: set[tuple[str, str]]) -> None:
        wait_for(f"the alerts are {wanted}", lambda: self.prometheus.alerts() == wanted, PATIENCE,
                 lambda: str(self.prometheus.alerts()))  # fmt: skip

    def wait_for_series(self, expression: str) -> None:
        wait_for(expression, lambda: bool(self.prometheus.query(expression)), PATIENCE,
                 lambda: str(self.prometheus.query("evernat_trouble == 1")))  # fmt: skip


def rules() -> str:
    text = (FILES / "evernat.rules.yml").read_text()
    for long, short in SHORTER.items():
        assert long in text
        text = text.replace(long, short)
    return text


@pytest.fixture(scope="module")
def watched() -> Iterator[Watched]:
    with Lab(LabSettings(name=lab_name("alerts"), delays=DELAYS)) as lab:
        webhook = Webhook(lab, is_private=True)
        lab.fabric.names[WEBHOOK_NAME] = webhook.address
        pair = ElasticIpPair(lab)
        pair.set_variables(VARIABLES)
        pair.install()
        pair.playbook("site")
        pair.wait_sound()
        addresses = [lab.aws.snapshot().instances[each].interfaces[0].public_ips for each in lab.pair()]
        targets = [f"{next(iter(each.values()))}:9100" for each in addresses]
        with server.run(lab, targets, rules()) as prometheus:
            yield Watched(pair, prometheus, webhook)
        webhook.close()


@pytest.fixture(autouse=True)
def _restore(watched: Watched) -> Iterator[None]:
    """End the faults after each test, even a failed one, and require that all alerts resolve."""
    watched.pair.prepare()
    watched.wait_for_alerts(set())
    yield
    watched.pair.restore()
    watched.wait_for_alerts(set())


@contextmanager
def stopped(watched: Watched) -> Iterator[None]:
    """Stop the standby, which enters Auto Scaling's Standby state and so is not replaced."""
    watched.pair.lab.ec2.stop_instances(InstanceIds=[watched.pair.standby])
    yield


def standby_runs(watched: Watched, broken: str, mended: str) -> AbstractContextManager[None]:
    return on_host(watched.pair, watched.pair.standby, broken, mended)


def without_unit(watched: Watched, unit: str) -> AbstractContextManager[None]:
    return standby_runs(watched, f"systemctl stop {unit}", f"systemctl start {unit}")


@contextmanager
def api_fails(watched: Watched) -> Iterator[None]:
    watched.pair.lab.aws.faults.add(Fault("internal"))
    yield


def full_table(watched: Watched) -> AbstractContextManager[Any]:
    return REGISTRY["table_full"].on(Scene.of(watched.pair), "holder", {})


MOVED = ("EvernatMoved", "")
FAULTS: dict[str, tuple[Injection, set[tuple[str, str]]]] = {
    "nothing": (lambda watched: nullcontext(), set()),
    "the standby is stopped": (stopped, {("EvernatWarning", "host-lost")}),
    "events are not sent": (
        lambda watched: without_unit(watched, "evernat-events.path"),
        {("EvernatWarning", "events")},
    ),
    "the standby is barred": (
        lambda watched: standby_runs(
            watched, 'crm_resource -r $resource --ban --node "$(crm_node --name)"', "crm_resource -r $resource --clear"
        ),
        {("EvernatWarning", "by-hand")},
    ),
    "the conntrack table is full": (full_table, {("EvernatWarning", "crowded")}),
    "the API fails": (api_fails, {("EvernatWarning", "ec2")}),
    "replication is stopped": (
        lambda watched: without_unit(watched, "conntrackd"),
        {("EvernatWarning", "replication")},
    ),
}


@pytest.mark.parametrize("which", ["holder", "standby"])
def test_a_node_that_awaits_replacement_raises_no_warning(watched: Watched, which: str) -> None:
    """This test comes first, because a node that keeps leaving for ten minutes does raise one."""
    with watched.pair.moves() as moves:
        watched.pair.lab.power_cut(getattr(watched.pair, which))
        # This is longer than an alert's delay.
        watched.wait_for_series("time() - evernat_host_gone_since_timestamp_seconds > 30")
        watched.wait_for_alerts(set())
    assert len(moves) == (1 if which == "holder" else 0)


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_raises_its_alert_and_its_end_clears_it(watched: Watched, name: str) -> None:
    inject, alerts = FAULTS[name]
    with watched.pair.moves() as moves, inject(watched):
        watched.wait_for_alerts(alerts)
    assert moves == []


def test_the_peer_warns_of_a_node_that_runs_without_pacemaker(watched: Watched) -> None:
    with without_unit(watched, "pacemaker"):
        watched.wait_for_series('ALERTS{alertname="EvernatWarning", alertstate="firing", kind="host-lost"}')
        assert "AWS is replacing" not in watched.pair.run(watched.pair.holder, "evernat", "status", check=False)


@pytest.mark.parametrize("state", ["full", "read-only"])
def test_events_arrive_without_a_writable_disk(watched: Watched, state: str) -> None:
    """The node has rebooted by now, so the queue in memory is the one that systemd-tmpfiles creates."""
    pair, told, standby = watched.pair, watched.webhook.told, watched.pair.standby
    before = len(told)
    with disk.trouble(pair.lab.hosts[standby], state, ["/var/lib/evernat"]):
        pair.switch_over(standby)
        wait_for("the event arrives", lambda: "serves" in [each["event"] for each in told[before:]], PATIENCE,
                 lambda: pair.run(standby, "evernat", "status", check=False))  # fmt: skip
        assert f"/var/lib/evernat/events is {state}" in pair.run(standby, "evernat", "status", check=False)


def test_a_failover_raises_a_temporary_alert(watched: Watched) -> None:
    watched.pair.run(
        watched.pair.holder, "crm_resource", "--resource", watched.pair.resource, "--move", "--lifetime", "PT5S"
    )
    wait_for("the move is told", lambda: MOVED in watched.prometheus.alerts(), PATIENCE, lambda: "not so")


def test_every_panel_of_the_dashboard_has_numbers(watched: Watched) -> None:
    dashboard = json.loads((FILES / "grafana.json").read_text())
    for panel in dashboard["panels"]:
        # This cluster has no egress filter, and the lab's links are not AWS's.
        if panel["title"].startswith(("Egress filter", "Network allowances exceeded")):
            continue
        for target in panel["targets"]:
            expression = re.sub(r"\$__rate_interval", "1m", target["expr"]).replace("$pair", ".*")
            watched.wait_for_series(expression)  # on a busy machine, a scrape can time out and hide all series


def test_the_webhook_received_all_events(watched: Watched) -> None:
    told = watched.webhook.told
    events = [event["event"] for event in told]
    assert {"host-lost", "host-joined", "serves", "gave-up"} <= set(events)
    assert all(event["pair"] == "nat" for event in told)
    assert set(watched.webhook.authorizations) == {"Bearer a-token"}
