# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the manual's table of Pacemaker's commands, and the status after each, with Debian's scheduler on a file."""

from __future__ import annotations

import json
import re
import shlex
import sys
from pathlib import Path

import pytest
import yaml

from evernat.pacemaker.names import Service
from lab import ROOT
from tests.support.cib_file import CibFile, render
from tests.support.local_playbook import multi_az

NODES = ("nat-a", "nat-b")
FLOATING_ENI = yaml.safe_load((ROOT / "playbooks/inventory/existing.yml").read_text())["evernat_hosts"]["vars"]
METHODS = {"floating_eni": (FLOATING_ENI, Service()), "elastic_ip": (multi_az(NODES), Service("nat-a"))}
PREFER = "crm_resource --resource RESOURCE --move --node nat-b"
FAILOVER = [["stop on nat-a"], ["start on nat-b"]]
# By command: the transitions that follow, the active nodes after a failure of the active one, and the status's problem.
EFFECTS = {
    "crm_mon -1": ([], ["nat-b"], ""),
    "crm_resource --resource RESOURCE --ban --node nat-b": ([], [], "nat-b is banned"),
    "crm_resource --resource RESOURCE --move": (FAILOVER, [], "nat-a is banned"),
    PREFER: ([], ["nat-b"], "nat-b is preferred"),
    "crm_standby --node nat-a --update on": (FAILOVER, [], "nat-a is in Pacemaker's standby mode"),
    "crm_attribute --type crm_config --name maintenance-mode --update true": ([], [], "Pacemaker is in maintenance"),
}
OPERATOR_KINDS = ("by-hand", "host-standby", "maintenance")
# Runs the program as root would, because `evernat move` refuses other users.
AS_ROOT = "import os, runpy, sys; os.geteuid = int; del sys.argv[0]; runpy.run_path(sys.argv[0], run_name='__main__')"


def documented() -> dict[str, str]:
    """Return the manual's commands, each with the command that undoes it."""
    page = (ROOT / "docs/reference/instances.md").read_text()
    section = page.partition("\n## Pacemaker's commands\n")[2].partition("\n## ")[0]
    return dict(re.findall(r"(?m)^\| `(.*?)` \|.*\| (?:`(.*)` )?\|$", section))


class Cluster(CibFile):
    """A cluster in which nat-a is active. Like its watcher, a node is barred while its peer is active."""

    def __init__(self, host: tuple[Path, dict[str, str]], folder: Path, script: str, service: Service) -> None:
        self._library, environment = host
        (folder / "crm_node").write_text("#!/bin/sh\necho nat-a\n")
        (folder / "crm_node").chmod(0o755)
        super().__init__({**environment, "PATH": f"{folder}:{environment['PATH']}"}, folder / "cib.xml", NODES)
        self.service = service
        self.apply(script)
        self.schedule("--quorum=true", *(f"--node-up={name}" for name in NODES))
        assert (self.settle(), self.active) == ([], ["nat-a"])

    @property
    def active(self) -> list[str]:
        return self.run("crm_resource", "--resource", self.service.resource, "--locate", "--quiet").split()

    def schedule(self, *events: str) -> list[str]:
        """Run one transition, and return its actions on the resource."""
        files = ("--xml-file", str(self.file), "--save-output", str(self.file))
        output = self.run("crm_simulate", "--simulate", *files, *events)
        return re.findall(rf"Resource action: {self.service.resource} +((?:start|stop|migrate_from) on \S+)", output)

    def set(self, node: str, name: str, value: int) -> None:
        attribute = ("--node", node, "--name", f"{name}{self.service.suffix}", "--lifetime", "reboot")
        self.run("crm_attribute", *attribute, "--update", str(value))

    def settle(self) -> list[list[str]]:
        """Return the actions of each transition, until there are no more."""
        transitions = []
        for _attempt in range(5):
            active = self.active
            for name, peer in (NODES, NODES[::-1]):
                self.set(name, "barred", int(active == [peer]))
            if not (actions := self.schedule()):
                return transitions
            transitions.append(actions)
        raise AssertionError(transitions)

    def type(self, command: str) -> list[list[str]]:
        self.run(*shlex.split(command.replace("RESOURCE", self.service.resource)))
        return self.settle()

    def evernat(self, *arguments: str) -> dict:
        command = (sys.executable, "-I", "-S", "-B", "-c", AS_ROOT, str(self._library), *arguments, "--json")
        return json.loads(self.run(*command, codes=(0, 1, 2)))

    def problems(self) -> list[dict[str, str]]:
        """Return the problems that an operator has caused. The test's machine has others: it is no NAT instance."""
        return [each for each in self.evernat("status")["troubles"] if each["kind"] in OPERATOR_KINDS]

    def refusal(self, target: str) -> str:
        return self.evernat("move", "--check", target)["refused"]


@pytest.fixture(scope="module", params=METHODS)
def method(request, tmp_path_factory):
    variables, service = METHODS[request.param]
    return render(tmp_path_factory.mktemp(request.param), variables), service


@pytest.fixture
def cluster(host, tmp_path, method):
    return Cluster(host, tmp_path, *method)


def test_each_documented_command_has_a_case():
    assert documented().keys() == EFFECTS.keys()


@pytest.mark.parametrize("command", EFFECTS)
def test_a_command_has_its_documented_effect_until_it_is_undone(cluster, command):
    transitions, after_failure, problem = EFFECTS[command]
    assert cluster.type(command) == transitions
    assert {each["text"][: len(problem)] for each in cluster.problems()} == ({problem} if problem else set())

    before, [active] = cluster.file.read_text(), cluster.active
    cluster.schedule(f"--node-down={active}")
    cluster.settle()
    assert [name for name in cluster.active if name != active] == after_failure

    cluster.file.write_text(before)
    assert cluster.type(documented()[command] or command) == []
    assert cluster.problems() == []


@pytest.mark.parametrize("options", ["", "--lifetime PT1H"])
def test_a_preferred_standby_gets_the_traffic_only_when_it_restarts(cluster, options):
    assert cluster.type(f"{PREFER} {options}") == []
    [problem] = cluster.problems()
    effect = f"does not move {cluster.service.what} now, but can when nat-b restarts"
    assert problem["text"] == f"nat-b is preferred by crm_resource, which {effect}"
    assert problem["text"] in cluster.refusal("nat-b")

    cluster.schedule("--node-down=nat-b")
    cluster.schedule("--node-up=nat-b")
    cluster.settle()
    assert cluster.active == ["nat-b"]


def test_a_preferred_active_node_keeps_the_traffic_until_the_fix(cluster):
    cluster.type(PREFER)
    cluster.schedule("--node-down=nat-b")
    cluster.schedule("--node-up=nat-b")
    [problem] = cluster.problems()
    effect = f"prevents a switchover of {cluster.service.what}"
    assert problem["text"] == f"nat-b is preferred by crm_resource, which {effect}"
    assert problem["text"] in cluster.refusal("nat-a")
    cluster.set("nat-a", "wanted", 1)
    assert cluster.settle() == []

    cluster.type(problem["remedy"].removeprefix("run "))
    assert cluster.active == ["nat-a"]


@pytest.mark.parametrize("time_zone", ["UTC", "CET-1"])
def test_an_expired_preference_is_no_problem(cluster, time_zone):
    cluster.environment["TZ"] = time_zone
    cluster.type(f"{PREFER} --lifetime PT10M")
    assert len(cluster.problems()) == 1
    cluster.file.write_text(re.sub(r' end="\d{4}', ' end="2020', cluster.file.read_text()))
    assert (cluster.problems(), cluster.refusal("nat-b")) == ([], "")
