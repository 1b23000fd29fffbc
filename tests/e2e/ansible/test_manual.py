# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the manual's node commands on each topology, as the login user. With -s, the tests print a transcript."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from lab.cluster import wait_for
from lab.lab import CHECK_IP_NAME, QUICK_DELAYS, Lab, LabSettings
from lab.pair import Pair
from lab.services import SETTLED_LIMIT, Services
from tests.support.docs import manual
from tests.support.e2e.names import lab_name

TOPOLOGIES = [
    pytest.param((1, {"provision_failover": "elastic_ip"}), id="elastic_ip"),
    pytest.param((1, {}), id="floating_eni"),
    pytest.param((2, {}), id="multi_az"),
]
COMMAND_SECONDS = 300.0
SUBSTITUTIONS = {"--runs 10": "--runs 1", "example.com": CHECK_IP_NAME}
AGENT_LOG = re.compile(r"journalctl .*\b(eip|eni|watch)\b")
# Commands with which an operator causes a problem on the standby, and the problem's kind.
CAUSES = [
    ("maintenance", "crm_attribute --type crm_config --name maintenance-mode --update true"),
    ("maintenance", "crm_resource --resource {resource} --meta --set-parameter is-managed --parameter-value false"),
    ("by-hand", "crm_resource --resource {resource} --ban --node {node}"),
    ("host-standby", "crm_standby --node {node} --update on"),
]


class Cluster(Services):
    """A cluster of any topology. `active`, `standby` and `resource` refer to the first egress IP."""

    @property
    def active(self) -> str:
        status = self.said(self.lab.pair()[0])
        name = status.get("services", [status])[0]["holder"]
        return next(node for node in self.lab.pair() if self.pair.name(node) == name)

    @property
    def standby(self) -> str:
        return self.lab.peer(self.active)

    @property
    def resource(self) -> str:
        return "eip-nat-a" if self.holders() else "eni"

    def problems(self, node: str) -> set[str]:
        return {each["kind"] for each in self.said(node).get("troubles", [{"kind": "no status"}])}

    def wait_healthy(self, after: str) -> None:
        def is_healthy() -> bool:
            return not any(map(self.problems, self.lab.pair()))

        wait_for(f"no node reports a problem after {after}", is_healthy, SETTLED_LIMIT, self.told)

    def type(self, node: str, command: str) -> str:
        """Run a command in a login shell of the user admin, check that it succeeds, and return its output."""
        for old, new in SUBSTITUTIONS.items():
            command = command.replace(old, new)
        login = ["runuser", "--login", "admin", "--command", f"set -o pipefail; {command}"]
        result = self.lab.hosts[node].run(login, timeout=COMMAND_SECONDS)
        transcript = f"{self.pair.name(node)}$ {command}\n{result.stdout[-4000:]}{result.stderr}"
        print(transcript)
        # A log search exits with 1 if nothing matches.
        assert result.returncode in ((0, 1) if re.search("journalctl .*grep", command) else (0,)), transcript
        assert not re.search("not found|Permission denied|not seeing messages", result.stderr), transcript
        return result.stdout


def commands(place: str) -> list[str]:
    found = [command for _page, where, command in manual.commands() if where == place]
    assert found
    return found


@pytest.fixture(scope="module", params=TOPOLOGIES)
def deployed(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    zones, variables = request.param
    with Lab(LabSettings(name=lab_name("manual"), delays=QUICK_DELAYS, zones=zones)) as lab:
        pair = Pair(lab)
        pair.install()
        pair.set_variables(variables)
        pair.playbook("site")
        yield Cluster(pair)


@pytest.fixture
def cluster(deployed: Cluster) -> Cluster:
    if deployed.holders():
        deployed.bring_home()  # or an automatic failback could interrupt the test
    deployed.wait_healthy("the previous step")
    return deployed


@pytest.mark.parametrize("role", ["standby", "active"])
def test_the_commands_for_any_node_work_and_move_no_traffic(cluster: Cluster, role: str) -> None:
    active, node = cluster.active, getattr(cluster, role)
    for command in commands("on-host"):
        output = cluster.type(node, command)
        if node == active and AGENT_LOG.search(command):
            assert re.search(r" (eip|eni|watch)\(\S+\)\[", output), command
        if re.search("systemctl (kill|restart)", command):
            cluster.wait_healthy(command)
    cluster.wait_healthy("all commands")
    assert cluster.active == active


@pytest.mark.parametrize(("kind", "cause"), CAUSES, ids=["maintenance", "unmanaged", "ban", "standby-mode"])
def test_the_runbook_fixes_the_problem(cluster: Cluster, kind: str, cause: str) -> None:
    node = cluster.standby
    cluster.type(node, f"sudo {cause.format(resource=cluster.resource, node=cluster.pair.name(node))}")
    wait_for(f"the status reports {kind}", lambda: kind in cluster.problems(node), SETTLED_LIMIT, cluster.told)
    cluster.type(node, "! sudo evernat status")
    for command in manual.runbook(kind):
        cluster.type(node, command)
    cluster.wait_healthy(f"the runbook for {kind}")


def test_the_commands_for_the_active_node_work(cluster: Cluster) -> None:
    for command in commands("on-holder"):
        cluster.type(cluster.active, command)
        cluster.wait_healthy(command)
