# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for Local Zones and the network border groups of public IPs."""

from __future__ import annotations

from tests.support.emulator.conformance import account, refused

BORDER = "us-west-2-lax-1"


def test_a_zone_may_lack_an_instance_type() -> None:
    """RunInstances: Unsupported. Sources: skyplane-project/skyplane#172, fedora-copr/copr#2840."""
    with account(region="us-east-1", zone="us-east-1e") as aws:
        with refused("Unsupported", "(t3.small) is not supported in your requested Availability Zone (us-east-1e)"):
            aws.launch(InstanceType="t3.small")
        shown = aws.ec2.describe_instance_type_offerings(
            LocationType="availability-zone", Filters=[{"Name": "instance-type", "Values": ["t3.small"]}]
        )["InstanceTypeOfferings"]
        assert "us-east-1a" in [each["Location"] for each in shown]


def test_addresses_stay_in_their_network_border_group() -> None:
    """An account opts in to a Local Zone, whose public addresses are its own.

    Sources: EC2's API reference ("IP addresses cannot move between network border groups"). The refusal's words are
    those for NAT gateways in awslabs/crossplane-on-eks#210, its code is unconfirmed. ReleaseAddress:
    hashicorp/terraform-provider-aws#16724.
    """
    with account(region="us-west-2", zone="us-west-2a") as aws:
        with refused("InvalidParameterValue", "Subnets can currently only be created"):
            aws.new_subnet("10.0.8.0/24", f"{BORDER}a")
        assert BORDER not in [each["GroupName"] for each in aws.ec2.describe_availability_zones()["AvailabilityZones"]]
        aws.ec2.modify_availability_zone_group(GroupName=BORDER, OptInStatus="opted-in")
        zones = aws.ec2.describe_availability_zones()["AvailabilityZones"]
        assert {each["ZoneName"]: each["NetworkBorderGroup"] for each in zones if each["ZoneType"] == "local-zone"} == {
            f"{BORDER}a": BORDER,
            f"{BORDER}b": BORDER,
        }
        eni = aws.new_interface(SubnetId=aws.new_subnet("10.0.8.0/24", f"{BORDER}a"))
        regional = aws.ec2.allocate_address(Domain="vpc")["AllocationId"]
        local = aws.ec2.allocate_address(Domain="vpc", NetworkBorderGroup=BORDER)["AllocationId"]
        with refused("OperationNotPermitted", "different network border groups"):
            aws.ec2.associate_address(AllocationId=regional, NetworkInterfaceId=eni)
        there = aws.ec2.associate_address(AllocationId=local, NetworkInterfaceId=eni)["AssociationId"]
        aws.ec2.disassociate_address(AssociationId=there)
        with refused("InvalidAddressID.NotFound"):
            aws.ec2.release_address(AllocationId=local)
        aws.ec2.release_address(AllocationId=local, NetworkBorderGroup=BORDER)
