# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that provision_tags reach the resources that exist, under the operator's policies."""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.snapshots.gateways import TOPOLOGIES, Gateways, account, aws
from tests.support.snapshots.pairs import REVISION, instance, own
from tests.support.snapshots.single_az import NETWORK

__all__ = ["account", "aws"]

TOPIC = "arn:aws:sns:eu-west-1:123456789012:pages"
CHANGES_OF_TAGS = {
    *("CreateTags", "TagRole", "TagInstanceProfile", "TagResource", "CreateOrUpdateTags"),
    *("CreateLaunchTemplateVersion", "ModifyLaunchTemplate", "UpdateAutoScalingGroup"),
}


def site(account: Gateways, is_check: bool = False) -> list[str]:
    """Run the actions of site that create resources, and return their steps."""
    disks = {f"nat-{name}": {"evernat_revision": {"revision": REVISION}} for name in "abc"}
    results = [account.site(is_check), account.run("nat_replacement", is_check, disks)]
    if account.variables.get("provision_alarm_topic_arn"):
        results.append(account.run("nat_alarms", is_check))
    assert [each["msg"] for each in results if each.get("failed")] == []
    return [step for each in results for step in each["steps"]]


def all_tags(account: Gateways) -> dict[str, dict[str, str]]:
    """Return the tags of each resource that has any."""
    found: dict[str, Any] = {}
    for each in account.ec2.describe_tags()["Tags"]:
        found.setdefault(each["ResourceId"], []).append(each)
    name = "nat-eu-west-1"
    found["role"] = account.iam.get_role(RoleName=name)["Role"]["Tags"]
    found["profile"] = account.iam.get_instance_profile(InstanceProfileName=name)["InstanceProfile"]["Tags"]
    for each in account.scaling.describe_auto_scaling_groups()["AutoScalingGroups"]:
        found[each["AutoScalingGroupName"]] = each["Tags"]
    tags = {key: {each["Key"]: each["Value"] for each in listed} for key, listed in found.items()}
    return {**tags, **{name: dict(each.tags) for name, each in account.aws.alarms().items()}}


def change_tags(account: Gateways) -> set[str]:
    """Change, add and drop a tag. Check the result, and return the kinds of resources that it has reached."""
    before = all_tags(account)
    account.limit_to("operator-policy", "alarms-policy")
    account.set(tags={"team": "edge", "cost center": "4711", "Name": "mine"})
    mark = account.aws.calls.mark()
    preview = site(account, is_check=True)
    assert not account.aws.calls.mutating(mark)
    assert site(account) == preview
    assert {call.action for call in account.aws.calls.mutating(mark)} <= CHANGES_OF_TAGS

    reached = {key for key, tags in before.items() if "team" in tags and "evernat:host" not in tags}
    new = {"team": "edge", "cost center": "4711"}
    assert all_tags(account) == {**before, **{key: {"Name": "mine", **before[key], **new} for key in reached}}
    mark = account.aws.calls.mark()
    assert site(account) == []
    assert not account.aws.calls.mutating(mark)
    return {key.partition("-")[0].partition("/")[0] for key in reached}


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_they_reach_all_that_got_them_at_creation(account: Gateways, topology: str) -> None:
    account.set(replace_hosts=True, placement_group=True, alarm_topic_arn=TOPIC, tags={"team": "net", "old": "stays"})
    account.build(topology)
    site(account)
    kinds = {"i", "vol", "eni", "eipalloc", "key", "pg", "sg", "lt", "ami", "snap", "role", "profile", "nat", "evernat"}
    assert change_tags(account) == kinds


def test_they_reach_a_dedicated_vpc(account: Gateways) -> None:
    account.set(nat64=False, network={**NETWORK, "cidr": "10.0.0.0/17"}, tags={"team": "net"})
    site(account)
    vpc_id = own(account, "describe_vpcs", "Vpcs", "nat")["VpcId"]
    users = account.ec2.create_subnet(VpcId=vpc_id, CidrBlock="10.0.9.0/24")
    account.ec2.create_tags(Resources=[users["Subnet"]["SubnetId"]], Tags=[{"Key": "Name", "Value": "users"}])
    assert {"vpc", "subnet", "rtb", "igw", "eni"} <= change_tags(account)


def test_they_reach_nothing_of_the_users_and_no_backup(account: Gateways) -> None:
    ec2, address = account.ec2, account.ec2.allocate_address()
    key = ec2.create_key_pair(KeyName="mine")["KeyPairId"]
    account.set(replace_hosts=True, elastic_ips=[address["PublicIp"]], key_name="mine")
    account.build("floating_eni")
    site(account)
    copied = [{"Key": "Name", "Value": "nat-a"}, {"Key": "evernat:pair", "Value": "nat"}]
    volume = ec2.create_volume(AvailabilityZone=account.aws.settings.zone, Size=8)["VolumeId"]
    ec2.attach_volume(VolumeId=volume, InstanceId=instance(account, "nat-a"), Device="/dev/sdf")
    snapshot = ec2.create_snapshot(VolumeId=volume)["SnapshotId"]
    image = ec2.create_image(InstanceId=instance(account, "nat-a"), Name="nightly", NoReboot=True)["ImageId"]
    ec2.create_tags(Resources=[volume, snapshot, image], Tags=copied)

    account.set(tags={"team": "net"})
    site(account)
    tagged = {each for each, tags in all_tags(account).items() if "team" in tags}
    assert instance(account, "nat-a") in tagged
    others = {address["AllocationId"], key, volume, snapshot, image, account.vpc.vpc_id}
    assert tagged.isdisjoint({*others, *account.tables, *account.subnets})


def test_a_tag_that_only_a_volume_lacks_is_restored(account: Gateways) -> None:
    account.set(tags={"team": "net"})
    account.build("elastic_ip")
    volume = own(account, "describe_volumes", "Volumes", "nat-b")["VolumeId"]
    account.ec2.delete_tags(Resources=[volume], Tags=[{"Key": "team"}])
    assert account.site()["steps"] == ["update the tags of the cluster's volumes"]
    assert all_tags(account)[volume]["team"] == "net"


@pytest.mark.slow
def test_they_reach_an_instance_that_is_relaunched_from_the_old_template(account: Gateways) -> None:
    account.set(replace_hosts=True)
    account.build("floating_eni")
    site(account)
    lost = [instance(account, "nat-b")]
    account.scaling.suspend_processes(AutoScalingGroupName="nat-b", ScalingProcesses=["Launch"])
    account.ec2.terminate_instances(InstanceIds=lost)
    waiter = account.ec2.get_waiter("instance_terminated")
    waiter.wait(InstanceIds=lost, WaiterConfig={"Delay": 0.1, "MaxAttempts": 300})
    account.set(tags={"team": "net"})
    site(account)
    running = [each.id for each in account.aws.snapshot().instances.values() if each.state == "running"]
    assert [all_tags(account)[each].get("team") for each in running] == ["net", "net"]
    assert site(account) == []


def test_without_tags_none_are_read(account: Gateways) -> None:
    account.set(alarm_topic_arn=TOPIC)
    account.build("elastic_ip")
    site(account)
    mark = account.aws.calls.mark()
    site(account)
    actions = {call.action for call in account.aws.calls.since(mark)}
    assert actions.isdisjoint({"DescribeVolumes", "ListTagsForResource"})


def test_a_blank_value_is_empty_text(account: Gateways) -> None:
    account.set(replace_hosts=True, alarm_topic_arn=TOPIC, tags={"earlier": "None"})
    account.build("elastic_ip")
    site(account)
    account.set(tags={"earlier": None, "later": None})
    site(account)
    assert site(account) == []
    account.moved("bypass", provision_tags={"earlier": None, "later": None, "ticket": None})
    found = [tags for tags in all_tags(account).values() if "earlier" in tags and "evernat:host" not in tags]
    assert {(tags["earlier"], tags["later"]) for tags in found} == {("", "")}
    assert {tags["ticket"] for tags in found if "ticket" in tags} == {""}
