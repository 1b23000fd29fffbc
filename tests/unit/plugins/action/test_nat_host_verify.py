# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how nat_host_verify reports a verdict. test_host_health.py covers the verdict itself."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action.nat_host_verify import ActionModule

from tests.support.plugins.fake_host import action, said

QUESTIONS = {"host": "nat-a", "commands": {}, "closing": "The client routes were not changed."}
VARIABLES = {
    "inventory_hostname": "nat-a",
    "ansible_play_hosts": ["nat-a", "nat-b"],
    "hostvars": {"nat-a": {}},
    "asked": QUESTIONS,
}


def verified(answer: dict[str, Any], **variables: Any) -> dict[str, Any]:
    return action(ActionModule, [answer], questions="asked").run(task_vars={**VARIABLES, **variables})


def test_a_finding_fails_the_task() -> None:
    result = verified({"answers": {"data_path": said("a rule is missing", rc=1)}})
    assert result == {
        "failed": True,
        "msg": "nat-a: the data path: a rule is missing The client routes were not changed.",
    }


@pytest.mark.parametrize("rc", [0, 1])
def test_the_missing_permissions_of_all_egress_ips_are_one_warning_even_beside_a_finding(
    monkeypatch: pytest.MonkeyPatch, rc: int
) -> None:
    agents = [{"what": "move", "agent": "eip", "instance": name, "parameters": {}} for name in ("a", "b", "older")]
    monkeypatch.setitem(VARIABLES, "asked", {**QUESTIONS, "agents": agents, "ocf": "/usr/lib/ocf"})
    answers = {"a": said('{"denied": ["ec2:B", "ec2:A"]}', rc=rc), "b": said('{"denied": ["ec2:C", "ec2:A"]}')}
    result = verified({"answers": {**answers, "older": said()}})
    (warning,) = result["warnings"]
    assert "nat-a: the IAM role lacks permissions that a recovery needs: ec2:A, ec2:B, ec2:C. Fix: " in warning
    assert result.get("failed", False) == bool(rc)


def test_each_finding_has_a_line() -> None:
    result = verified({"answers": {"data_path": said(rc=1), "fencing": said(rc=1)}})
    assert [line[:7] for line in result["msg"].splitlines()] == ["nat-a: "] * 2


def test_a_pair_with_a_host_outside_of_the_inventory_has_no_summary() -> None:
    answers = {"status": said('{"holder": "nat-a", "hosts": [{}, {}]}')}
    result = verified({"answers": answers}, nodes=[{"name": "nat-a"}, {"name": "nat-b"}])
    assert (result["changed"], result.get("summary")) == (False, None)


def test_a_healthy_node_returns_its_passed_checks_and_its_status() -> None:
    status = '{"holder": "nat-a", "hosts": [{}, {}]}'
    result = verified({"answers": {"status": said(status)}})
    assert (result["fine"], result["stdout"]) == (["nat-a: is active."], status)


def test_a_host_that_was_not_asked_for_the_status_has_no_summary() -> None:
    assert "summary" not in verified({"answers": {}}, nodes=[{"name": "nat-a"}])


def test_the_module_gets_the_hosts_variables() -> None:
    verifying = action(ActionModule, [{"answers": {}}], questions="asked")
    verifying.settings = lambda *given, is_inside: {}
    verifying.run(task_vars=VARIABLES)
    assert verifying.host.call_args.kwargs["task_vars"] == VARIABLES


def test_an_unverified_check_is_a_warning() -> None:
    result = verified({"answers": {"clients": said(rc=3, stderr="it is a standby")}})
    assert (result["changed"], result.get("failed")) == (False, None)
    assert result["warnings"] == ["nat-a: whether this node forwards client traffic was NOT verified: it is a standby"]


def test_a_module_that_fails_fails_the_task() -> None:
    assert verified({"failed": True, "msg": "no Python"}) == {"failed": True, "msg": "no Python"}


def test_with_wrong_settings_no_host_is_asked() -> None:
    verifying = action(ActionModule, [], questions="asked")
    result = verifying.run(task_vars={**VARIABLES, "cluster_nodes": [{"name": "nat-a"}]})
    assert (result["failed"], result["msg"].split()[0], verifying.host.called) == (True, "cluster_nodes", False)


@pytest.mark.parametrize("given", [{"cluster_maintenance_window": "Sunday"}, {"cluster_timeout": 0}], ids=str)
def test_a_setting_that_the_checks_can_do_without_is_a_warning(given: dict[str, Any]) -> None:
    result = verified({"answers": {}}, **given)
    assert "failed" not in result
    assert [text.split()[0] for text in result["warnings"]] == [*given]


def test_the_other_host_speaks_for_itself() -> None:
    troubles = '[{"kind": "barred", "host": "%s", "text": "it is barred", "remedy": "wait"}]'
    for host, is_failed in (("nat-a", True), ("nat-b", False)):
        status = said(f'{{"holder": "nat-a", "hosts": [{{}}, {{}}], "troubles": {troubles % host}}}')
        assert verified({"answers": {"status": status}}).get("failed", False) == is_failed
