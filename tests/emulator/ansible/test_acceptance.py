# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the acceptance command starts only with consent, and that no ending leaves resources behind."""

from __future__ import annotations

import json
import re
import signal

import pytest

from lab.aws.settings import ACCOUNT_ID, DEBIAN_13_AMI
from tests.support.acceptance import policies, renewable_session, role_credentials
from tests.support.emulator.acceptance_account import QUESTIONS, acceptance_account
from tools.acceptance import run

SSH = ("--ssh-from", "192.0.2.50")


@pytest.fixture(scope="module")
def account(tmp_path_factory):
    with acceptance_account("ansible", tmp_path_factory.mktemp("user")) as account:
        yield account


@pytest.fixture(scope="module")
def crowded(account):
    """The account also has a cluster named nat, and all resources of a second run."""
    account.run_until("Bypass through a NAT gateway", "ReplaceRoute")
    [pair_file] = account.user.folder.glob("evernat-*/pair.json")
    pair, ec2 = json.loads(pair_file.read_text()), account.client("ec2")
    vpc = ec2.describe_subnets(SubnetIds=[pair["provision_subnet_id"]])["Subnets"][0]["VpcId"]
    table = ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
    pair.update(provision_name="nat", provision_route_table_ids=[table], provision_tags={})
    account.user.play(pair_file.parent, "evernat.aws.site", {**pair, "provision_client_cidrs": ["10.0.9.0/24"]})
    assert len(account.aws.groups()) == 4
    return account


def test_it_shows_its_plan_and_creates_nothing_without_a_yes(account):
    mark = account.aws.calls.mark()
    assert account.user.test("ansible", *SSH, answer="no\n") == 2
    for text in (ACCOUNT_ID, "eu-west-1", "4 Elastic IPs (20 are free)", "under $1", "cleanup nat-test-", "--yes"):
        assert text in account.user.output
    assert account.aws.calls.mutating(mark) == []


def test_a_profile_overrides_the_keys_in_the_environment(account, monkeypatch, tmp_path):
    environment = account.user.environment
    keys = [f"{name.lower()} = {value}" for name, value in environment.items() if re.match("AWS_(ACCESS|SE)", name)]
    (tmp_path / "config").write_text("\n".join(['[profile "sand box"]', *keys]))
    monkeypatch.setitem(environment, "AWS_CONFIG_FILE", str(tmp_path / "config"))
    for name, value in role_credentials(account.client, "no-permissions", []).items():
        monkeypatch.setitem(environment, name, value)
    assert account.user.test("ansible", *SSH, answer="no\n") == 2
    assert "You may not create a VPC (UnauthorizedOperation)" in account.user.output

    assert account.user.test("ansible", *SSH, "--profile", "sand box", answer="no\n") == 2
    assert "--region eu-west-1 --profile 'sand box'" in account.user.output


@pytest.mark.slow
def test_the_cleanup_command_deletes_only_the_runs_alarms(account, monkeypatch):
    for name, value in role_credentials(
        account.client, "alarms-user", policies("playbooks/alarms-policy.json")
    ).items():
        monkeypatch.setitem(account.user.environment, name, value)
    before, cloudwatch = account.inventory(), account.client("cloudwatch")
    alarm = {"Namespace": "evernat", "MetricName": "Served", "Statistic": "Maximum", "Period": 60, "Threshold": 1}
    names = [f"evernat/{cluster}/served" for cluster in ("nat-test-0123abcd", "nat-test-0123abce", "nat")]
    for name in names:
        cloudwatch.put_metric_alarm(
            AlarmName=name, EvaluationPeriods=1, ComparisonOperator="LessThanThreshold", **alarm
        )

    assert account.user.run("cleanup", "nat-test-0123abcd") == 0

    assert set(account.inventory()["alarms"]) - set(before["alarms"]) == set(names[1:])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stage", "action"),
    [
        ("Create a VPC", "CreateSubnet"),
        (QUESTIONS, "CreateImage"),
        ("Deploy", "RunInstances"),
        ("Deploy", "CreateImage"),
        ("Reach the internet from a client", "RunInstances"),
        ("Deploy again without a change", "DescribeAddresses"),
        ("Terminate, switch over and crash", "AssociateAddress"),
        ("Bypass through a NAT gateway", "CreateNatGateway"),
        ("End the bypass", "DeleteNatGateway"),
        ("Remove the cluster", "DeleteAutoScalingGroup"),
        ("Clean up", "TerminateInstances"),
    ],
)
def test_the_cleanup_command_restores_the_account_after_a_kill(crowded, stage, action, monkeypatch):
    if stage.startswith("Terminate"):
        monkeypatch.setitem(crowded.user.environment, "TRIAL_IMAGE", DEBIAN_13_AMI)
    crowded.assert_cleanup_after_a_kill(stage, action)


@pytest.mark.slow
@pytest.mark.parametrize(("stage", "number"), [("Deploy", signal.SIGINT), (QUESTIONS, signal.SIGHUP)])
def test_an_interrupted_run_cleans_up(crowded, stage, number):
    before = crowded.inventory()
    assert crowded.run_until(stage, "RunInstances", lambda process: process.send_signal(number)) == 130
    assert crowded.user.report()[1]["result"] == "interrupted"
    assert crowded.inventory() == before


@pytest.mark.slow
def test_a_run_whose_credentials_expire_says_how_to_clean_up(crowded):
    before, settings = crowded.inventory(), crowded.aws.settings
    try:
        code = crowded.run_until("Deploy", "RunInstances", lambda _: setattr(settings, "credentials_expired", True))
    finally:
        settings.credentials_expired = False
    assert code == 1
    assert "Resources may remain" in crowded.user.output.splitlines()[-1]
    assert "Expired" in crowded.user.report()[1]["stages"][-1]["cause"]

    assert crowded.user.run(*crowded.user.cleanup_arguments()) == 0
    assert crowded.inventory() == before


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stage", "action"),
    [
        (run.CREATE_VPC, "CreateSubnet"),
        (run.DEPLOY, "RunInstances"),
        (run.REACH_INTERNET, "RunInstances"),
        (run.DEPLOY_AGAIN, "DescribeAddresses"),
        (run.FAIL_OVER, "RunInstances"),
        (run.BYPASS, "CreateNatGateway"),
        (run.END_BYPASS, "ReplaceRoute"),
        (run.REMOVE, "DeleteAutoScalingGroup"),
        (run.ASK, "CreateNetworkInterface"),
        (run.CLEAN_UP, "TerminateInstances"),
    ],
)
def test_credentials_that_expire_locally_leave_a_report_and_the_cleanup_command(account, stage, action, tmp_path):
    """botocore raises RuntimeError before it sends a request."""
    before = account.inventory()
    if stage == run.FAIL_OVER:
        account.user.environment["TRIAL_IMAGE"] = DEBIAN_13_AMI
    with renewable_session(account.user, tmp_path) as expire:
        assert account.run_until(stage, action, lambda _process: expire()) == 1
    assert "Traceback" not in account.user.output
    assert "Remove them with: python3 -m tools.acceptance cleanup" in account.user.output.splitlines()[-1]
    assert "credentials have expired" in account.user.report()[1]["stages"][-1]["cause"]
    assert account.inventory() != before

    assert account.user.run(*account.user.cleanup_arguments()) == 0
    assert account.inventory() == before
