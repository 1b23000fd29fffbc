# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for Auto Scaling groups: validation, and which instances are replaced.

"Guide" is the Amazon EC2 Auto Scaling user guide; each citation names the page.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from lab.aws import DEBIAN_13_AMI, Hooks
from tests.support.emulator.conformance import Account, account, refused, until
from tests.support.emulator.scaling_client import Scaling

DEAD: set[str] = set()  # without power


class Power(Hooks):
    """Hosts, some of which have no power."""

    def holder_is_dead(self, instance_id: str) -> bool:
        return instance_id in DEAD


@pytest.fixture(scope="module")
def server() -> Iterator[Account]:
    with account(Power()) as made:
        yield made


@pytest.fixture
def it(server: Account) -> Scaling:
    server.fill()
    DEAD.clear()
    return Scaling(server, server.client("autoscaling"), server.new_interface())


def test_a_lost_instance_is_replaced(it: Scaling) -> None:
    """Terminated: the next one is launched, and has the kept interface. Source: guide, health checks."""
    tags = [{"Key": "evernat:pair", "Value": "nat", "PropagateAtLaunch": True, "ResourceId": "nat-a"}]
    it.create(it.template(), Tags=tags)
    first = it.serving()
    assert it.aws.primary(first) == it.interface
    launches = {"AutoScalingGroupName": "nat-a", "ScalingProcesses": ["Launch"]}
    it.client.suspend_processes(**launches)  # a launch fails while the first instance still has the ENI
    it.aws.ec2.terminate_instances(InstanceIds=[first])
    often = {"Delay": 0.1, "MaxAttempts": 600}
    it.aws.ec2.get_waiter("instance_terminated").wait(InstanceIds=[first], WaiterConfig=often)
    it.client.resume_processes(**launches)
    second = it.serving(other_than=first)
    assert it.aws.primary(second) == it.interface
    shown = {tag["Key"]: tag["Value"] for tag in it.aws.instance(second)["Tags"]}
    assert shown == {"evernat:pair": "nat", "aws:autoscaling:groupName": "nat-a"}
    (instance,) = it.client.describe_auto_scaling_instances()["AutoScalingInstances"]
    assert (instance["InstanceId"], instance["HealthStatus"], instance["AutoScalingGroupName"]) == (
        second,
        "HEALTHY",
        "nat-a",
    )
    assert instance["LaunchTemplate"]["Version"] == "1"
    done = it.client.describe_scaling_activities(AutoScalingGroupName="nat-a")["Activities"]
    assert [(each["Description"], each["StatusCode"]) for each in done] == [
        (f"Launching a new EC2 instance: {second}", "Successful"),
        (f"Terminating EC2 instance: {first}", "Successful"),
        (f"Launching a new EC2 instance: {first}", "Successful"),
    ]


def test_the_zone_is_the_interfaces(it: Scaling) -> None:
    """An existing interface in another zone: the instance is launched there. Source: EC2's user guide, interfaces."""
    there = it.aws.new_interface(SubnetId=it.aws.new_subnet("10.0.2.0/24", "eu-west-1b"))
    nics = [{"DeviceIndex": 0, "NetworkInterfaceId": there}]
    it.create(it.template(NetworkInterfaces=nics), AvailabilityZones=["eu-west-1b"])
    assert it.aws.instance(it.serving())["Placement"]["AvailabilityZone"] == "eu-west-1b"


def test_no_public_address_by_itself(it: Scaling) -> None:
    """With an existing interface, an instance has its Elastic IP or none. Source: EC2's user guide, IP addressing."""
    it.aws.ec2.modify_subnet_attribute(SubnetId=it.aws.subnet, MapPublicIpOnLaunch={"Value": True})
    it.create(it.template())
    assert "PublicIpAddress" not in it.aws.instance(it.serving())


def test_a_stopped_instance_is_replaced(it: Scaling) -> None:
    """ "If the instance is in any Amazon EC2 state other than running": also one that is stopped. Source: guide."""
    it.create(it.template())
    first = it.serving()
    it.aws.ec2.stop_instances(InstanceIds=[first])
    it.serving(other_than=first)
    assert it.aws.state(first) == "terminated"


def test_standby_is_left_alone(it: Scaling) -> None:
    """Stopped in Standby, and started again: the instance stays. Source: guide, standby."""
    it.create(it.template())
    first = it.serving()
    with refused("ValidationError", "is not in Standby"):
        it.standby(first, is_in=False)
    it.standby(first, ShouldDecrementDesiredCapacity=True)
    assert (it.members(), it.group()["DesiredCapacity"]) == ({first: "Standby"}, 0)
    with refused("ValidationError", "is not in InService"):
        it.standby(first, ShouldDecrementDesiredCapacity=True)
    it.aws.ec2.stop_instances(InstanceIds=[first])
    until(lambda: it.aws.state(first) == "stopped", "the instance is stopped")
    it.aws.ec2.start_instances(InstanceIds=[first])
    until(lambda: it.aws.state(first) == "running", "the instance runs")
    it.standby(first, is_in=False)
    assert it.serving() == first
    assert it.group()["DesiredCapacity"] == 1


def test_an_instance_terminated_in_standby_is_replaced_after_it_exits_standby(it: Scaling) -> None:
    """Terminated in Standby: told as healthy, and replaced once it leaves Standby. Source: guide, standby."""
    it.create(it.template())
    first = it.serving()
    it.standby(first, ShouldDecrementDesiredCapacity=True)
    it.aws.ec2.terminate_instances(InstanceIds=[first])
    until(lambda: it.aws.state(first) == "terminated", "the instance is gone")
    assert it.group()["Instances"][0]["HealthStatus"] == "Healthy"
    it.standby(first, is_in=False)
    it.serving(other_than=first)


def test_standby_keeps_to_the_minimum(it: Scaling) -> None:
    """EnterStandby with a smaller capacity than MinSize: refused. Source: hashicorp/terraform-provider-aws issues."""
    it.create(it.template(), MinSize=1)
    with refused("ValidationError", "nat-a has min-size=1, max-size=1, and desired-size=1"):
        it.standby(it.serving(), ShouldDecrementDesiredCapacity=True)


def test_a_running_instance_is_attached(it: Scaling) -> None:
    """AttachInstances: the capacity grows, and the instance is replaced when it is lost. Source: guide, attaching."""
    (first,) = it.aws.launch(NetworkInterfaces=[{"DeviceIndex": 0, "NetworkInterfaceId": it.interface}])
    until(lambda: it.aws.state(first) == "running", "the instance runs")
    it.create(it.template(), DesiredCapacity=None)
    assert (it.group()["DesiredCapacity"], it.members()) == (0, {})
    it.attach(first)
    assert (it.group()["DesiredCapacity"], it.members()) == (1, {first: "InService"})
    with refused("ValidationError", "already part of AutoScalingGroup: nat-a"):
        it.attach(first)
    it.aws.ec2.terminate_instances(InstanceIds=[first])
    assert it.aws.primary(it.serving(other_than=first)) == it.interface


def test_instances_that_cannot_be_attached(it: Scaling) -> None:
    """Not running, in another zone, without its AMI, or one too many. Source: guide, attaching."""
    it.create(it.template(), DesiredCapacity=0)
    stopped, gone, fine, too_many = it.aws.launch(4)
    (elsewhere,) = it.aws.launch(SubnetId=it.aws.new_subnet("10.0.2.0/24", "eu-west-1b"))
    until(lambda: {it.aws.state(each) for each in (stopped, gone, elsewhere)} == {"running"}, "they run")
    image = it.aws.ec2.create_image(InstanceId=stopped, Name="own", NoReboot=True)["ImageId"]
    until(lambda: it.aws.ec2.describe_images(ImageIds=[image])["Images"][0]["State"] == "available", "an image")
    (orphan,) = it.aws.launch(ImageId=image)
    until(lambda: it.aws.state(orphan) == "running", "the instance runs")
    it.aws.ec2.deregister_image(ImageId=image)
    it.aws.ec2.stop_instances(InstanceIds=[stopped])
    it.aws.ec2.terminate_instances(InstanceIds=[gone])
    for instance, message in (
        (stopped, "running state"),
        (gone, "running state"),
        (elsewhere, "Availability Zone"),
        (orphan, image),
    ):
        with refused("ValidationError", message):
            it.attach(instance)
    it.attach(fine)
    with refused("ValidationError", "To attach 1 instance(s)"):
        it.attach(too_many)


def test_a_detached_instance_is_its_owners(it: Scaling) -> None:
    """DetachInstances: it goes on, without the group's own tag. Source: guide, detaching and tagging."""
    it.create(it.template())
    first = it.serving()
    it.client.detach_instances(AutoScalingGroupName="nat-a", InstanceIds=[first], ShouldDecrementDesiredCapacity=True)
    assert (it.group()["DesiredCapacity"], it.members(), it.aws.state(first)) == (0, {}, "running")
    assert it.aws.instance(first).get("Tags", []) == []
    it.client.delete_auto_scaling_group(AutoScalingGroupName="nat-a")
    assert it.group() == {}


def test_deleting_a_group(it: Scaling) -> None:
    """With instances: ResourceInUse. ForceDelete ends them. Source: guide, deleting; API reference."""
    it.create(it.template())
    first = it.serving()
    with refused("ResourceInUse"):
        it.client.delete_auto_scaling_group(AutoScalingGroupName="nat-a")
    it.client.delete_auto_scaling_group(AutoScalingGroupName="nat-a", ForceDelete=True)
    until(lambda: not it.group(), "the group is gone")
    assert it.aws.state(first) == "terminated"
    assert it.aws.status(it.interface) == ("available", None)


def test_suspended_processes(it: Scaling) -> None:
    """Without Launch nobody is replaced; once it is resumed, at once. Source: guide, suspending."""
    it.create(it.template())
    first = it.serving()
    it.client.suspend_processes(AutoScalingGroupName="nat-a", ScalingProcesses=["Launch"])
    assert [each["ProcessName"] for each in it.group()["SuspendedProcesses"]] == ["Launch"]
    it.aws.ec2.terminate_instances(InstanceIds=[first])
    until(lambda: it.members() == {}, "the instance is forgotten")
    it.client.resume_processes(AutoScalingGroupName="nat-a")
    it.serving(other_than=first)


def test_a_type_that_is_sold_out(it: Scaling) -> None:
    """The next one of the overrides is taken. Source: guide, allocation strategies (`prioritized`)."""
    it.aws.aws.settings.sold_out = ["t3.micro"]
    try:
        template = {
            "LaunchTemplateSpecification": it.template(),
            "Overrides": [{"InstanceType": "t3.micro"}, {"InstanceType": "t3.small"}],
        }
        it.create({}, LaunchTemplate=None, MixedInstancesPolicy={"LaunchTemplate": template})
        assert it.aws.instance(it.serving())["InstanceType"] == "t3.small"
    finally:
        it.aws.aws.settings.sold_out = ()
    shown = it.group()["MixedInstancesPolicy"]
    assert shown["InstancesDistribution"]["OnDemandPercentageAboveBaseCapacity"] == 100
    assert shown["LaunchTemplate"]["LaunchTemplateSpecification"]["LaunchTemplateId"].startswith("lt-")


def test_a_failed_launch_is_tried_again(it: Scaling) -> None:
    """While another instance has the interface: Failed, with EC2's words. Source: guide, troubleshooting launches."""
    (other,) = it.aws.launch(NetworkInterfaces=[{"DeviceIndex": 0, "NetworkInterfaceId": it.interface}])
    it.create(it.template())

    def failed() -> Any:
        done = it.client.describe_scaling_activities(AutoScalingGroupName="nat-a")["Activities"]
        return done and done[0]["StatusCode"] == "Failed" and done[0]["StatusMessage"]

    assert "in use" in until(failed, "a launch fails")
    it.aws.ec2.terminate_instances(InstanceIds=[other])
    it.serving(other_than=other)


def test_a_host_without_power(it: Scaling) -> None:
    """EC2 says `running`, and its status checks fail: replaced after a while. Source: guide, health checks."""
    it.create(it.template())
    first = it.serving()
    DEAD.add(first)
    it.aws.aws.settings.impaired_after = 0.2
    try:
        it.serving(other_than=first)
    finally:
        it.aws.aws.settings.impaired_after = None


NIC: dict[str, Any] = {"DeviceIndex": 0, "NetworkInterfaceId": "KEPT"}
NEW: dict[str, Any] = {"DeviceIndex": 0}
# What the template has, what the group has, and a part of the message. Sources: guide, "Change the default network
# interface settings"; for the words of the first two hashicorp/terraform-provider-aws#4570 and
# Young-ook/terraform-aws-eks#148.
BAD_TEMPLATES: list[tuple[dict[str, Any], dict[str, Any], str]] = [
    ({"SecurityGroupIds": ["sg-1"]}, {}, "the security groups must be a part of it"),
    ({"NetworkInterfaces": [NEW, NEW]}, {}, "requires a unique device index"),
    ({"NetworkInterfaces": [NEW, {**NIC, "DeviceIndex": 1}]}, {}, "device index 0"),
    ({"NetworkInterfaces": [{**NEW, "SecondaryPrivateIpAddressCount": 1}]}, {}, "Secondary private IP addresses"),
    ({}, {"VPCZoneIdentifier": "SUBNET", "AvailabilityZones": None}, "not the subnet"),
    ({}, {"MaxSize": 2}, "only one instance"),
]


@pytest.mark.parametrize(("data", "group", "message"), BAD_TEMPLATES)
def test_group_settings_that_are_refused(
    it: Scaling, data: dict[str, Any], group: dict[str, Any], message: str
) -> None:
    """CreateAutoScalingGroup with a template that it can't launch: InvalidQueryParameter."""
    nics = [
        {key: it.interface if value == "KEPT" else value for key, value in nic.items()}
        for nic in data.get("NetworkInterfaces", [NIC])
    ]
    subnet = {key: it.aws.subnet if value == "SUBNET" else value for key, value in group.items()}
    with refused("InvalidQueryParameter", message):
        it.create(it.template(**{**data, "NetworkInterfaces": nics}), **subnet)
    assert it.group() == {}


def test_a_template_that_ec2_refuses(it: Scaling) -> None:
    """CreateAutoScalingGroup tells EC2's complaint. Source: hashicorp/terraform-provider-aws issues."""
    template = it.template(IamInstanceProfile={"Name": "none"})
    with refused("ValidationError", "You must use a valid fully-formed launch template. Value (none)"):
        it.create(template)


def test_a_group_is_changed(it: Scaling) -> None:
    """UpdateAutoScalingGroup: what it names changes, and who is launched next has it. Source: API reference."""
    it.create(it.template())
    first = it.serving()
    second = it.template("nat-a2", InstanceType="t3.small")
    it.client.update_auto_scaling_group(AutoScalingGroupName="nat-a", LaunchTemplate=second)
    assert it.members() == {first: "InService"}
    it.client.terminate_instance_in_auto_scaling_group(InstanceId=first, ShouldDecrementDesiredCapacity=False)
    assert it.aws.instance(it.serving(other_than=first))["InstanceType"] == "t3.small"
    it.client.update_auto_scaling_group(AutoScalingGroupName="nat-a", MaxSize=0)
    until(lambda: it.members() == {}, "its instance is ended")
    with refused("ValidationError", "Desired capacity:1 must be between"):
        it.client.set_desired_capacity(AutoScalingGroupName="nat-a", DesiredCapacity=1)


def test_groups_by_their_tags(it: Scaling) -> None:
    """DescribeAutoScalingGroups Filters; CreateOrUpdateTags, DeleteTags. Source: guide, tagging."""
    it.create(it.template(), DesiredCapacity=0)
    tag = {"Key": "evernat:pair", "Value": "nat", "ResourceId": "nat-a", "ResourceType": "auto-scaling-group"}
    it.client.create_or_update_tags(Tags=[{**tag, "PropagateAtLaunch": False}])

    def found(value: str) -> list[Any]:
        wanted = [{"Name": "tag:evernat:pair", "Values": [value]}]
        return list(it.client.describe_auto_scaling_groups(Filters=wanted)["AutoScalingGroups"])

    assert len(found("nat")) == 1
    assert found("n*") == []
    assert it.client.describe_tags()["Tags"] == [{**tag, "PropagateAtLaunch": False}]
    it.client.delete_tags(Tags=[{key: tag[key] for key in ("Key", "ResourceId", "ResourceType")}])
    assert found("nat") == []


def test_a_templates_own_tags(it: Scaling) -> None:
    """A launch template's tags are no part of what it launches. Source: a second `tofu plan` with no changes."""
    tags = [{"Key": "evernat:pair", "Value": "nat"}]
    it.aws.ec2.create_launch_template(
        LaunchTemplateName="tagged",
        LaunchTemplateData={"ImageId": DEBIAN_13_AMI},
        TagSpecifications=[{"ResourceType": "launch-template", "Tags": tags}],
    )
    (shown,) = it.aws.ec2.describe_launch_templates()["LaunchTemplates"]
    (version,) = it.aws.ec2.describe_launch_template_versions(LaunchTemplateName="tagged")["LaunchTemplateVersions"]
    assert shown["Tags"] == tags
    assert not version["LaunchTemplateData"].get("TagSpecifications")


# --- rights ----------------------------------------------------------------------------------------------------------


def role_client(it: Scaling, service: str, *statements: dict[str, Any]) -> Any:
    """A client with the rights of a role that has these statements."""
    it.aws.new_profile("node")
    it.aws.allow(*statements)
    (host,) = it.aws.launch(IamInstanceProfile={"Name": "node"})
    return it.aws.client(service, it.aws.aws.credentials(host))


def test_rights_by_a_groups_tag(it: Scaling) -> None:
    """aws:ResourceTag and the group's ARN. Source: Service Authorization Reference."""
    tag = {"Key": "evernat:pair", "Value": "nat", "ResourceId": "nat-a", "PropagateAtLaunch": False}
    it.create(it.template(), Tags=[tag])
    first = it.serving()
    of_pair = {"StringEquals": {"aws:ResourceTag/evernat:pair": "nat"}}
    groups = "arn:aws:autoscaling:*:*:autoScalingGroup:*:autoScalingGroupName/nat-*"
    right = {"Effect": "Allow", "Action": "autoscaling:EnterStandby", "Resource": groups, "Condition": of_pair}
    node = role_client(it, "autoscaling", right)
    wanted = {"AutoScalingGroupName": "nat-a", "InstanceIds": [first]}
    with refused("AccessDenied", "autoscaling:ExitStandby"):
        node.exit_standby(**wanted)
    with refused("AccessDenied", "autoscaling:DescribeAutoScalingGroups on resource: *"):
        node.describe_auto_scaling_groups()
    node.enter_standby(**wanted, ShouldDecrementDesiredCapacity=True)
    it.client.create_or_update_tags(Tags=[{**tag, "ResourceType": "auto-scaling-group", "Value": "other"}])
    with refused("AccessDenied", "autoscaling:EnterStandby"):
        node.enter_standby(**wanted, ShouldDecrementDesiredCapacity=True)


def test_creating_a_group_needs_permission_to_launch_its_template(it: Scaling) -> None:
    """CreateAutoScalingGroup: RunInstances and PassRole are checked, too. Source: guide, launch template support."""
    groups = {"Effect": "Allow", "Action": "autoscaling:*", "Resource": "*"}
    launches = {"Effect": "Allow", "Action": "ec2:RunInstances", "Resource": "*"}
    roles = {"Effect": "Allow", "Action": "iam:PassRole", "Resource": "*"}
    it.client = role_client(it, "autoscaling", groups)
    template = it.template(IamInstanceProfile={"Name": "node"})
    with refused("AccessDenied", "ec2:RunInstances"):
        it.create(template)
    it.aws.allow(groups, launches)
    with refused("AccessDenied", "iam:PassRole"):
        it.create(template)
    it.aws.allow(groups, launches, roles)
    it.create(template)
    it.serving()


def test_rights_on_images(it: Scaling) -> None:
    """CreateImage: the instance by its tag, and CreateTags for what is made. Source: as above."""
    tags = [{"Key": "evernat:pair", "Value": "nat"}]
    ours, other = it.aws.launch(2)
    it.aws.ec2.create_tags(Resources=[ours], Tags=tags)
    until(lambda: {it.aws.state(each) for each in (ours, other)} == {"running"}, "they run")
    own = {"StringEquals": {"aws:ResourceTag/evernat:pair": "nat"}}
    new = {"StringEquals": {"aws:RequestTag/evernat:pair": "nat"}}
    made = ["arn:aws:ec2:*::image/*", "arn:aws:ec2:*::snapshot/*"]
    rights: list[dict[str, Any]] = [
        {"Effect": "Allow", "Action": "ec2:CreateImage", "Resource": "arn:aws:ec2:*:*:instance/*", "Condition": own},
        {"Effect": "Allow", "Action": ["ec2:CreateImage", "ec2:CreateTags"], "Resource": made, "Condition": new},
        {
            "Effect": "Allow",
            "Action": ["ec2:DeregisterImage", "ec2:DeleteSnapshot"],
            "Resource": made,
            "Condition": own,
        },
    ]
    client = role_client(it, "ec2", *rights)
    specifications = [{"ResourceType": kind, "Tags": tags} for kind in ("image", "snapshot")]
    with refused("UnauthorizedOperation", other):
        client.create_image(InstanceId=other, Name="other", TagSpecifications=specifications)
    with refused("UnauthorizedOperation", "image/*"):
        client.create_image(InstanceId=ours, Name="without tags")
    image = client.create_image(InstanceId=ours, Name="ours", NoReboot=True, TagSpecifications=specifications)[
        "ImageId"
    ]
    (shown,) = it.aws.ec2.describe_images(ImageIds=[image])["Images"]
    client.deregister_image(ImageId=image)
    client.delete_snapshot(SnapshotId=shown["BlockDeviceMappings"][0]["Ebs"]["SnapshotId"])
    with refused("UnauthorizedOperation", DEBIAN_13_AMI):
        client.deregister_image(ImageId=DEBIAN_13_AMI)
