# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the list of missing IAM permissions that `verify` gets from `validate-all`, and tie it to the nodes' calls."""

from __future__ import annotations

import ast
import json
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import botocore.session
import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils import _host_health
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import iam_policy

import _evernat_core
import evernat
from _evernat_core import api
from _evernat_core.api import ApiError
from evernat.aws import denials, session
from evernat.aws.ec2 import Ec2
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.resources.eip.agent import AGENT as EIP_AGENT
from evernat.resources.eni.agent import AGENT as ENI_AGENT
from evernat.state import managed
from evernat.util.deadline import Deadline
from tests.support.node import eip_bench, fixtures
from tests.support.virtual_time import VirtualClock

AGENTS = {"eni": (ENI_AGENT, fixtures.PARAMETERS), "eip": (EIP_AGENT, eip_bench.PARAMETERS)}
METHODS = pytest.mark.parametrize("method", AGENTS)
RESPONSE = f"""<r><networkInterfaceSet><item><networkInterfaceId>{fixtures.PARAMETERS["interface_id"]}
</networkInterfaceId><status>in-use</status><sourceDestCheck>false</sourceDestCheck><attachment>
<attachmentId>eni-attach-1</attachmentId><instanceId>{eip_bench.PEER}</instanceId><deviceIndex>1</deviceIndex>
<status>attached</status></attachment></item></networkInterfaceSet><addressesSet><item>
<allocationId>{eip_bench.EIP}</allocationId><associationId>eipassoc-1</associationId></item></addressesSet></r>"""
# The nodes' other calls, and why `verify` does not list them.
UNLISTED = {
    "DescribeNetworkAcls": "the drift check reports its own permissions",
    "DescribeSecurityGroups": "the same",
    "DescribeSubnets": "the same",
    "DescribeVpcBlockPublicAccessExclusions": "the same",
    "ModifyNetworkInterfaceAttribute": "an optional repair, which the watcher's dry run tests",
    "DescribeInstanceAttribute": "only for a warning about stop protection",
    "EnterStandby": "has no dry run",
    "ExitStandby": "has no dry run",
    "EnableVgwRoutePropagation": "no call, but the origin of a route",
}


class Aws:
    """AWS below the node's real client. `errors` has the error code for each failing action."""

    def __init__(self, patch: pytest.MonkeyPatch, unit_file: Path) -> None:
        self.errors: dict[str, str] = {}
        self.calls: list[Mapping[str, str]] = []
        self.unit_file = unit_file
        clock = VirtualClock()
        patch.setattr(denials, "time", clock)
        patch.setattr(managed, "AUTOSCALING_UNIT_FILE", str(unit_file))
        patch.setattr(netconfig, "missing_for_start", lambda config: [])
        patch.setattr(Ec2, "_call", self._call)
        for name in ("ec2_client", "service_client"):
            patch.setattr(session, name, lambda *_arguments, **_options: Ec2("eu-west-1", None, None))

    def _call(self, parameters: Mapping[str, str], timeout: float) -> tuple[ElementTree.Element, None]:
        self.calls.append(parameters)
        if parameters["Action"] in self.errors:
            raise ApiError(self.errors[parameters["Action"]])
        return ElementTree.fromstring(RESPONSE), None

    def deny(self, actions: Collection[str]) -> None:
        self.errors = {each: "AccessDenied" if "AutoScaling" in each else api.UNAUTHORIZED_CODE for each in actions}


@pytest.fixture
def aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Aws:
    return Aws(monkeypatch, tmp_path / "evernat-group.service")


Verify = Callable[..., _host_health.Verdict]


@pytest.fixture
def verify(aws: Aws, capsys: pytest.CaptureFixture[str]) -> Verify:
    """Return a function that runs an agent as `verify` does, and evaluates the result."""

    def run(method: str, has_features: bool = False) -> _host_health.Verdict:
        agent, parameters = AGENTS[method]
        parameters = {**parameters, "instance_id": eip_bench.ME, "fencing": str(has_features).lower()}
        if has_features:
            aws.unit_file.touch()
        dry_run = {"what": "move", "agent": method, "instance": method, "parameters": parameters}
        environ = _host_health.dry_run_command(dry_run, "/usr/lib/ocf")["environment"]
        call: Any = ocf.Call("validate-all", environ, agent.settings_of(environ), Deadline(60), fixtures.Recorder())
        try:
            answer = {"rc": agent.actions["validate-all"].handler(call), "stderr": ""}
        except ocf.Failure as failure:
            answer = {"rc": failure.code, "stderr": failure.reason}
        answer["stdout"] = capsys.readouterr().out
        return _host_health.evaluate({"host": "nat-a", "agents": [dry_run]}, {method: answer}, [])

    return run


def called(aws: Aws, verify: Verify, method: str, has_features: bool = True) -> set[str]:
    aws.calls.clear()
    verdict = verify(method, has_features)
    assert (verdict.findings, verdict.permissions) == ([], [])
    return {call["Action"] for call in aws.calls}


def named(verdict: _host_health.Verdict) -> set[str]:
    listed = verdict.permissions[0].partition("a recovery needs: ")[2].partition(". Fix: ")[0]
    return {name.partition(":")[2] for name in listed.split(", ")}


def test_a_role_that_cannot_read_the_peers_state_gets_a_warning_that_blocks_nothing(aws: Aws, verify: Verify) -> None:
    aws.deny(["DescribeInstanceStatus"])
    verdict = verify("eni")
    assert (verdict.findings, named(verdict)) == ([], {"DescribeInstanceStatus"})


@METHODS
def test_each_missing_permission_is_named(aws: Aws, verify: Verify, method: str) -> None:
    for action in called(aws, verify, method):
        aws.deny([action])
        assert named(verify(method, True)) == {action}


@pytest.mark.parametrize(
    ("method", "read", "release"),
    [
        ("eni", "DescribeNetworkInterfaces", "DetachNetworkInterface"),
        ("eip", "DescribeAddresses", "DisassociateAddress"),
    ],
)
def test_all_are_named_at_once_although_the_failover_check_fails(
    aws: Aws, verify: Verify, method: str, read: str, release: str
) -> None:
    actions = called(aws, verify, method)
    aws.deny(actions - {read})
    assert named(verify(method, True)) == actions - {read}
    aws.deny(actions)
    verdict = verify(method, True)
    assert (len(verdict.findings), named(verdict)) == (1, actions - {release})
    assert f"NOT verified: ec2:{release} (its test needs ec2:{read})" in verdict.permissions[1]


def test_an_unanswered_call_is_no_missing_permission(aws: Aws, verify: Verify) -> None:
    aws.errors["DescribeInstanceStatus"] = "Timeout"
    verdict = verify("eni")
    assert verdict.findings == []
    assert verdict.permissions == ["these IAM permissions were NOT verified: ec2:DescribeInstanceStatus (Timeout)."]


@METHODS
def test_only_reads_and_dry_runs_are_sent(aws: Aws, verify: Verify, method: str) -> None:
    called(aws, verify, method)
    assert [call for call in aws.calls if not call["Action"].startswith("Describe") and "DryRun" not in call] == []


@METHODS
@pytest.mark.parametrize("has_features", [False, True])
def test_the_smallest_role_of_site_has_every_listed_permission(
    aws: Aws, verify: Verify, method: str, has_features: bool
) -> None:
    build = iam_policy.shared_eni_policy if method == "eni" else iam_policy.per_zone_policy
    wanted: Any = dict.fromkeys(("drift_check", "repair_drift", "topic_arn", "cloudwatch_namespace"), ())
    wanted.update(name="nat", fencing="aws" if has_features else "none")
    policy = build(wanted, iam_policy.Resources(["eni-1"], ["eipalloc-1"], ["rtb-1"], ["nat-a"] * has_features))
    actions = called(aws, verify, method, has_features)
    assert [action for action in actions if f':{action}"' not in json.dumps(policy)] == []


def actions_by_file() -> dict[Path, set[str]]:
    """Return the EC2 and Auto Scaling actions that each file of the node library names."""
    models = [botocore.session.get_session().get_service_model(name) for name in ("ec2", "autoscaling")]
    known = {name for model in models for name in model.operation_names}
    found = {}
    for package in (evernat, _evernat_core):
        root = Path(package.__path__[0])
        for file in root.rglob("*.py"):
            nodes = ast.walk(ast.parse(file.read_text()))
            found[file.relative_to(root)] = known & {node.value for node in nodes if isinstance(node, ast.Constant)}
    return found


def test_the_list_has_every_call_that_the_nodes_make(aws: Aws, verify: Verify) -> None:
    """If this fails for a new call, test its permission in validate.py or permissions.py, or add it to UNLISTED."""
    listed = {method: called(aws, verify, method) for method in AGENTS}
    used = actions_by_file()
    assert set().union(*used.values()) - listed["eni"] - listed["eip"] == set(UNLISTED)
    for method, actions in listed.items():
        files = [file for file in used if method in file.parts or file.stem.split("_")[0] == method]
        assert set().union(*(used[file] for file in files)) - actions <= set(UNLISTED), method
