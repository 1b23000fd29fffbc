# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the acceptance command in ordinary accounts: what it finds before it starts, and what blocks it later."""

import json
import re
from datetime import UTC, datetime, timedelta

import boto3
import pytest

from lab.aws.settings import DEBIAN_13_AMI, OPERATOR_ACCESS_KEY, OPERATOR_SECRET_KEY
from tests.support.acceptance import add_load_balancer, policies, role_credentials
from tests.support.emulator.acceptance_account import acceptance_account
from tools.acceptance import cleanup, network, questions, web_client
from tools.acceptance.account import RUN_TAG, Account, tags_of

SSH, NAME = ("--ssh-from", "192.0.2.50"), "nat-test-0123abcd"


@pytest.fixture
def account(tmp_path):
    with acceptance_account("ansible", tmp_path) as account:
        yield account


@pytest.fixture
def own(account, monkeypatch):
    """The command's view of the account, in this process."""
    monkeypatch.setenv("AWS_ENDPOINT_URL", account.user.environment["AWS_ENDPOINT_URL"])
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setattr(cleanup, "PASS_SECONDS", 0.0)
    return Account(boto3.Session(OPERATOR_ACCESS_KEY, OPERATOR_SECRET_KEY, region_name="eu-west-1"))


def export_session(account, minutes):
    """Set the variable that `aws configure export-credentials --format env` adds to the keys."""
    end = datetime.now(UTC) + timedelta(minutes=minutes)
    account.user.environment["AWS_CREDENTIAL_EXPIRATION"] = end.isoformat()


def test_all_obstacles_are_listed_at_once_before_the_first_write(account):
    for program, version in (
        ("ansible-playbook", "ansible-playbook [core 2.15.13]"),
        ("terraform", "Terraform v1.3.9"),
    ):
        (account.user.folder / "bin" / program).write_text(f'#!/bin/sh\necho "{version}"\n')
        (account.user.folder / "bin" / program).chmod(0o755)
    export_session(account, 60)
    settings = account.aws.settings
    settings.elastic_ip_quota, settings.vcpu_quota, settings.vpc_quota = 3, 5, 0
    account.client("ec2").modify_vpc_block_public_access_options(InternetGatewayBlockMode="block-ingress")
    account.client("ec2").enable_allowed_images_settings(AllowedImagesSettingsState="enabled")
    mark = account.aws.calls.mark()
    before = account.inventory()

    assert account.user.test("terraform", *SSH, "--yes", "--set", 'instance_types=["t9.small"]') == 2

    expected = [
        "ansible-core 2.18.0 or later, and has found 2.15.13.*pip install",
        "terraform 1.4 or later, and has found 1.3.9",
        "credentials expire in (5.|60) minutes.*--profile",
        "4 Elastic IPs.* leaves 3.*L-0263D0A3 --desired-value 4",
        "1 VPC.*L-F678F1CE",
        "lacks t9.small.*--set",
        "10 On-Demand vCPUs.* leaves 5.*L-1216C47A --desired-value 10",
        "Allowed AMIs",
        "Block Public Access",
    ]
    assert [each for each in expected if not re.search(f"^- .*{each}", account.user.output, re.MULTILINE)] == []
    assert account.user.output.endswith("Nothing was created.\n")
    assert account.aws.calls.mutating(mark) == []
    assert account.inventory() == before


def test_the_fixes_for_quotas_and_sessions_remove_those_obstacles(account):
    export_session(account, 60)
    settings = account.aws.settings
    quotas = {"L-0263D0A3": "elastic_ip_quota", "L-1216C47A": "vcpu_quota", "L-F678F1CE": "vpc_quota"}
    for quota in quotas.values():
        setattr(settings, quota, 0)
    assert account.user.test("ansible", *SSH, "--yes") == 2

    for code, value in re.findall(r"--quota-code (\S+) --desired-value (\d+)", account.user.output):
        setattr(settings, quotas[code], int(value))
    [minutes] = re.findall(r"session of more than (\d+) minutes", account.user.output)
    export_session(account, int(minutes) + 10)
    account.user.test("ansible", *SSH, answer="no\n")
    assert "Type yes" in account.user.output


def test_a_load_balancer_uses_no_quota_and_an_unreadable_quota_is_only_a_warning(account):
    account.aws.settings.elastic_ip_quota = 4
    add_load_balancer(account.client, account.aws.settings.region)
    denial = {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "servicequotas:*", "Resource": "*"}]}
    account.user.environment.update(role_credentials(account.client, "old", [*policies(), json.dumps(denial)]))
    account.user.test("ansible", *SSH, answer="no\n")
    for text in ("4 Elastic IPs (4 are free)", "Warning: The vCPU quota could not be checked", "Type yes"):
        assert text in account.user.output


@pytest.mark.slow
def test_required_tags_are_an_obstacle_until_they_are_passed(account):
    creations = ["ec2:CreateVpc", "ec2:CreateInternetGateway", "ec2:AllocateAddress"]
    untagged = {"Null": {"aws:RequestTag/CostCenter": "true"}}
    denial = {
        "Version": "2012-10-17",
        "Statement": [
            {"Effect": "Deny", "Action": creations, "Resource": "*", "Condition": untagged},
            {"Effect": "Deny", "Action": "ec2:RunInstances", "Resource": "arn:*:instance/*", "Condition": untagged},
        ],
    }
    account.user.environment.update(role_credentials(account.client, "tagger", [*policies(), json.dumps(denial)]))
    assert account.user.test("ansible", *SSH) == 2
    assert "--tag KEY=VALUE" in account.user.output

    account.user.environment["TRIAL_IMAGE"] = DEBIAN_13_AMI
    assert account.user.test("ansible", *SSH, "--skip-questions", "--tag", "CostCenter=0123") == 0
    instances = [each["Instances"][0] for each in account.client("ec2").describe_instances()["Reservations"]]
    assert len(instances) >= 5
    assert all({"Key": "CostCenter", "Value": "0123"} in each["Tags"] for each in instances)
    assert f"Nothing of {account.user.cleanup_arguments()[1]} is left" in account.user.output.splitlines()[-1]


def test_special_tags_neither_stop_the_client_nor_hand_its_group_to_karpenter(account, own):
    account.aws.settings.default_metadata_tags = "enabled"
    own.tags = {"karpenter.sh/discovery": "shop", "Team": "a"}
    web_client.launch(own, None, network.create(own, NAME), NAME)
    [instance] = own.instances(tag_key="Team")
    [group] = own.ec2.describe_security_groups(Filters=[{"Name": "tag-key", "Values": ["Team"]}])["SecurityGroups"]
    assert [tags_of(each)["karpenter.sh/discovery"] for each in (instance, group)] == ["shop", "evernat:excluded"]


def test_the_cleanup_command_explains_an_ended_session(account):
    export_session(account, -1)
    assert account.user.run("cleanup", NAME) == 2
    assert account.user.output.splitlines() == [
        "Error: Your AWS credentials have expired. Renew them.",
        f"Resources may remain, and cost money. Remove them with: python3 -m tools.acceptance cleanup {NAME}",
    ]


def test_a_launch_that_the_quota_prevents_answers_no_question(account, own, monkeypatch):
    account.aws.settings.vcpu_quota = 0
    monkeypatch.setattr(
        questions, "QUESTIONS", [each for each in questions.QUESTIONS if each.ask is questions.existing_eni]
    )
    [answer] = questions.ask_all(own, network.create(own, NAME), NAME, print)
    assert (answer.holds, "vCPU limit" in answer.seen) == (None, True)


def test_the_cleanup_removes_what_guardduty_adds_and_names_another_blocker(account, own, monkeypatch):
    monkeypatch.setattr(cleanup, "BLOCKED_PASSES", 2)
    before, ec2, vpc = account.inventory(), account.client("ec2"), network.create(own, NAME).vpc
    tags = [{"ResourceType": "security-group", "Tags": [{"Key": "GuardDutyManaged", "Value": "true"}]}]
    ec2.create_security_group(GroupName="GuardDutyManaged", Description="-", VpcId=vpc, TagSpecifications=tags)
    scanner = ec2.create_security_group(GroupName="scanner", Description="-", VpcId=vpc)["GroupId"]
    tags = [{**tags[0], "ResourceType": "vpc-endpoint"}]
    service = "com.amazonaws.eu-west-1.guardduty-data"
    ec2.create_vpc_endpoint(VpcId=vpc, ServiceName=service, VpcEndpointType="Interface", TagSpecifications=tags)
    keys = (account.user.environment[f"AWS_{name}"] for name in ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN"))
    with_shipped_policies = Account(boto3.Session(*keys, region_name="eu-west-1"))

    failure, blocker = cleanup.remove_all(with_shipped_policies, NAME)

    assert failure.startswith(f"VPC {vpc}: ")
    assert blocker.startswith(f"security group {scanner} (scanner) does not belong to the run")
    assert cleanup.describe_leftovers(cleanup.find(own, NAME)) == [f"These still exist, and are free: VPC {vpc}."]
    ec2.delete_security_group(GroupId=scanner)
    assert (cleanup.remove_all(own, NAME), account.inventory()) == ([], before)


def test_the_enis_of_the_runs_own_instance_are_not_named_as_blockers(account, own, monkeypatch):
    monkeypatch.setattr(cleanup, "LIMIT_SECONDS", 0)
    network.create(own, NAME)
    ec2 = account.client("ec2")
    subnet = ec2.describe_subnets(Filters=[{"Name": "tag-key", "Values": [RUN_TAG]}])["Subnets"][0]["SubnetId"]
    launch = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.small", "MinCount": 1, "MaxCount": 1, "SubnetId": subnet}
    [instance] = ec2.run_instances(**launch, **own.tagged(NAME, "instance"))["Instances"]
    monkeypatch.setattr(own.ec2, "terminate_instances", lambda **_parameters: None)  # EC2 has not acted yet
    other = ec2.create_network_interface(SubnetId=subnet)["NetworkInterface"]["NetworkInterfaceId"]

    remaining = cleanup.remove_all(own, NAME)

    assert f"instance {instance['InstanceId']}: AWS has not deleted it yet" in remaining
    assert [line.split()[1] for line in remaining if "does not belong" in line] == [other]


def test_cleanup_leaves_the_backups_of_the_runs_instances(own):
    vpc_id = own.ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
    subnet_id = own.ec2.create_subnet(VpcId=vpc_id, CidrBlock="10.0.1.0/24")["Subnet"]["SubnetId"]
    launch = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.small", "SubnetId": subnet_id}
    launched = own.ec2.run_instances(MinCount=1, MaxCount=1, **launch, **own.tagged(NAME, "instance"))
    instance_id = launched["Instances"][0]["InstanceId"]
    own.ec2.get_waiter("instance_running").wait(InstanceIds=[instance_id], WaiterConfig={"Delay": 1})

    def image(name, *more_tags):
        tagged = [{"ResourceType": kind, "Tags": [*own.tag_list(NAME), *more_tags]} for kind in ("image", "snapshot")]
        return own.ec2.create_image(InstanceId=instance_id, Name=name, NoReboot=True, TagSpecifications=tagged)

    backup = image("nightly")["ImageId"]
    image(f"{NAME}-a 3f0c9a1be27d", {"Key": "evernat:revision", "Value": "3f0c9a1be27d"})

    assert cleanup.remove_all(own, NAME, services=["ec2"]) == []

    [left] = own.ec2.describe_images(Owners=["self"])["Images"]
    [snapshot] = own.ec2.describe_snapshots(Filters=[{"Name": "tag-key", "Values": [RUN_TAG]}])["Snapshots"]
    assert (left["ImageId"], left["BlockDeviceMappings"][0]["Ebs"]["SnapshotId"]) == (backup, snapshot["SnapshotId"])
