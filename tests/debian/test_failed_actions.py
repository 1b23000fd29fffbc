# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sweep pairs of failed actions with Debian's scheduler, the role's configuration and the nodes' recovery decisions."""

from __future__ import annotations

import re
import time
from datetime import UTC, datetime
from typing import NamedTuple
from xml.etree import ElementTree

import pytest
import yaml

from evernat.pacemaker import stalls
from evernat.pacemaker.names import Service
from lab import ROOT
from tests.faults.monitors import unmonitored
from tests.support.cib_file import CibFile, render
from tests.support.local_playbook import multi_az

NODES = ("nat-a", "nat-b")
FLOATING_ENI = yaml.safe_load((ROOT / "playbooks/inventory/existing.yml").read_text())["evernat_hosts"]["vars"]
METHODS = {"floating_eni": (FLOATING_ENI, Service()), "elastic_ip": (multi_az(NODES), Service("nat-a"))}
ACTION = re.compile(r"Resource action: ([\w-]+?)(?::\d)? +(\w+)(?:=(\d+))? on (\S+)")
CHANGES = {"start": True, "migrate_from": True, "stop": False}  # whether the resource runs afterwards
NOT_RUNNING = 7
MAX_TRANSITIONS = 20
LATER = 300  # seconds after which every failure has expired


class Action(NamedTuple):
    resource: str
    task: str
    interval: str
    node: str

    def returns(self, code: int) -> str:
        return f"{self.resource}_{self.task}_{self.interval}@{self.node}={code}"


class Failure(NamedTuple):
    """The next such action fails, before or after it has done its work."""

    action: Action
    has_effect: bool = False


class Cluster(CibFile):
    """A cluster in which nat-a is active. `running` is what really runs, whatever Pacemaker believes."""

    def __init__(self, environment, file, script, service):
        super().__init__(environment, file, NODES)
        self.service = service
        self.script = script
        self.running, self.owner, self.failures, self.done, self.offset = set(), "", [], [], 0
        self.transition("--quorum=true", *(f"--node-up={name}" for name in NODES))
        self.apply(script)
        self.settle()
        assert self.active == ["nat-a"]
        self._initial = file.read_text(), frozenset(self.running)

    def reset(self, *failures):
        self.file.write_text(self._initial[0])
        self.running, self.owner = set(self._initial[1]), "nat-a"
        self.failures, self.done, self.offset = list(failures), [], 0

    @property
    def active(self):
        return sorted(node for resource, node in self.running if resource == self.service.resource)

    def report(self):
        return ElementTree.fromstring(self.run("crm_mon", "-1", "--output-as=xml"))

    def set(self, node, name, value):
        """Set a node attribute, or delete it if the value is None."""
        cib = ElementTree.parse(self.file)
        state = cib.find(f"./status/node_state[@uname='{node}']")
        if (pairs := state.find("transient_attributes/instance_attributes")) is None:
            holder = ElementTree.SubElement(state, "transient_attributes", id=state.get("id"))
            pairs = ElementTree.SubElement(holder, "instance_attributes", id=f"status-{state.get('id')}")
        for pair in pairs.findall(f"nvpair[@name='{name}']"):
            pairs.remove(pair)
        if value is not None:
            ElementTree.SubElement(pairs, "nvpair", id=f"{node}-{name}", name=name, value=str(value))
        cib.write(self.file)

    def transition(self, *events):
        """Run one transition, and return its actions."""
        failing = {each.action: each for each in reversed(self.failures)}
        probes = [Action(resource, "monitor", "0", node) for resource, node in self.running]
        results = [action.returns(1) for action in failing]
        results += [probe.returns(0) for probe in probes if probe not in failing]
        now = datetime.fromtimestamp(time.time() + self.offset, UTC).strftime("%Y-%m-%d %H:%M:%SZ")
        files = ("--xml-file", str(self.file), "--save-output", str(self.file), "--set-datetime", now)
        output = self.run("crm_simulate", "--simulate", *files, *events, *(f"--op-fail={each}" for each in results))
        actions = [Action(name, task, interval or "0", node) for name, task, interval, node in ACTION.findall(output)]
        actions = [action for action in actions if action.task != "clear_failcount"]
        for action in actions:
            self._carry_out(action, failing.get(action))
        self.done += actions
        for action in actions:
            if action.interval != "0" and (action.resource, action.node) not in self.running:
                return actions + self.transition(f"--op-inject={action.returns(NOT_RUNNING)}")
        return actions

    def _carry_out(self, action, failure):
        if failure:
            self.failures.remove(failure)
        if action.task not in CHANGES or (failure and not failure.has_effect):
            return
        change = self.running.add if CHANGES[action.task] else self.running.discard
        change((action.resource, action.node))
        if action.resource == self.service.resource and CHANGES[action.task]:
            self.owner = action.node

    def settle(self):
        """Run the watchers, Pacemaker and the recovery, until none of them acts."""
        for _attempt in range(MAX_TRANSITIONS):
            for node in NODES:
                self.set(node, f"barred{self.service.suffix}", int(self.owner in self.active and self.owner != node))
            if not self.transition() and not self.recover():
                return
        raise AssertionError(f"the cluster does not settle: {self.done}")

    def recover(self):
        """Carry out what `evernat recover` decides once its pause is over. Return whether there was anything."""
        found = [each for each in stalls.histories(ElementTree.parse(self.file).getroot()) if each.stall]
        for history in found:
            retry = stalls.next_retry(history, history.retry.at + LATER if history.retry else time.time())
            self.set(history.host, history.attribute, retry.as_attribute())
            self._refresh(history.resource, history.host)
        return bool(found)

    def _refresh(self, resource, node):
        cib = ElementTree.parse(self.file)
        counts = (f"fail-count-{resource}#", f"last-failure-{resource}#")
        for parent in cib.find(f"./status/node_state[@uname='{node}']").iter():
            for each in list(parent):
                if each.get("id") == resource or each.get("name", "").startswith(counts):
                    parent.remove(each)
        cib.write(self.file)

    def fail_monitor(self, resource):
        self.transition(f"--op-inject={Action(resource, 'monitor', '5000', 'nat-a').returns(1)}")

    def switch_over(self):
        self.set("nat-b", f"wanted{self.service.suffix}", 1)
        self.transition()
        self.set("nat-b", f"wanted{self.service.suffix}", None)

    def describe(self, failures):
        return "\n".join(map(str, (*failures, *self.done)))

    def play(self, trigger, *failures):
        """Return the actions that follow the trigger, and assert that the cluster recovers for good."""
        self.reset(*failures)
        trigger(self)
        for self.offset in (0, LATER):
            self.settle()
            assert len(self.active) == 1, self.describe(failures)
        report = self.report()
        believed = report.iterfind(".//resource[@active='true']")
        started = {(each.get("id"), node.get("name")) for each in believed for node in each.iterfind("node")}
        assert started == self.running >= {(self.service.watcher, node) for node in NODES}, self.describe(failures)
        assert unmonitored(report, ElementTree.parse(self.file).getroot()) == [], self.describe(failures)
        assert report.find(".//resource[@blocked='true']") is None, self.describe(failures)
        return list(self.done)


def failures_of(actions):
    for action in dict.fromkeys(actions):
        yield Failure(action)
        if action.task in CHANGES:
            yield Failure(action, has_effect=True)


def sweep(cluster, trigger, depth, *failures):
    """Fail each action that follows, up to `depth` of them in a row. Return the number of sequences."""
    actions = cluster.play(trigger, *failures)
    if len(failures) == depth:
        return 1
    if failures:
        actions = actions[actions.index(failures[-1].action) + 1 :]
    return 1 + sum(sweep(cluster, trigger, depth, *failures, each) for each in failures_of(actions))


@pytest.fixture(scope="module", params=METHODS)
def cluster(request, host, tmp_path_factory):
    variables, service = METHODS[request.param]
    folder = tmp_path_factory.mktemp(request.param)
    return Cluster(host[1], folder / "cib.xml", render(folder, variables), service)


def test_any_action_may_fail_after_a_failed_monitor(cluster):
    assert sweep(cluster, lambda it: it.fail_monitor(it.service.resource), 1) >= 6


def test_any_action_may_fail_after_a_failed_monitor_of_the_watcher(cluster):
    assert sweep(cluster, lambda it: it.fail_monitor(it.service.watcher), 1) >= 6


def test_any_two_actions_of_a_switchover_may_fail(cluster):
    assert sweep(cluster, Cluster.switch_over, 2) >= 20


def test_the_standby_takes_over_from_a_node_whose_stop_has_failed(cluster):
    stop = Action(cluster.service.resource, "stop", "0", "nat-a")
    cluster.play(lambda it: it.fail_monitor(it.service.resource), Failure(stop, has_effect=True))
    assert cluster.active == ["nat-b"]


def test_a_node_that_still_forwards_after_its_failed_stop_stays_active(cluster):
    stop = Action(cluster.service.resource, "stop", "0", "nat-a")
    actions = cluster.play(lambda it: it.fail_monitor(it.service.resource), Failure(stop))
    assert [each.task for each in actions if each.task != "monitor"] == ["stop"]


def test_a_switchover_returns_to_a_node_whose_stop_has_failed(cluster):
    stop = Action(cluster.service.resource, "stop", "0", "nat-a")
    cluster.play(Cluster.switch_over, Failure(stop, has_effect=True))
    assert cluster.active == ["nat-b"]
    cluster.set("nat-a", f"wanted{cluster.service.suffix}", 1)
    cluster.transition()
    assert cluster.active == ["nat-a"]


def test_a_failed_stop_does_not_expire_into_a_running_resource(cluster):
    cluster.reset(Failure(Action(cluster.service.resource, "stop", "0", "nat-a"), has_effect=True))
    cluster.fail_monitor(cluster.service.resource)
    cluster.file.write_text(re.sub(r'(last-rc-change|value)="\d{10}"', r'\1="1700000000"', cluster.file.read_text()))
    assert cluster.report().find(f".//resource[@id='{cluster.service.resource}']").get("failed") == "true"


def test_a_deployment_is_possible_while_a_failed_stop_blocks_the_resource(cluster):
    cluster.reset(Failure(Action(cluster.service.resource, "stop", "0", "nat-a")))
    cluster.fail_monitor(cluster.service.resource)
    assert not cluster.apply(cluster.script)


def test_with_fencing_a_failed_stop_fences(host, tmp_path):
    nodes = [{**node, "instance_id": f"i-{index:017}"} for index, node in enumerate(FLOATING_ENI["cluster_nodes"])]
    script = render(tmp_path, {**FLOATING_ENI, "cluster_fencing": "aws", "cluster_nodes": nodes})
    cluster = Cluster(host[1], tmp_path / "cib.xml", script, Service())
    cluster.reset(Failure(Action("eni", "stop", "0", "nat-a")))
    cluster.fail_monitor("eni")
    assert not cluster.recover()
    assert "Fence (off) nat-a" in cluster.run("crm_simulate", "--run", "--xml-file", str(cluster.file))


def test_only_the_nat_monitor_may_take_ten_minutes(cluster):
    cluster.reset()
    graph = cluster.file.with_name("graph.xml")
    cluster.file.write_text(re.sub(r"(?s)<lrm .*?</lrm>", "", cluster.file.read_text()))
    cluster.run("crm_simulate", "--run", "--xml-file", str(cluster.file), "--save-graph", str(graph))
    found = {}
    for action in ElementTree.parse(graph).iterfind(".//action_set/rsc_op[@operation='monitor']"):
        meta = action.find("attributes").attrib
        key = action.find("primitive").get("type"), "CRM_meta_interval" in meta and meta["CRM_meta_interval"] != "0"
        found[key] = meta["CRM_meta_timeout"], meta.get("CRM_meta_op_no_wait")
    agent = cluster.service.agent
    assert found == {
        (agent, True): ("600000", "true"),
        (agent, False): ("20000", None),
        ("watch", True): ("20000", None),
        ("watch", False): ("20000", None),
    }
