# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a lost node needs an operator, from the output of Pacemaker, the journal and Auto Scaling."""

from __future__ import annotations

import json
import re
import time
from pathlib import Path
from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core.api import ApiError
from evernat.aws import session
from evernat.health import collector, peers, replacements, troubles
from evernat.health.catalog import Trouble
from evernat.pacemaker import commands
from tests.support.node.fake_host import LOST, Host
from tests.support.node.recorded import CIB, MONITOR

MEMBER = (
    '<r xmlns="x"><AutoScalingInstances><member><InstanceId>i-2</InstanceId><LifecycleState>{}</LifecycleState>'
    "<AutoScalingGroupName>group-b</AutoScalingGroupName></member></AutoScalingInstances></r>"
)


@pytest.fixture
def lost(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    """Return a function that reports the problem of nat-b. Its history lists events, each with its age in seconds."""
    host = Host(monkeypatch, tmp_path)
    host.write("HOSTS_FILE", json.dumps([{"name": "nat-b", "instance_id": "i-2", "address": "10.0.1.5"}]))
    host.outputs[" ".join(commands.CRM_MON_COMMAND)] = (0, LOST)
    monkeypatch.setattr(replacements, "uses_autoscaling", lambda: True)

    def problem(history: str, in_ccm: str = "0", state: str = "InService") -> Trouble:
        def journal(argv: list[str], seconds: float) -> Mock:
            assert {"--boot", "EVERNAT_HOST=nat-b", "EVERNAT_EVENT=host-lost", "EVERNAT_EVENT=host-joined"} < {*argv}
            (limit,) = re.findall(r"--lines=(\d+)", " ".join(argv))
            entries = [
                {"__REALTIME_TIMESTAMP": f"{(time.time() - int(age)) * 1e6:.0f}", "EVERNAT_EVENT": f"host-{event}"}
                for event, age in map(str.split, history.split(","))
            ]
            return Mock(stdout="\n".join(map(json.dumps, entries[-int(limit) :])))

        def ask(query: dict[str, str], seconds: float) -> ElementTree.Element:
            assert query == {"Action": "DescribeAutoScalingInstances", "InstanceIds.member.1": "i-2"}
            if not state:
                raise ApiError("AccessDenied")
            return ElementTree.fromstring(MEMBER.format(state))

        monkeypatch.setattr(replacements, "run", journal)
        monkeypatch.setattr(session, "service_client", lambda name, region: Mock(ask=ask))
        host.outputs[" ".join(commands.CIB)] = (0, re.sub(r'"nat-b" in_ccm="\d+"', f'"nat-b" in_ccm="{in_ccm}"', CIB))
        (found,) = [each for each in troubles.find_all(collector.take(True)) if each.kind == "host-lost"]
        return found

    return problem


@pytest.mark.parametrize(
    ("history", "in_ccm", "level", "text"),
    [
        ("joined 9000, lost 20", "0", "info", "AWS is replacing it"),
        ("lost 900, joined 800, lost 20", "false", "info", "AWS is replacing it"),
        ("lost 200, joined 100, lost 20", "0", "info", "AWS is replacing it"),
        ("joined 9000", "1797547314", "warning", "its Pacemaker is not in the cluster"),
        ("lost 90, joined 20", "true", "warning", "its Pacemaker is not in the cluster"),
        ("joined 9000", "0", "warning", "nat-b is not in the cluster"),  # the loss was not logged
        ("lost 700, lost 20", "0", "warning", "an instance that joins"),
        ("lost 700, joined 500, lost 400, joined 100, lost 20", "0", "warning", "left the cluster repeatedly"),
    ],
)
def test_only_a_recent_loss_awaits_replacement(lost: Any, history: str, in_ccm: str, level: str, text: str) -> None:
    problem = lost(history, in_ccm)
    assert problem.level == level
    assert text in problem.text


@pytest.mark.parametrize(
    ("state", "tool", "level", "fix"),
    [
        ("Standby", "site", "warning", "if it is terminated, run ansible-playbook evernat.aws.site"),
        ("EnteringStandby", "terraform", "warning", "--auto-scaling-group-name group-b --desired-capacity 1"),
        ("Terminating", "site", "info", "wait"),
    ],
)
def test_an_instance_in_standby_is_not_replaced(
    lost: Any, tmp_path: Path, state: str, tool: str, level: str, fix: str
) -> None:
    (tmp_path / "managed_by").write_text(tool)
    problem = lost("lost 20", state=state)
    assert (problem.level, problem.passes, "AWS is replacing it" in problem.text) == (level, True, level == "info")
    assert fix in problem.remedy


@pytest.mark.parametrize(("history", "level"), [("lost 20", "info"), ("lost 700", "warning")])
def test_a_state_that_auto_scaling_does_not_report_is_unknown(lost: Any, history: str, level: str) -> None:
    problem = lost(history, state="")
    assert problem.level == level
    assert "unknown" in problem.text
    assert "autoscaling:DescribeAutoScalingInstances failed: AccessDenied" in problem.text
    assert "AWS is replacing it" not in problem.text


@pytest.mark.parametrize(("state", "is_partition"), [("InService", True), ("", True), ("Terminating:Wait", False)])
def test_a_lost_node_that_answers_is_partitioned_unless_it_is_a_replacement(
    lost: Any, monkeypatch: pytest.MonkeyPatch, state: str, is_partition: bool
) -> None:
    monkeypatch.setattr(peers, "answers_ping", lambda address, mac: address == "10.0.1.5")
    problem = lost("lost 20", state=state)
    assert problem.level == ("warning" if is_partition else "info")
    assert ("Corosync cannot reach it" if is_partition else "AWS is replacing it") in problem.text


def test_an_instance_that_auto_scaling_no_longer_lists_was_replaced() -> None:
    assert replacements.is_replaced("nat-b", {"nat-c": ("InService", "group-c")})


@pytest.mark.parametrize(("code", "hosts"), [(commands.TIMED_OUT, ["nat-b"]), (0, []), (commands.NOT_RUN, [])])
def test_a_member_that_does_not_reply_is_reported(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, code: int, hosts: list[str]
) -> None:
    Host(monkeypatch, tmp_path).outputs["crmadmin -S nat-b"] = (code, "")
    assert collector.take(True)[0].unresponsive == []
    found = troubles.find_all(collector.take(True, pings_members=True))
    assert [each.host for each in found if each.kind == "cut" and "partition" in each.text] == hosts


@pytest.mark.parametrize(("later_state", "kind"), [(LOST, "host-lost"), (MONITOR, "cut")], ids=["current", "stale"])
def test_a_member_that_fails_during_the_ping_is_reported_from_a_new_snapshot(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, later_state: str, kind: str
) -> None:
    host = Host(monkeypatch, tmp_path)
    host.outputs["crmadmin -S nat-b"] = (commands.TIMED_OUT, "")
    lost_nodes = iter([set(), {"nat-c"}, {"nat-b"}])

    def wait(child: str, deadline: Any) -> bool:
        host.outputs[" ".join(commands.CRM_MON_COMMAND)] = (0, later_state)
        return False

    monkeypatch.setattr(commands, "wait", wait)
    monkeypatch.setattr(commands, "lost_nodes", lambda timeout: next(lost_nodes))
    found = troubles.find_all(collector.take(True, pings_members=True))
    assert [each.kind for each in found if each.host == "nat-b"] == [kind]
    assert next(lost_nodes, None) is None
