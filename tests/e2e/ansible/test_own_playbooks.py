# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the playbooks of docs/own-playbooks.md as printed, from an empty folder with the installed tarball.

The tests of each topology are sequential steps.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from lab.account import make_key
from lab.benchmark.replacements import terminate
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.operator import PlaybookRun
from lab.pair import Pair
from lab.topologies import ELASTIC_IP, ENI, MULTI_AZ, TOPOLOGIES, Cluster
from tests.support.docs import examples
from tests.support.e2e.names import lab_name

OUTAGE_LIMIT_MS = 60_000  # generous: the benchmark measures it
MARKERS = "/run/evernat-deployment /run/evernat-rollout /run/evernat-cutover"


class Project(Cluster):
    """A user's folder, and the cluster that its playbooks build."""

    def __init__(self, pair: Pair, topology: str) -> None:
        super().__init__(pair, topology)
        self.folder = self.lab.state / "project"
        self.folder.mkdir()

    def run(self, text: str, *arguments: str, check: bool = True) -> PlaybookRun:
        playbook = self.folder / "playbook.yml"
        playbook.write_text(text)
        return self.lab.operator.playbook(str(playbook), "-e", f"@{self.lab.pair_file}", *arguments, check=check)

    def verify(self) -> None:
        run = self.pair.playbook("verify")
        assert "[WARNING]" not in run.output, run.output

    def on_each_node(self, script: str) -> list[str]:
        return [self.pair.run(node, "sh", "-c", script, check=False) for node in self.lab.pair()]


@contextmanager
def new_project(topology: str) -> Iterator[Project]:
    with Lab(LabSettings(name=lab_name("own"), delays=QUICK_DELAYS, zones=2 if topology == MULTI_AZ else 1)) as lab:
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_failover": ELASTIC_IP} if topology == ELASTIC_IP else {})
        yield Project(pair, topology)


@pytest.fixture(scope="class", params=TOPOLOGIES)
def project(request: pytest.FixtureRequest) -> Iterator[Project]:
    with new_project(request.param) as made:
        yield made


class TestAsPrinted:
    def test_the_playbook_builds_a_complete_cluster(self, project: Project) -> None:
        lab = project.lab
        mark = lab.aws.calls.mark()
        run = project.run(examples.BUILD_PLAYBOOK)
        assert "[WARNING]" not in run.output
        writes = lab.aws.calls.mutating(mark)
        first_of_a_node = next(index for index, call in enumerate(writes) if call.host != "operator")
        assert [call.action for call in writes].index("CreateRoute") >= first_of_a_node
        assert len(lab.client("autoscaling").describe_auto_scaling_groups()["AutoScalingGroups"]) == 2
        assert project.on_each_node(f"ls {MARKERS}") == ["", ""]

    def test_verify_passes_without_a_warning(self, project: Project) -> None:
        project.verify()

    def test_a_second_run_changes_nothing(self, project: Project) -> None:
        assert project.run(examples.BUILD_PLAYBOOK).changed_tasks() == []

    def test_a_power_cut_keeps_the_connections(self, project: Project) -> None:
        project.wait_settled()
        seen = project.play(project.power_cut)
        assert seen[project.zone.client].outage_ms > 0
        assert all(each.is_unharmed(OUTAGE_LIMIT_MS) for each in seen.values()), seen


@pytest.fixture(scope="class")
def adapted() -> Iterator[Project]:
    with new_project(ENI) as made:
        yield made


class TestAdapted:
    def test_usual_play_keywords_and_a_migration_with_alarms(self, adapted: Project) -> None:
        """The play for the nodes gathers facts at once, and the others have a local connection."""
        lab = adapted.lab
        (gateway,) = lab.ec2.describe_internet_gateways()["InternetGateways"]
        route = {"RouteTableId": lab.account.private_route_table_id, "DestinationCidrBlock": "0.0.0.0/0"}
        lab.ec2.create_route(**route, GatewayId=gateway["InternetGatewayId"])
        topic = lab.client("sns").create_topic(Name="alarms")["TopicArn"]
        adapted.pair.set_variables({"provision_replace_default_routes": True, "monitoring_alarm_topic_arn": topic})
        local = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}"}
        playbook = examples.with_keywords(examples.BUILD_PLAYBOOK, "localhost", connection="local", vars=local)
        adapted.run(examples.with_keywords(playbook, "evernat_hosts", gather_facts=True, serial=2))
        assert adapted.active in lab.pair()
        assert adapted.on_each_node(f"ls {MARKERS}") == ["", ""]
        assert len(lab.client("cloudwatch").describe_alarms()["MetricAlarms"]) == 2
        adapted.verify()

    def test_site_and_a_preview_find_nothing_to_change(self, adapted: Project) -> None:
        assert adapted.pair.playbook("site").changed_tasks() == []
        assert adapted.run(examples.BUILD_PLAYBOOK, "--check").changed_tasks() == []

    @pytest.mark.parametrize(
        ("keywords", "advice"),
        [
            ({"serial": 1}, "Remove `serial` from this play."),
            ({"strategy": "free"}, "Set `strategy: linear` in this play."),
            ({"become": False}, "Add `become: true` to the play."),
        ],
        ids=["serial", "free", "no become"],
    )
    def test_a_play_that_cannot_work_is_refused_before_any_change(
        self, adapted: Project, keywords: dict[str, Any], advice: str
    ) -> None:
        playbook = examples.with_keywords(examples.BUILD_PLAYBOOK, "evernat_hosts", **keywords)
        changes = {"router_conntrack": {"nf_conntrack_max": 70000}, "cluster_token": 2000}
        run = adapted.run(playbook, "-e", json.dumps(changes), check=False)
        assert (run.rc, run.changed) == (2, 0)
        assert advice in run.output
        assert not re.search(r"\b__[a-z]+_", run.output)
        assert adapted.on_each_node(f"ls {MARKERS}") == ["", ""]

    def test_your_own_key_and_rule_survive_a_replacement(self, adapted: Project) -> None:
        key = make_key(adapted.lab.state / "colleague").with_suffix(".pub").read_text()
        (adapted.folder / "colleague.pub").write_text(key)
        adapted.run(examples.OWN_TASKS_PLAYBOOK)
        assert adapted.run(examples.OWN_TASKS_PLAYBOOK).changed_tasks() == []
        adapted.verify()
        terminate(adapted, [adapted.standby])
        for text in adapted.on_each_node("cat /home/admin/.ssh/authorized_keys; nft list table inet mine"):
            assert key.strip() in text
            assert text.count("tcp dport 25 reject") == 1
