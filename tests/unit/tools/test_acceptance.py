# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the decisions of the acceptance command: what belongs to a run, what passes, and what a report may show."""

from __future__ import annotations

import copy
import re

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import bypass
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.teardown import TRIAL_TAG

from lab import ROOT
from tools.acceptance import web_client
from tools.acceptance.__main__ import main
from tools.acceptance.cleanup import PRODUCT_TAGS, belongs_to
from tools.acceptance.deployers import changed_tasks
from tools.acceptance.network import DEBIAN_OWNER
from tools.acceptance.report import Report, Stage, as_data, as_markdown, redact, traffic_answers, trial_failures
from tools.acceptance.run import BYPASS_TAG
from tools.acceptance.workspace import current_step, error_lines

NAME = "nat-test-0123abcd"
FAULT = {"worst_ms": 0, "connections": 22, "connections_alive": 22, "longest_pause_ms": 0, "addresses": ["192.0.2.1"]}
TRIAL = {
    "faults": {name: dict(FAULT) for name in ("terminate", "planned move", "crash")},
    "runs": [{"fault": "crash", "phases": {"associate": 0.1, "routes": 0.2}, "traffic": {"settled": True}}],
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
