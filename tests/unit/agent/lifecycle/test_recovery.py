# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when `evernat recover` makes Pacemaker probe again. tests/debian/test_failed_actions.py has the effects."""

from __future__ import annotations

import itertools
import sys
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest

from evernat import main
from evernat.lifecycle import recovery
from evernat.pacemaker import commands
from tests.support.node.recorded import RECORDED

TIMER_SECONDS = 20
REFRESH = ["crm_resource", "--refresh", "--resource", "eni", "--node", "nat-a"]


def result(name, task, call, code=0, status=0, interval=0):
    values = {"operation": task, "call-id": call, "rc-code": code, "op-status": status, "interval": interval}
    return {"id": f"eni_{name}", **{key: str(value) for key, value in values.items()}}


STARTED = result("last_0", "start", 10)
MONITORED = result("monitor_5000", "monitor", 11, interval=5000)
NEW_MONITOR = result("monitor_5000", "monitor", -1, code=193, status=-1, interval=5000)
FAILED_MONITOR = result("last_failure_0", "monitor", 11, code=7, interval=5000)
FAILED_STOP = [MONITORED, result("last_0", "stop", 12, code=1), result("last_failure_0", "stop", 12, code=1)]


class Pacemaker:
    """The CIB, the commands that the recovery runs, and its clock."""

    def __init__(self):
        self.cib = ElementTree.parse(RECORDED / "cib.xml").getroot()
        self.node = self.cib.find("./status/node_state[@uname='nat-a']")
        self.now = 1_800_000_000.0
        self.refreshed_at = []
        self.while_asleep = lambda: None

    def record(self, *operations):
        history = self.node.find(".//lrm_resource[@id='eni']")
        history[:] = [ElementTree.Element("lrm_rsc_op", each) for each in operations]

    def set_property(self, name, value):
        for pair in self.cib.iterfind(f".//crm_config//nvpair[@name='{name}']"):
            pair.set("name", "replaced")
        ElementTree.SubElement(self.cib.find(".//cluster_property_set"), "nvpair", name=name, value=value)

    @property
    def retried(self):
        return [pair.get("value") for pair in self.node.iterfind(".//nvpair[@name='retried-eni']")]

    def run(self, argv):
        if argv == commands.CIB:
            return 0, ElementTree.tostring(self.cib, encoding="unicode")
        if argv == REFRESH:
            assert self.retried, "the scheduler must see the attribute before the probe's result"
            self.refreshed_at.append(self.now)
            return 0, ""
        assert argv[:5] == ["attrd_updater", "--name", "retried-eni", "--node", "nat-a"]
        pairs = self.node.find("transient_attributes/instance_attributes")
        pairs[:] = [pair for pair in pairs if pair.get("name") != "retried-eni"]
        if argv[5] == "--update":
            ElementTree.SubElement(pairs, "nvpair", name="retried-eni", value=argv[6])
        return 0, ""

    def sleep(self, seconds):
        self.now += seconds
        self.while_asleep()


@pytest.fixture
def pacemaker(monkeypatch):
    fake = Pacemaker()
    monkeypatch.setattr(recovery, "_run", fake.run)
    monkeypatch.setattr(recovery, "time", SimpleNamespace(time=lambda: fake.now, sleep=fake.sleep))
    return fake


@pytest.mark.parametrize(
    ("history", "failure"),
    [
        (FAILED_STOP, "stop: exit code 1"),
        (FAILED_STOP[:2], "stop: exit code 1"),  # its failure has expired, as in earlier releases
        ([MONITORED, result("last_0", "stop", 12, code=1, status=2)], "stop: timed out"),
        ([{**FAILED_STOP[1], "exit-reason": "no\nlink"}], "stop: no link"),
        ([result("last_failure_0", "start", 9, code=5, status=7), result("last_0", "stop", 10)], "start: exit code 5"),
        ([STARTED, NEW_MONITOR, FAILED_MONITOR], "monitor: exit code 7"),
    ],
)
def test_a_failure_that_pacemaker_leaves_alone_gets_a_new_probe(pacemaker, history, failure):
    pacemaker.record(*history)
    recovery.main()
    assert (len(pacemaker.refreshed_at), pacemaker.retried) == (1, [f"1 1800000001 {failure}"])


@pytest.mark.parametrize(
    "history",
    [
        [STARTED, MONITORED],
        [STARTED, NEW_MONITOR],  # it may hang for ten minutes
        [STARTED, NEW_MONITOR, {**FAILED_MONITOR, "rc-code": "190"}],
        [result("last_0", "monitor", 5, code=7)],
        [result("last_failure_0", "monitor", 5), result("last_0", "monitor", 5), MONITORED],
        [FAILED_MONITOR, result("last_0", "start", 13), result("monitor_5000", "monitor", 14, interval=5000)],
        [FAILED_MONITOR, NEW_MONITOR, result("last_0", "stop", -1, code=193, status=-1)],
        [result("last_failure_0", "start", 9, code=1), result("last_0", "stop", 10)],
    ],
)
def test_everything_else_is_left_to_pacemaker(pacemaker, history):
    pacemaker.record(*history)
    recovery.main()
    assert (pacemaker.refreshed_at, pacemaker.retried) == ([], [])


@pytest.mark.parametrize("name", ["stonith-enabled", "maintenance-mode"])
def test_fencing_and_maintenance_take_precedence(pacemaker, name):
    pacemaker.record(*FAILED_STOP)
    pacemaker.set_property(name, "true")
    recovery.main()
    assert pacemaker.refreshed_at == []


def test_a_lost_node_is_not_probed(pacemaker):
    pacemaker.record(*FAILED_STOP)
    pacemaker.node.set("join", "down")
    recovery.main()
    assert pacemaker.refreshed_at == []


def test_a_failure_that_ends_within_a_second_gets_no_probe(pacemaker):
    pacemaker.record(*FAILED_STOP)
    pacemaker.while_asleep = lambda: pacemaker.record(STARTED, MONITORED)
    recovery.main()
    assert pacemaker.refreshed_at == []


@pytest.mark.parametrize("interval", [2, TIMER_SECONDS])
def test_retries_neither_flood_nor_pause_for_two_minutes(pacemaker, interval):
    pacemaker.record(*FAILED_STOP)
    end = pacemaker.now + 600
    while pacemaker.now < end:
        recovery.main()
        pacemaker.now += interval
    times = [*pacemaker.refreshed_at, end]
    assert len(times) <= 15
    assert max(later - earlier for earlier, later in itertools.pairwise(times)) <= 81


def test_a_clock_that_is_set_back_does_not_end_the_retries(pacemaker):
    pacemaker.record(*FAILED_STOP)
    recovery.main()
    pacemaker.now -= 3600
    recovery.main()
    assert len(pacemaker.refreshed_at) == 2


def test_the_record_is_deleted_a_minute_after_the_recovery(pacemaker):
    pacemaker.record(*FAILED_STOP)
    recovery.main()
    pacemaker.record(STARTED, MONITORED)
    for seconds, records in ((59, 1), (2, 0)):
        pacemaker.now += seconds
        recovery.main()
        assert len(pacemaker.retried) == records


@pytest.mark.parametrize(("task", "code", "retries"), [("stop", "1", 1), ("stop", "0", 0), ("start", "1", 0)])
def test_the_alert_of_a_failed_stop_begins_the_recovery(pacemaker, monkeypatch, task, code, retries):
    pacemaker.record(*FAILED_STOP)
    monkeypatch.setattr("evernat.events.alert.to_journal", lambda fields: None)
    monkeypatch.setattr(sys, "argv", ["evernat"])
    for name, value in {"kind": "resource", "node": "nat-a", "rsc": "eni", "task": task, "rc": code}.items():
        monkeypatch.setenv(f"CRM_alert_{name}", value)
    assert (main.main(), len(pacemaker.refreshed_at)) == (0, retries)
