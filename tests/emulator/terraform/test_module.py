# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The README's example, applied by OpenTofu to an emulated account whose hosts don't boot. The tests are steps."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from fnmatch import fnmatchcase
from typing import Any

import pytest

from lab import ROOT
from lab.aws import Aws, InterfaceRecord
from lab.aws.access import client
from lab.aws.calls import Call
from tests.support.terraform.deployment import WAITS
from tests.support.terraform.tofu import Tofu, copy_example, take_readmes_block, tofu

pytestmark = pytest.mark.usefixtures("installed")
LARGEST_USER_DATA = 16384  # bytes, which EC2 takes
# Calls for the example's VPC, and those with which these tests simulate a failure.
NOT_OF_THE_MODULE = re.compile(
    r"autoscaling:SuspendProcesses|ec2:(\w+(Vpc|Subnet|RouteTable|InternetGateway)|AttachNetworkInterface|TerminateInstances)"
)
# IAM's names for the S3 calls that the emulator logs with a subresource.
S3_ACTIONS = {
    "CreateBucket?lifecycle": "PutLifecycleConfiguration",
    "CreateBucket?policy": "PutBucketPolicy",
    "CreateBucket?publicAccessBlock": "PutBucketPublicAccessBlock",
    "CreateBucket?versioning": "PutBucketVersioning",
    "DeleteBucket?lifecycle": "PutLifecycleConfiguration",
    "DeleteBucket?policy": "DeleteBucketPolicy",
    "DeleteBucket?publicAccessBlock": "PutBucketPublicAccessBlock",
    "GetObject?tagging": "GetObjectTagging",
    "ListBucket?accelerate": "GetAccelerateConfiguration",
    "ListBucket?acl": "GetBucketAcl",
    "ListBucket?cors": "GetBucketCORS",
    "ListBucket?encryption": "GetEncryptionConfiguration",
    "ListBucket?lifecycle": "GetLifecycleConfiguration",
    "ListBucket?logging": "GetBucketLogging",
    "ListBucket?object-lock": "GetBucketObjectLockConfiguration",
    "ListBucket?policy": "GetBucketPolicy",
    "ListBucket?publicAccessBlock": "GetBucketPublicAccessBlock",
    "ListBucket?replication": "GetReplicationConfiguration",
    "ListBucket?requestPayment": "GetBucketRequestPayment",
    "ListBucket?versioning": "GetBucketVersioning",
    "ListBucket?versions": "ListBucketVersions",
    "ListBucket?website": "GetBucketWebsite",
}


@pytest.fixture(scope="module")
def aws() -> Iterator[Aws]:
    with Aws() as aws:
        yield aws


@pytest.fixture(scope="module")
def endpoint(aws: Aws) -> str:
    return "http://{}:{}".format(*aws.listen("127.0.0.1", 0))


@pytest.fixture(scope="module")
def example(aws: Aws, endpoint: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Tofu]:
    """The example `vpc`, with the module block of the project's README."""
    folder = copy_example(tmp_path_factory.mktemp("user"), "vpc")
    take_readmes_block(folder)
    with tofu(folder, endpoint, aws.settings.region) as run:
        run("init", "-no-color")
        run.apply()
        yield run


def hosts(aws: Aws) -> dict[str, Any]:
    """The running instances by their names."""
    return {each.tags["Name"]: each for each in aws.snapshot().instances.values() if each.state == "running"}


def routed_interface(aws: Aws) -> InterfaceRecord:
    """Return the target of the clients' route."""
    found = aws.snapshot()
    targets = {route.target_id for table in found.route_tables.values() for route in table.routes}
    [routed] = [each for each in found.interfaces.values() if each.id in targets]
    return routed


def test_the_clients_are_routed_to_the_preferred_instance(aws: Aws, example: Tofu) -> None:
    routed = routed_interface(aws)
    assert routed.tags["Name"] == "nat-a"
    assert not routed.source_dest_check


def test_each_host_can_reach_its_bucket_at_its_first_boot(aws: Aws, example: Tofu) -> None:
    assert {*hosts(aws)} == {"nat-a", "nat-b"}
    for instance in hosts(aws).values():
        assert instance.public_ip
        assert len(instance.user_data) < LARGEST_USER_DATA


def test_a_second_run_changes_nothing(example: Tofu) -> None:
    assert example.changes() == ""


def test_a_failover_and_a_replaced_host_are_no_changes(aws: Aws, endpoint: str, example: Tofu) -> None:
    ec2 = client("ec2", endpoint, aws.settings.region)
    lost, other = hosts(aws)["nat-a"], hosts(aws)["nat-b"]
    routed, found = routed_interface(aws), aws.snapshot()
    [target] = [each for each in found.interfaces.values() if len(each.private_ips) == 2 and each.id != routed.id]
    [table] = [each.id for each in found.route_tables.values() for route in each.routes if route.target_id == routed.id]
    [address] = ec2.describe_addresses(PublicIps=[example.outputs()["public_ip"]])["Addresses"]
    ec2.attach_network_interface(NetworkInterfaceId=target.id, InstanceId=other.id, DeviceIndex=1)
    ec2.associate_address(AllocationId=address["AllocationId"], NetworkInterfaceId=target.id)
    ec2.replace_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=target.id)
    ec2.terminate_instances(InstanceIds=[lost.id])
    deadline = time.monotonic() + 60
    while hosts(aws).get("nat-a", lost).id == lost.id:
        assert time.monotonic() < deadline, hosts(aws)
        time.sleep(0.2)
    assert hosts(aws)["nat-a"].private_ip == lost.private_ip
    assert example.changes() == ""


@contextmanager
def having(example: Tofu, argument: str) -> Iterator[None]:
    """The module has one more argument."""
    main = example.folder / "main.tf"
    before = main.read_text()
    main.write_text(before.replace('module "nat" {', f'module "nat" {{\n  {argument}'))
    try:
        yield
    finally:
        main.write_text(before)


def test_a_setting_changes_the_description_and_no_host(example: Tofu) -> None:
    with having(example, "settings = { cluster_token = 2000 }"):
        changed = re.findall(r"^  # (\S+) (?:will|must) be", example.changes(), re.MULTILINE)
    assert [each for each in changed if not each.endswith(WAITS) and ".data." not in each] == [
        "module.nat.aws_s3_object.pair"
    ]
    assert sum(each.endswith(WAITS) for each in changed) == len(WAITS)


def test_depends_on_and_a_changed_vpc_tag_replace_nothing(aws: Aws, example: Tofu) -> None:
    main = example.folder / "main.tf"
    with having(example, "depends_on = [module.vpc]"):
        main.write_text(main.read_text().replace('module "vpc" {', 'module "vpc" {\n  tags = { Stage = "production" }'))
        mark = aws.calls.mark()
        assert re.search(r"Resources: 0 added, [1-9]\d* changed, 0 destroyed", example.apply())
    assert {call.action for call in aws.calls.mutating(mark)} == {"CreateTags"}


def test_the_second_host_can_become_a_spot_instance(aws: Aws, endpoint: str, example: Tofu) -> None:
    ec2 = client("ec2", endpoint, aws.settings.region)
    scaling = client("autoscaling", endpoint, aws.settings.region)
    scaling.suspend_processes(AutoScalingGroupName=min(aws.groups()), ScalingProcesses=["Launch"])  # apply resumes it
    before = hosts(aws)
    with having(example, "spot = true"):
        example.apply()
        assert example.changes() == ""
    now = hosts(aws)
    assert (now["nat-a"].id, now["nat-b"].private_ip) == (before["nat-a"].id, before["nat-b"].private_ip)
    [found] = ec2.describe_instances(InstanceIds=[now["nat-b"].id])["Reservations"]
    assert found["Instances"][0]["InstanceLifecycle"] == "spot"
    groups = scaling.describe_auto_scaling_groups()["AutoScalingGroups"]
    assert [each.get("MixedInstancesPolicy") for each in groups] == [None, None]


def test_a_withdrawn_image_is_reported_by_plan(aws: Aws, example: Tofu) -> None:
    image = hosts(aws)["nat-a"].image_id
    aws.publish_debian_image("ami-0d13deb13b0000064", "13", "arm64", "20260301-2400")
    aws.withdraw_image(image)
    assert f"AMI {image} is no longer available" in " ".join(example("plan", "-no-color", codes=(1,)).split())


def test_nothing_is_left_at_the_end(aws: Aws, endpoint: str, example: Tofu) -> None:
    example.destroy()
    found = aws.snapshot()
    assert (hosts(aws), found.interfaces, found.vpcs) == ({}, {}, {})
    ec2, s3, iam = (client(name, endpoint, aws.settings.region) for name in ("ec2", "s3", "iam"))
    assert ec2.describe_addresses()["Addresses"] == []
    assert ec2.describe_launch_templates()["LaunchTemplates"] == []
    assert ec2.describe_placement_groups()["PlacementGroups"] == []
    assert s3.list_buckets()["Buckets"] == []
    assert iam.list_roles()["Roles"] == []


def iam_action(call: Call) -> str:
    """Return the IAM action that a call needs. Raise KeyError for an unknown S3 subresource."""
    if "?" in call.action:
        return f"s3:{S3_ACTIONS[call.action]}"
    is_versioned = call.service == "s3" and "VersionId" in call.params
    return f"{call.service}:{call.action}{'Version' if is_versioned else ''}"


@pytest.mark.usefixtures("example")
def test_the_documented_policy_has_an_action_for_each_call_of_the_provider(aws: Aws) -> None:
    policy = (ROOT / "terraform/operator-policy.json").read_text()
    allowed = [action for statement in json.loads(policy)["Statement"] for action in statement["Action"]]
    called = {iam_action(call) for call in aws.calls.since() if call.host == "operator"}
    needed = {action for action in called if not NOT_OF_THE_MODULE.fullmatch(action)}
    assert {
        "ec2:CreateRoute",
        "s3:PutBucketPolicy",
        "cloudformation:CreateStack",
        "autoscaling:ResumeProcesses",
    } <= needed
    assert {action for action in needed if not any(fnmatchcase(action, pattern) for pattern in allowed)} == set()
