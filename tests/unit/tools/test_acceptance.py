# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the decisions of the acceptance command: what belongs to a run, what passes, and what a report may show."""

from __future__ import annotations

import contextlib
import copy
import os
import re
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import bypass
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.teardown import TRIAL_TAG
from botocore.exceptions import ClientError

from lab import ROOT
from tools.acceptance import deployers, network, preflight, probe, run, web_client
from tools.acceptance.__main__ import main
from tools.acceptance.account import Failure
from tools.acceptance.cleanup import PRODUCT_TAGS, belongs_to
from tools.acceptance.deployers import NODE_TYPE_SETTINGS, changed_tasks
from tools.acceptance.network import DEBIAN_OWNER
from tools.acceptance.report import Report, Stage, as_data, as_markdown, redact, traffic_answers, trial_failures
from tools.acceptance.run import BYPASS_TAG
from tools.acceptance.workspace import Workspace, current_step, error_lines

NAME = "nat-test-0123abcd"
FAULT = {"worst_ms": 0, "connections": 22, "connections_alive": 22, "longest_pause_ms": 0, "addresses": ["192.0.2.1"]}
TRIAL = {
    "faults": {name: dict(FAULT) for name in ("terminate", "planned move", "crash")},
    "runs": [{"fault": "crash", "phases": {"associate": 0.1, "routes": 0.2}, "traffic": {"settled": True}}],
    "ec2": {"runs": [{"tag": 0.4, "call": 0.1, "release": 0.2, "route": 0.3, "off": 1.0, "on": 1.0}]},
    "harm": [],
    "causes": [],
}
PLAYBOOK = """\
TASK [evernat.aws.router : Install [the] packages] ****
ok: [nat-a]
changed: [nat-b]
fatal: [nat-c]: FAILED! => {}
...ignoring

TASK [Wait for SSH] ****
fatal: [nat-b]: FAILED! => {"msg": "no answer"}

PLAY RECAP ****
nat-b : ok=1 changed=1 unreachable=0 failed=1
"""


def report_with(*results, **more):
    stages = [Stage(f"stage {number}", result) for number, result in enumerate(results)]
    return Report(NAME, "ansible", "eu-west-1", True, "cleanup", [], stages=stages, **more)


@pytest.mark.parametrize(
    ("tags", "expected"),
    [
        ({"evernat-acceptance": NAME}, True),
        ({"evernat-acceptance": f"{NAME}-q01"}, True),
        ({"evernat:trial": NAME}, True),
        ({"evernat:gateway-for": f"{NAME} in vpc-1"}, True),
        ({"evernat-acceptance": "nat-test-0123abce"}, False),
        ({"evernat:pair": "nat"}, False),
        ({"evernat:pair": f"{NAME}2"}, False),
        ({"Name": NAME}, False),
    ],
)
def test_only_a_tag_with_its_name_assigns_a_resource_to_a_run(tags, expected):
    assert belongs_to(NAME, tags) is expected


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["cleanup", "nat"], "'nat' is no run's name"),
        (["ansible", "--set", "provision_route_table_ids=rtb-1"], "chooses provision_route_table_ids itself"),
        (["terraform", "--set", "name=nat"], "chooses name itself"),
        (["ansible", "--set", "router_replication"], "is not NAME=VALUE"),
        (["ansible", "--tag", "Team"], "is not KEY=VALUE"),
        (["ansible", "--tag", "evernat:pair=nat"], "sets the tag evernat:pair"),
        (["terraform", "--set", "tags=Team"], "Pass each tag as --tag"),
        (["ansible", "--ssh-from", "office"], "'office' is no IPv4 address"),
    ],
)
def test_bad_arguments_end_the_command_before_any_call(arguments, message, capsys):
    with pytest.raises(SystemExit, match="2"):
        main(arguments)
    assert message in capsys.readouterr().err


@pytest.mark.parametrize(
    ("results", "expected"),
    [
        (("passed", "skipped", "passed"), "passed"),
        (("incomplete", "passed"), "incomplete"),
        (("passed", "running", "not run"), "incomplete"),
        (("interrupted", "not run", "passed"), "interrupted"),
        (("interrupted", "failed"), "failed"),
    ],
)
def test_the_result_is_that_of_the_worst_stage(results, expected):
    assert report_with(*results).result == expected


def test_a_trial_that_ended_early_fails_although_each_fault_has_a_result():
    error = "The test client 10.0.2.30 has stopped recording."
    assert trial_failures(TRIAL | {"error": error}) == [f"The trial ended early. {error}"]
    assert trial_failures(TRIAL | {"error": ""}) == []


def test_a_trial_fails_if_a_fault_is_missing_or_the_traffic_did_not_settle():
    trial = copy.deepcopy(TRIAL) | {"causes": ["A cause."]}
    assert trial_failures(trial) == []
    del trial["faults"]["terminate"]
    trial["runs"][0]["traffic"]["settled"] = False
    assert trial_failures(trial) == ["terminate: not measured.", "crash: the traffic did not settle.", "A cause."]


@pytest.mark.parametrize(("causes", "holds"), [([], False), (["Connections are not replicated."], None)])
def test_lost_connections_count_against_aws_only_without_a_known_cause(causes, holds):
    trial = copy.deepcopy(TRIAL) | {"causes": causes}
    trial["faults"]["crash"]["connections_alive"] = 0
    assert [each.holds for each in traffic_answers(trial)] == [True, True, holds]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("arn:aws:sts::210987654321:assumed-role/Admin/a@example.com", "arn:aws:sts::ACCOUNT:assumed-role/REDACTED"),
        ("cloudformation-210987654321.s3", "cloudformation-ACCOUNT.s3"),
        ("key ASIAIOSFODNN7EXAMPLE,", "key REDACTED,"),
        ("/?X-Amz-Signature=abc%2F&Expires=1", "/?X-Amz-Signature=REDACTED&Expires=1"),
        ("Encoded authorization failure message: Ab-_9 (403)", "Encoded authorization failure message: REDACTED (403)"),
        ("-----BEGIN OPENSSH PRIVATE KEY-----\nabc", "REDACTED"),
        ("from 192.0.2.5/32, not 192.0.2.50", "from REDACTED/32, not 192.0.2.50"),
        ("i-0123456789012abcd took 0.123456789012 s", "i-0123456789012abcd took 0.123456789012 s"),
    ],
)  # fmt: skip
def test_redaction(text, expected):
    assert redact({text: [text, 1]}, ["192.0.2.5", ""]) == {expected: [expected, 1]}


def test_a_log_cannot_leave_its_code_block():
    text = as_markdown(as_data(report_with("passed", logs={"journal": "```\n# not a heading"}), []))
    assert "````text\n```\n# not a heading\n````" in text
    assert "not AWS" not in text


def test_changes_errors_and_progress_are_read_from_the_output():
    assert changed_tasks(PLAYBOOK) == ["evernat.aws.router : Install [the] packages"]
    assert error_lines(PLAYBOOK) == ['fatal: [nat-b]: FAILED! => {"msg": "no answer"}']
    assert current_step(PLAYBOOK.splitlines(keepends=True)) == "Wait for SSH"
    assert current_step(["module.nat.aws_eip.a: Still creating... [10s elapsed]\n"]) == "aws_eip.a: Still creating"


def test_the_web_clients_log_gives_the_gap_and_the_addresses():
    requests = web_client.parse("1.0 192.0.2.1\n4.0 -\n7.0 -\n8.5 192.0.2.2\n9.5 192.0")
    assert web_client.summarize(requests) == {
        "requests": 4, "failed": 2, "longest_gap_s": 7.5, "addresses": ["192.0.2.1", "192.0.2.2"],
    }  # fmt: skip


def test_it_searches_for_the_tags_that_the_product_sets():
    assert set(PRODUCT_TAGS) == {pair_info.PAIR_TAG, pair_info.HOST_TAG, pair_info.GATEWAY_TAG, TRIAL_TAG}
    assert BYPASS_TAG == bypass.TAG


@pytest.mark.parametrize("path", ["roles/provision/vars/main.yml", "roles/trial/vars/main.yml", "terraform/image.tf"])
def test_it_trusts_the_same_debian_account_as_the_product(path):
    lines = [line for line in (ROOT / path).read_text().splitlines() if "debian" in line]
    assert set(re.findall(r"\b\d{12}\b", "\n".join(lines))) == {DEBIAN_OWNER}


def test_it_assumes_the_instance_types_of_the_product():
    name, default = NODE_TYPE_SETTINGS["ansible"]
    assert f"\n{name}: {default}\n" in (ROOT / "roles/provision/defaults/main.yml").read_text()
    name, default = NODE_TYPE_SETTINGS["terraform"]
    block = (ROOT / "terraform/variables.tf").read_text().partition(f'variable "{name}"')[2].partition("validation")[0]
    assert f'["{default}"]' in block


@pytest.mark.parametrize(
    ("tool", "old", "new"),
    [("ansible-core", "2.9.27", "2.19.0rc1"), ("boto3", "1.34.9", "1.35.0"), ("terraform", "1.3.9", "1.10.0")],
)
def test_versions_are_compared_as_numbers(tool, old, new):
    assert (len(preflight.too_old(tool, old, "")), preflight.too_old(tool, new, "")) == (1, [])


def test_the_report_has_the_duration_of_each_write():
    text = as_markdown(as_data(report_with("passed", trial=TRIAL), []))
    for action, seconds in {
        "CreateTags": 4,
        "AssociateAddress": 1,
        "DisassociateAddress": 2,
        "ReplaceRoute": 3,
    }.items():
        assert f"| The call {action}, from a node | 0.{seconds}0 s |" in text


def test_the_report_hides_every_public_address_but_the_clients():
    log = "from 203.0.113.9 to 10.0.1.4 as 192.0.2.1.\n203.0.113.9, 198.51.100.7/32, 0.0.0.0/0, version 6.1.0.1.2"
    assert as_data(report_with("passed", trial=TRIAL, logs={"sshd": log}), [])["logs"]["sshd"] == (
        "from ADDRESS-1 to 10.0.1.4 as 192.0.2.1.\nADDRESS-1, ADDRESS-2/32, 0.0.0.0/0, version 6.1.0.1.2"
    )


def test_neither_a_banner_nor_the_users_locale_reaches_the_clients_log(tmp_path, monkeypatch):
    (tmp_path / "ssh").write_text('#!/bin/sh\necho "Authorized use only" >&2\necho "1.5 $LC_ALL$LC_TIME$LANG"\n')
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    for name in ("LANG", "LC_ALL", "LC_TIME"):
        monkeypatch.setenv(name, "de_DE.ISO-8859-1")
    monkeypatch.setattr(web_client, "node_addresses", lambda *_unused: {"nat-a": "192.0.2.7"})
    client = web_client.WebClient(None, Workspace(tmp_path, "eu-west-1", print), None, "10.0.2.5")
    assert client.requests() == [(1.5, "C.UTF-8")]


@pytest.mark.parametrize(
    ("code", "message", "is_answer"),
    [
        ("NatGatewayLimitExceeded", "", False),
        ("MaxSpotInstanceCountExceeded", "", False),
        ("InsufficientInstanceCapacity", "", False),
        ("PendingVerification", "", False),
        ("ExpiredToken", "", False),
        ("ValidationError", "The specified instance type is not eligible for Free Tier.", False),
        ("ValidationError", "Desired capacity:2 must be between the specified min size:0 and max size:1", True),
        ("UnauthorizedOperation", "You are not authorized to perform this operation.", True),
        ("Resource.AlreadyAssociated", "", True),
    ],
)
def test_an_error_about_the_account_answers_no_question(code, message, is_answer):
    call = Mock(side_effect=ClientError({"Error": {"Code": code, "Message": message}}, "Call"))
    if is_answer:
        assert probe.outcome(call, may_be_denied=True) == code
    else:
        with pytest.raises(ClientError):
            probe.outcome(call, may_be_denied=True)


STEPS = {
    run.CREATE_VPC: "_create_network",
    run.REACH_INTERNET: "_reach_internet",
    run.FAIL_OVER: "_inject_faults",
    run.BYPASS: "_bypass",
    run.END_BYPASS: "_end_bypass",
    run.REMOVE: "_remove_cluster",
    run.ASK: "_ask_questions",
    run.CLEAN_UP: "_clean_up",
}


@pytest.mark.parametrize("error", [Failure("No."), KeyError("unexpected")], ids=repr)
@pytest.mark.parametrize(
    ("failing", "skipped"),
    [
        (run.CREATE_VPC, [*run.NEEDS]),
        (run.DEPLOY, [run.REACH_INTERNET, run.DEPLOY_AGAIN, run.FAIL_OVER, run.BYPASS, run.END_BYPASS, run.REMOVE]),
        (run.REACH_INTERNET, [run.BYPASS, run.END_BYPASS]),
        (run.DEPLOY_AGAIN, []),
        (run.FAIL_OVER, []),
        (run.BYPASS, [run.END_BYPASS, run.REMOVE]),
        (run.END_BYPASS, [run.REMOVE]),
        (run.REMOVE, []),
    ],
)
def test_a_failed_stage_skips_only_those_that_depend_on_it(failing, skipped, error, monkeypatch):
    deployer, report, shown = Mock(), report_with(), []
    subject = run.Run(deployer, report, shown.append, lambda: None)
    subject._network = Mock(network.Network)
    monkeypatch.setattr(run.diagnostics, "collect", lambda *_unused: {})
    steps = {run.DEPLOY: deployer.deploy, run.DEPLOY_AGAIN: deployer.deploy_again}
    for stage, method in STEPS.items():
        steps[stage] = Mock()
        setattr(subject, method, steps[stage])
    steps[failing].side_effect = error

    subject.execute([], 1)

    expected = {**dict.fromkeys(steps, "passed"), **dict.fromkeys(skipped, "not run"), failing: "failed"}
    assert {stage.name: stage.result for stage in report.stages} == expected
    assert [stage.name for stage in report.stages[-2:]] == [run.ASK, run.CLEAN_UP]
    assert "Traceback" not in "".join(shown)


@pytest.mark.parametrize("failures", [0, 1, 2])
def test_a_failed_destroy_is_repeated_once_and_reported(failures, monkeypatch):
    monkeypatch.setattr(deployers.time, "sleep", lambda _seconds: None)
    workspace = Mock(**{"run.side_effect": [*[Failure("unexpected state 'available'")] * failures, ""]})
    terraform = deployers.Terraform(Mock(), workspace, "nat-test-1", "192.0.2.1/32", {})
    with pytest.raises(Failure) if failures == 2 else contextlib.nullcontext():
        terraform.remove()
    assert workspace.run.call_count == min(failures + 1, 2)
    assert [*terraform.retried.values()] == ["unexpected state 'available'"] * min(failures, 1)


def test_destroy_is_not_repeated_with_expired_credentials(monkeypatch):
    monkeypatch.setattr(deployers.time, "sleep", lambda _seconds: pytest.fail("it waits"))
    workspace = Mock(**{"run.side_effect": Failure("ExpiredToken")})
    account = Mock(**{"are_credentials_valid.return_value": False})
    with pytest.raises(Failure, match="ExpiredToken"):
        deployers.Terraform(account, workspace, "nat-test-1", "192.0.2.1/32", {}).remove()
    assert workspace.run.call_count == 1
