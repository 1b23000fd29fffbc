# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Behavior that the product depends on and that only a real account can confirm (see real_account.py).

Each test asserts the emulator's default. A failure on AWS shows the real response. The table "Unconfirmed AWS behavior"
in docs/development/design.md says what the product does then.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import pytest
from botocore.exceptions import ClientError

from tests.support.emulator.conformance import Account, refused, succeeds, unique_name
from tests.support.emulator.scaling_group import LAUNCHING, EniGroup

ROUNDS = 5  # of a race


class Address:
    """A free Elastic IP, and two ENIs that EC2 already accepts for it."""

    def __init__(self, aws: Account) -> None:
        self.aws = aws
        self.enis = aws.new_interface(), aws.new_interface()
        self.id = aws.ec2.allocate_address(Domain="vpc")["AllocationId"]
        known = [{"Name": "network-interface-id", "Values": list(self.enis)}]
        aws.wait(lambda: aws.ec2.describe_network_interfaces(Filters=known)["NetworkInterfaces"][1:], "both ENIs")
        aws.wait(self.describe, "the address")

    def describe(self) -> dict[str, Any]:
        found = self.aws.ec2.describe_addresses(Filters=[{"Name": "allocation-id", "Values": [self.id]}])["Addresses"]
        return found[0] if found else {}

    def associate(self, eni: int, **more: bool) -> str:
        parameters = {"AllocationId": self.id, "NetworkInterfaceId": self.enis[eni], "AllowReassociation": False}
        return self.aws.ec2.associate_address(**{**parameters, **more})["AssociationId"]


def test_an_association_can_be_repeated(aws: Account) -> None:
    """The API reference calls the operation idempotent, but not specifically with AllowReassociation=false."""
    address = Address(aws)
    assert address.associate(0) == address.associate(0)


def test_a_refusal_names_the_current_association(aws: Account) -> None:
    """The API reference does not specify the message."""
    address = Address(aws)
    address.associate(0)
    with refused("Resource.AlreadyAssociated", address.associate(1, AllowReassociation=True)):
        address.associate(0)


def test_one_of_two_simultaneous_associations_wins(aws: Account) -> None:
    """Each round also shows that an address is free as soon as DisassociateAddress has returned."""
    address = Address(aws)
    for _round in range(ROUNDS):
        with ThreadPoolExecutor(2) as pool:
            calls = [pool.submit(address.associate, eni) for eni in (0, 1)]
        winner, loser = sorted(calls, key=lambda call: isinstance(call.exception(), ClientError))
        with refused("Resource.AlreadyAssociated"):
            loser.result()
        aws.ec2.disassociate_address(AssociationId=winner.result())


def test_an_old_association_id_frees_nothing(aws: Account) -> None:
    """The API reference says that the call succeeds. Other projects report this error."""
    address = Address(aws)
    old = address.associate(0)
    address.associate(1, AllowReassociation=True)
    with refused("InvalidAssociationID.NotFound"):
        aws.ec2.disassociate_address(AssociationId=old)
    with refused("Resource.AlreadyAssociated"):
        address.associate(0)


def test_a_read_with_a_tag_shows_all_earlier_writes(aws: Account) -> None:
    """EC2 promises only eventual consistency. A pass cannot prove the order, but a failure disproves it."""
    address = Address(aws)

    def read_with(tag: dict[str, str]) -> dict[str, Any]:
        seen = address.describe()
        return seen if tag in seen.get("Tags", ()) else {}

    for number in range(ROUNDS):
        association = address.associate(number % 2, AllowReassociation=True)
        lease, marker = ({"Key": key, "Value": str(number)} for key in ("lease", "marker"))
        for tag in (lease, marker):
            aws.ec2.create_tags(Resources=[address.id], Tags=[tag])
        seen = aws.wait(partial(read_with, marker), "the marker")
        assert (seen.get("AssociationId"), lease in seen["Tags"]) == (association, True)


def test_a_dry_run_checks_permissions_before_the_state(aws: Account) -> None:
    """The API reference does not say which error a dry run returns if both apply."""
    address = Address(aws)
    address.associate(0)
    reader = aws.role_client("ec2", {"Effect": "Allow", "Action": "ec2:DescribeAddresses", "Resource": "*"})
    aws.wait(lambda: succeeds(reader.describe_addresses), "the policy applies")
    with refused("UnauthorizedOperation"):
        reader.associate_address(
            AllocationId=address.id, NetworkInterfaceId=address.enis[1], AllowReassociation=False, DryRun=True
        )


def test_a_route_to_a_stopped_instance_is_a_blackhole(aws: Account) -> None:
    """The API reference names only a terminated instance."""
    (instance,) = aws.launch()
    table = aws.ec2.create_route_table(VpcId=aws.vpc)["RouteTable"]["RouteTableId"]

    def states() -> list[str]:
        found = aws.ec2.describe_route_tables(Filters=[{"Name": "route-table-id", "Values": [table]}])["RouteTables"]
        return sorted(route["State"] for each in found for route in each["Routes"])

    aws.wait(states, "the route table")
    aws.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=aws.primary(instance))
    aws.wait(lambda: states() == ["active", "active"], "an active route")
    aws.ec2.stop_instances(InstanceIds=[instance])
    aws.wait(lambda: states() == ["active", "blackhole"], "a blackhole route")


def test_a_group_without_subnets_adopts_and_replaces_an_instance(aws: Account) -> None:
    """As `site` does it: the template's ENI is in use, and the instance is in a placement group."""
    group, placement = EniGroup(aws), {"GroupName": unique_name()}
    aws.ec2.create_placement_group(**placement, Strategy="spread")
    nics = [{"DeviceIndex": 0, "NetworkInterfaceId": group.interface}]
    (instance,) = aws.launch(NetworkInterfaces=nics, Placement=placement)
    group.create({"Placement": placement}, DesiredCapacity=0)
    group.call("attach_instances", InstanceIds=[instance])
    assert group.wait_for("InService") == instance
    group.replace(instance)
    assert aws.primary(group.wait_for("InService", other_than=instance)) == group.interface


def test_a_terminated_instance_does_not_wait_for_its_hook(aws: Account) -> None:
    """Auto Scaling may replace it only after the heartbeat timeout, which is longer than this test waits."""
    group = EniGroup(aws)
    hook = {"LifecycleHookName": "ready", "LifecycleTransition": LAUNCHING, "HeartbeatTimeout": 3600}
    with aws.holding("instances_report_ready", False):
        group.create(LifecycleHookSpecificationList=[hook])
        instance = group.wait_for("Pending:Wait")
        group.replace(instance)
        group.wait_for("Pending:Wait", other_than=instance)


@pytest.mark.parametrize("is_mixed", [False, True], ids=["template", "mixed-instances-policy"])
def test_a_group_launches_with_an_existing_eni(aws: Account, is_mixed: bool) -> None:
    """The Auto Scaling user guide allows an existing ENI, but does not mention it for mixed instances policies."""
    group = EniGroup(aws)
    group.create(**({"MixedInstancesPolicy": group.mixed_policy()} if is_mixed else {}))
    result = group.first_result()
    assert result["StatusCode"] == "Successful", result
    assert aws.primary(group.wait_for("InService")) == group.interface


def test_the_attribute_key_does_not_cover_an_attachment(aws: Account) -> None:
    """Source: https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/iam-policies-for-amazon-ec2.html#attribute-key."""
    (instance,) = aws.launch()
    eni = aws.primary(instance)
    allow = {"Effect": "Allow", "Action": "ec2:ModifyNetworkInterfaceAttribute"}
    condition = {"StringEqualsIgnoreCase": {"ec2:Attribute": ["Attachment", "SourceDestCheck"]}}
    modify = aws.role_client(
        "ec2",
        {**allow, "Resource": f"arn:aws:ec2:*:*:network-interface/{eni}", "Condition": condition},
        {**allow, "Resource": f"arn:aws:ec2:*:*:instance/{instance}"},
    ).modify_network_interface_attribute
    aws.wait(lambda: succeeds(modify, NetworkInterfaceId=eni, SourceDestCheck={"Value": False}), "the policy applies")
    attachment = {"AttachmentId": aws.interface(eni)["Attachment"]["AttachmentId"], "DeleteOnTermination": False}
    with refused("UnauthorizedOperation", eni):
        modify(NetworkInterfaceId=eni, Attachment=attachment)


def test_a_force_deleted_group_outlasts_its_instance(aws: Account) -> None:
    """The API reference also allows the group to vanish first. Its ENI could then not be deleted yet."""
    group = EniGroup(aws)
    group.create()
    instance = group.wait_for("InService")
    with aws.holding("terminating_delay"):
        group.call("delete_auto_scaling_group", ForceDelete=True)
        aws.wait(lambda: aws.state(instance) != "running" or not group.describe(), "the deletion begins")
        assert group.describe().get("Status") == "Delete in progress"
    aws.wait(lambda: not group.describe(), "the group is deleted")
    assert (aws.state(instance), aws.status(group.interface)) == ("terminated", ("available", None))


def test_a_template_accepts_a_pending_image_but_a_group_does_not(aws: Account) -> None:
    """The Auto Scaling user guide ("AMI issues") documents only the failed launch."""
    (instance,) = aws.launch()
    group, existing = EniGroup(aws), EniGroup(aws)
    existing.create(DesiredCapacity=0)
    with aws.holding("image_delay"):
        image = aws.ec2.create_image(InstanceId=instance, Name=unique_name(), NoReboot=True)["ImageId"]
        by_id = [{"Name": "image-id", "Values": [image]}]
        (shown,) = aws.wait(lambda: aws.ec2.describe_images(Filters=by_id)["Images"], "the image is visible")
        assert shown["State"] == "pending"
        with refused("ValidationError", "pending"):
            group.create({"ImageId": image}, DesiredCapacity=0)
        with refused("ValidationError", "pending"):
            existing.call("update_auto_scaling_group", LaunchTemplate=group.template())


def test_an_instance_that_was_terminated_in_standby_can_be_detached(aws: Account) -> None:
    """The Auto Scaling user guide says only that such an instance counts as healthy until it leaves Standby."""
    group = EniGroup(aws)
    group.create()
    instance = group.wait_for("InService")
    group.call("enter_standby", InstanceIds=[instance], ShouldDecrementDesiredCapacity=True)
    group.wait_for("Standby")
    aws.ec2.terminate_instances(InstanceIds=[instance])
    aws.wait(lambda: aws.state(instance) == "terminated", "the instance is terminated")
    assert group.members() == {instance: "Standby"}
    group.call("detach_instances", InstanceIds=[instance], ShouldDecrementDesiredCapacity=False)
    aws.wait(lambda: not group.members(), "the instance is detached")


def test_the_version_key_covers_a_mixed_instances_policy(aws: Account) -> None:
    """The Auto Scaling user guide does not say which parameters the key is taken from."""
    group = EniGroup(aws)
    group.create(DesiredCapacity=0)
    numbered = {"Bool": {"autoscaling:LaunchTemplateVersionSpecified": "true"}}
    arn = group.describe()["AutoScalingGroupARN"]
    group.client = aws.role_client(
        "autoscaling",
        {"Effect": "Allow", "Action": "autoscaling:UpdateAutoScalingGroup", "Resource": arn, "Condition": numbered},
        {"Effect": "Allow", "Action": "ec2:RunInstances", "Resource": "*"},
    )
    update = partial(group.call, "update_auto_scaling_group")
    aws.wait(lambda: succeeds(update, LaunchTemplate=group.template()), "the policy applies")
    update(MixedInstancesPolicy=group.mixed_policy())
    with refused("AccessDenied"):
        update(MixedInstancesPolicy=group.mixed_policy("$Default"))


def test_listing_exclusions_needs_ids_or_a_page_size(aws: Account) -> None:
    """Other projects report this requirement. The API reference calls both parameters optional."""
    with refused("MissingParameter"):
        aws.ec2.describe_vpc_block_public_access_exclusions()
