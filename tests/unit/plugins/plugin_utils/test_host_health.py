# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the commands for a node's health checks and the evaluation of their results."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._impl import host_verify
from ansible_collections.evernat.aws.plugins.plugin_utils._host_health import (
    Verdict,
    dry_run_command,
    evaluate,
    summary,
)

URL = "https://checkip.example.com"
QUESTIONS: dict[str, Any] = {
    "host": "nat-a",
    "agents": [{"what": "move", "instance": "eni"}, {"what": "check", "instance": "watch"}],
    "egress": {"url": URL, "source": "10.0.1.100", "address": "198.51.100.7"},
}


def trouble(kind: str, host: str, **more: Any) -> dict[str, Any]:
    return {"kind": kind, "host": host, "text": f"{host} is {kind}", "remedy": f"mend {kind}", **more}


def answer(stdout: Any = "", rc: int = 0, stderr: str = "") -> dict[str, Any]:
    return {"rc": rc, "stdout": stdout if isinstance(stdout, str) else json.dumps(stdout), "stderr": stderr}


def status(*troubles: dict[str, Any], **more: Any) -> dict[str, Any]:
    return answer({"holder": "nat-a", "hosts": [{}, {}], "troubles": troubles, **more})


SOUND = {
    "status": status(),
    "eni": answer(),
    "watch": answer(),
    "data_path": answer(),
    "fencing": answer(),
    "clients": answer([{"service": None, "passes": True, "text": "", "remedy": ""}]),
    "egress": answer("198.51.100.7"),
}
BLOCKED = {"service": None, "passes": False, "text": "a chain drops them", "remedy": "remove it"}


def judged(**answers: Any) -> Verdict:
    return evaluate(QUESTIONS, {**SOUND, **answers}, ["nat-b"])


def test_a_denied_dry_run_names_the_calls_of_elastic_ip_failover() -> None:
    questions = {**QUESTIONS, "agents": [{"what": "move", "agent": "eip", "instance": "eip-nat-a"}]}
    verdict = evaluate(questions, {**SOUND, "eip-nat-a": answer(rc=1, stderr="denied")}, [])
    assert verdict.findings == ["is not permitted or not able to move the Elastic IP and its routes: denied"]


def test_a_healthy_node_has_no_findings() -> None:
    assert judged() == Verdict(
        passed=[
            "is active.",
            "reaches EC2, and may attach and detach the ENI.",
            "reaches EC2, and may check the ENI there.",
            "may fence the other node.",
            "rules, routes and sysctl settings match their files.",
            "forwards client traffic in both directions.",
            "the internet sees 198.51.100.7, the Elastic IP.",
        ]
    )


@pytest.mark.parametrize(
    ("answers", "findings"),
    [
        (
            {"status": answer(rc=127, stderr="no such file")},
            ["`evernat status` could not read the cluster state. no such file"],
        ),
        ({"status": status(trouble("failed", "nat-a"))}, ["nat-a is failed. Fix: mend failed."]),
        ({"status": status(trouble("ec2", "nat-b"), trouble("updates", "nat-a"))}, []),
        ({"status": status(trouble("reboot", "nat-a"), trouble("rights", "nat-a"))}, []),
        ({"status": status(trouble("throttled", "nat-a"))}, []),
        ({"status": status(trouble("host-lost", "nat-b"))}, ["nat-b is host-lost. Fix: mend host-lost."]),
        ({"eni": answer(rc=1, stderr="denied")}, ["is not permitted or not able to attach and detach the ENI: denied"]),
        ({"watch": answer(rc=1, stderr="denied")}, ["is not permitted or not able to check the ENI in EC2: denied"]),
        (
            {"fencing": answer(rc=1, stderr="denied")},
            ["is not permitted or not able to fence the other node, so a failover from it would never finish: denied"],
        ),
        ({"data_path": answer("rule 1\nrule 2", rc=1)}, ["the data path: rule 1; rule 2"]),
        ({"data_path": answer(rc=1, stderr="nft failed")}, ["the data path: nft failed"]),
        ({"data_path": answer("rule 1", rc=1, stderr="a warning")}, ["the data path: rule 1"]),
        (
            {"data_path": answer(rc=127, stderr="evernat-router: Permission denied")},
            ["the data path: evernat-router: Permission denied. Run the playbook site to restore it."],
        ),
        ({"clients": answer([BLOCKED], rc=2)}, ["a chain drops them. Fix: remove it."]),
        (
            {"clients": answer([{**BLOCKED, "passes": True}, BLOCKED, {**BLOCKED, "text": "no route"}], rc=2)},
            ["a chain drops them; no route. Fix: remove it."],
        ),
        (
            {
                "clients": answer([BLOCKED], rc=2),
                "status": status(trouble("failed", "nat-a"), trouble("not-forwarding", "nat-a")),
            },
            [f"nat-a is {kind}. Fix: mend {kind}." for kind in ("failed", "not-forwarding")],
        ),
        (
            {"clients": answer([BLOCKED], rc=2), "status": status(trouble("not-forwarding", "nat-a"))},
            ["nat-a is not-forwarding. Fix: mend not-forwarding."],
        ),
        (
            {"egress": answer("192.0.2.1")},
            [f"the internet should see 198.51.100.7, the Elastic IP. {URL} answered: 192.0.2.1"],
        ),
    ],
)
def test_each_trouble_is_a_finding(answers: dict[str, Any], findings: list[str]) -> None:
    assert judged(**answers).findings == findings


def test_a_standby_reports_its_role_and_no_check_that_it_did_not_run() -> None:
    assert evaluate({"host": "nat-b"}, {"status": status()}, []).passed == ["is the standby for nat-a."]


def test_unverified_checks_are_reported() -> None:
    """An earlier release does not know `evernat trace`."""
    answers = {"status": status(), "clients": answer(rc=3, stderr="usage: evernat\n...")}
    verdict = evaluate({"host": "nat-a", "egress": {}}, answers, [])
    assert verdict.unverified == [
        "whether this node forwards client traffic was NOT verified: usage: evernat",
        "verify_egress_url is empty: whether the internet sees the Elastic IP was NOT verified.",
    ]
    assert [text for text in verdict.passed if "forwards" in text] == []
    assert evaluate({"host": "nat-b", "egress": {}}, {"status": status()}, []).unverified == []


@pytest.mark.parametrize(("holder", "part"), [("nat-a", "the clients of nat-a and nat-b"), ("nat-b", "no clients")])
def test_in_two_azs_a_node_reports_whose_clients_it_serves(holder: str, part: str) -> None:
    services = [{"name": name, "holder": holder} for name in ("nat-a", "nat-b")]
    verdict = judged(status=status(services=services, holder=None))
    assert verdict.passed[0] == f"is active for {part}, and can take over the others."
    assert host_verify.is_active_node({"services": services}, "nat-a") is (holder == "nat-a")


def test_an_agent_is_asked_as_by_pacemaker() -> None:
    agent = {"agent": "eni", "instance": "eni", "parameters": {"region": "eu-west-1", "holddown": 3, "endpoint": ""}}
    command = dry_run_command(agent, "/usr/lib/ocf")
    assert command["argv"] == ["/usr/lib/ocf/resource.d/evernat/eni", "validate-all"]
    assert command["environment"]["OCF_RESKEY_holddown"] == "3"
    assert "OCF_RESKEY_endpoint" not in command["environment"]


# --- asking


def shell(line: str, **more: Any) -> dict[str, Any]:
    return {"argv": ["sh", "-c", line], **more}


def ask(**questions: Any) -> tuple[dict[str, Any], list[float]]:
    pauses: list[float] = []
    return host_verify.run_checks(
        {"commands": {}, "host": "nat-a", "settle_seconds": 3.0, **questions}, pauses.append
    ), pauses


def test_all_commands_are_asked_and_a_missing_one_is_an_answer() -> None:
    answers, _pauses = ask(
        commands={
            "one": shell("cat; echo $MORE >&2; exit 1", stdin="told", environment={"MORE": "more"}),
            "gone": {"argv": ["/nowhere/evernat"]},
        }
    )
    assert answers["one"] == {"rc": 1, "stdout": "told", "stderr": "more"}
    assert answers["gone"] == {"rc": 127, "stdout": "", "stderr": "/nowhere/evernat: No such file or directory"}


def test_a_client_that_was_blocked_is_tried_again() -> None:
    answers, pauses = ask(commands={"clients": shell("exit 2", is_repeated=True), "other": shell("exit 2")})
    assert answers["clients"]["rc"] == 2
    assert pauses == [2.0] * 3
    assert ask(commands={"clients": shell("exit 0", is_repeated=True), "other": shell("exit 2")})[1] == []


@pytest.mark.parametrize(("more", "waits"), [({"passes": True}, 3), ({"passes": False}, 0), ({}, 3)])
def test_a_transient_problem_gets_time_to_clear(more: dict[str, bool], waits: int) -> None:
    said = json.dumps({"troubles": [trouble("unready", "nat-b", **more), trouble("unready", "nat-a", passes=True)]})
    answers, pauses = ask(status=shell(f"echo '{said}'"))
    assert json.loads(answers["status"]["stdout"])["troubles"]
    assert pauses == [1.0] * waits


def test_the_time_to_settle_may_be_text() -> None:
    said = json.dumps({"troubles": [trouble("unready", "nat-b", passes=True)]})
    assert ask(status=shell(f"echo '{said}'"), settle_seconds="2.0")[1] == [1.0] * 2


def test_a_finding_that_the_dry_run_clears_is_dropped(tmp_path: Any) -> None:
    said = json.dumps({"troubles": [trouble("drift", "nat-a", passes=False)]})
    line = f"if [ -e {tmp_path}/forgotten ]; then echo '{{}}'; else echo '{said}'; fi"
    answers, _pauses = ask(commands={"watch": shell(f"sleep 0.5; touch {tmp_path}/forgotten")}, status=shell(line))
    assert answers["status"]["stdout"] == "{}"


def test_only_the_active_node_checks_the_egress_ip() -> None:
    egress = {"url": "http://127.0.0.1:1", "source": "127.0.0.1", "address": ""}
    answers, _pauses = ask(status=shell("""echo '{"holder": "nat-a"}'"""), egress=egress)
    assert answers["egress"]["stderr"].startswith("no answer from http://127.0.0.1:1 to 127.0.0.1: ")
    assert "egress" not in ask(status=shell("""echo '{"holder": "nat-b"}'"""), egress=egress)[0]


def test_a_healthy_node_without_an_egress_url_answers_at_once() -> None:
    answers, pauses = ask(status=shell("""echo '{"holder": "nat-a"}'"""), egress={})
    assert ([*answers], pauses) == (["status"], [])


@pytest.mark.parametrize(
    ("code", "told"), [(200, answer("198.51.100.7")), (503, answer(rc=1, stderr=f"{URL} answered 503"))]
)
def test_the_url_is_asked_from_the_pairs_address(code: int, told: dict[str, Any]) -> None:
    with mock.patch.multiple("http.client", HTTPSConnection=mock.DEFAULT, HTTPConnection=mock.DEFAULT) as kinds:
        connect = kinds["HTTPSConnection"]
        connect().getresponse.return_value = mock.Mock(status=code, read=lambda most: b"198.51.100.7\n")
        answers, _pauses = ask(status=shell("""echo '{"holder": "nat-a"}'"""), egress=QUESTIONS["egress"])
    assert answers["egress"] == told
    assert connect.call_args.kwargs["source_address"] == ("10.0.1.100", 0)
    connect().request.assert_called_once_with("GET", "/")


def test_it_runs_with_what_a_host_has() -> None:
    """Python's standard library, and the package that the nodes' own program shares."""
    lines = Path(host_verify.__file__).read_text(encoding="utf-8").splitlines()
    named = {line.split()[1] for line in lines if line.startswith(("import ", "from "))}
    others = {name for name in named if name.partition(".")[0] not in sys.stdlib_module_names}
    assert others == {"ansible_collections.evernat.aws.plugins.module_utils._evernat_core"}


SETTINGS = {"name": "nat", "egress_ip": "198.51.100.7"}
HOSTS = [{"ansible_host": f"203.0.113.{n}"} for n in (8, 9)]


def test_a_healthy_cluster_takes_one_line() -> None:
    assert summary({"holder": "nat-a"}, SETTINGS, HOSTS) == (
        "nat is healthy: nat-a is active for 198.51.100.7, and the other node could take over. To log in: ssh"
        " admin@203.0.113.8 or ssh admin@203.0.113.9"
    )


def test_the_summary_names_a_node_that_is_not_ready() -> None:
    nodes = [{"name": "nat-a", "ready": True}, {"name": "nat-b", "ready": False}]
    assert summary({"holder": "nat-a", "hosts": nodes}, SETTINGS, HOSTS).startswith(
        "nat needs attention: nat-a is active for 198.51.100.7, but nat-b is NOT ready to take over"
    )


def test_the_summary_has_each_azs_active_node_and_the_logins() -> None:
    served = [{"elastic_ip": f"198.51.100.{n}", "holder": f"nat-{n}"} for n in (1, 2)]
    part = {"ansible_port": 2222, "ansible_user": "ubuntu"}
    told = summary({"services": served}, SETTINGS, [{**HOSTS[0], **part}, *HOSTS])
    assert "healthy: nat-1 is active for 198.51.100.1, nat-2 is active for 198.51.100.2, and another node" in told
    assert "To log in: ssh -p 2222 ubuntu@203.0.113.8 or " in told


@pytest.mark.parametrize("kind", ["change-failed", "not-syncing", "events"])
def test_a_problem_of_terraforms_rollout_or_of_events_is_only_a_warning(kind: str) -> None:
    verdict = evaluate(QUESTIONS, {**SOUND, "status": status(trouble(kind, "nat-a"))}, [])
    assert (verdict.findings, verdict.unverified) == ([], [f"nat-a is {kind}. Fix: mend {kind}."])


@pytest.mark.parametrize(
    ("tool", "fix"), [("site", "playbook site"), ("configure", "playbook configure"), ("terraform", "Auto Scaling")]
)
def test_the_fix_for_a_missing_data_path_applies_to_the_tool(tool: str, fix: str) -> None:
    verdict = evaluate({**QUESTIONS, "managed_by": tool}, {**SOUND, "data_path": answer(rc=127, stderr="missing")}, [])
    assert [fix in finding for finding in verdict.findings] == [True]


@pytest.mark.parametrize(
    ("kind", "level", "fails"), [("no-nat", "info", False), ("no-nat", "warning", True), ("host-lost", "info", True)]
)
def test_a_subnet_that_the_user_has_omitted_fails_nothing(kind: str, level: str, fails: bool) -> None:
    verdict = evaluate(QUESTIONS, {**SOUND, "status": status({**trouble(kind, "nat-a"), "level": level})}, [])
    assert bool(verdict.findings) is fails


def test_a_blocked_nat64_probe_fails_the_verification() -> None:
    traced = [{"passes": True, "nat64": {"passes": False, "text": "NAT64 replies are lost", "remedy": "repair it"}}]
    verdict = judged(clients={"rc": 2, "stdout": json.dumps(traced), "stderr": ""})
    assert verdict.findings == ["NAT64 replies are lost. Fix: repair it."]


def test_a_finding_does_not_repeat_the_node_name_that_the_action_adds() -> None:
    problem = trouble("drift", "nat-a", text="nat-a: a route is missing")
    assert judged(status=status(problem)).findings == ["a route is missing. Fix: mend drift."]


@pytest.mark.parametrize(
    ("code", "finding"), [(6, "a reason"), (1, "is not permitted or not able to attach and detach the ENI: a reason")]
)
def test_a_wrong_setting_is_not_called_a_missing_permission(code: int, finding: str) -> None:
    assert judged(eni=answer(rc=code, stderr="ocf-exit-reason:a reason")).findings == [finding]


@pytest.mark.parametrize("seen", [answer("198.51.100.7"), answer(rc=1, stderr="no answer")])
def test_a_missing_egress_ip_is_named(seen: dict[str, Any]) -> None:
    questions = {**QUESTIONS, "egress": {**QUESTIONS["egress"], "address": ""}}
    (finding,) = evaluate(questions, {**SOUND, "egress": seen}, ["nat-b"]).findings
    assert finding.startswith("cluster_egress_ip is not set")
    assert finding.endswith(f"{URL} answered: {seen['stdout'] or seen['stderr']}")
