# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that an Auto Scaling group relaunches a lost host from an AMI of its disk, with the same ENI."""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import replace

import pytest

from lab.aws.settings import DEBIAN_13_AMI
from lab.hosts.wait import wait_until
from lab.lab import QUICK_DELAYS, Lab, LabSettings

pytestmark = pytest.mark.root

SECONDS = 180.0  # a busy machine boots slowly
REMOVED = "/etc/issue"  # a file of Debian's


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """A lab with one host on a kept interface, in the Auto Scaling group `nat-a`, which launches an image of it."""
    with Lab(LabSettings(name=f"again{os.getpid()}", delays=replace(QUICK_DELAYS, scaling=2.0))) as made:
        ec2, scaling = made.ec2, made.client("autoscaling")
        nic = ec2.create_network_interface(SubnetId=made.account.public_subnet_id)["NetworkInterface"]
        wanted = {
            "ImageId": DEBIAN_13_AMI,
            "InstanceType": "t3.small",
            "KeyName": made.account.key_name,
            "NetworkInterfaces": [{"DeviceIndex": 0, "NetworkInterfaceId": nic["NetworkInterfaceId"]}],
        }
        ec2.run_instances(**wanted, MinCount=1, MaxCount=1)
        (first,) = made.pair()
        wait_until("it runs", lambda: made.instance_state(first) == "running", SECONDS, lambda: "", 0.1)
        made.hosts[first].wait_running(SECONDS)
        made.hosts[first].run(
            ["sh", "-c", f"echo kept >/root/note; rm {REMOVED}; cloud-init status --wait"], check=True
        )
        image = ec2.create_image(InstanceId=first, Name="nat-a", NoReboot=True)["ImageId"]
        ec2.get_waiter("image_available").wait(ImageIds=[image], WaiterConfig={"Delay": 1, "MaxAttempts": 60})
        ec2.create_launch_template(LaunchTemplateName="nat-a", LaunchTemplateData={**wanted, "ImageId": image})
        scaling.create_auto_scaling_group(
            AutoScalingGroupName="nat-a", MinSize=0, MaxSize=1, AvailabilityZones=[made.aws.settings.zone],
            LaunchTemplate={"LaunchTemplateName": "nat-a"},
        )  # fmt: skip
        scaling.attach_instances(AutoScalingGroupName="nat-a", InstanceIds=[first])
        yield made


def test_a_lost_host_comes_back(lab: Lab) -> None:
    """With what it had written and removed, its address, and an instance id that cloud-init takes for a new one."""
    (first,) = lab.pair()
    address = lab.hosts[first].hostname
    lab.ec2.terminate_instances(InstanceIds=[first])
    lab.heal()
    (second,) = lab.pair()
    assert second != first
    host = lab.hosts[second]
    host.wait_running(SECONDS)
    assert host.run(["cat", "/root/note"], check=True).stdout == "kept\n"
    assert host.run(["test", "-e", REMOVED]).returncode == 1
    host.run(["cloud-init", "status", "--wait"], timeout=SECONDS)
    assert host.run(["cat", "/var/lib/cloud/data/instance-id"], check=True).stdout.strip() == second
    assert host.run(["hostname"], check=True).stdout.strip() == address == host.hostname


def test_a_host_in_standby_can_be_stopped(lab: Lab) -> None:
    """It is started again, and nobody has replaced it. Out of Standby, a stopped one is replaced."""
    (instance,) = lab.pair()
    scaling = lab.client("autoscaling")
    named = {"AutoScalingGroupName": "nat-a", "InstanceIds": [instance]}
    scaling.enter_standby(**named, ShouldDecrementDesiredCapacity=True)
    lab.ec2.stop_instances(InstanceIds=[instance])
    lab.heal()
    assert lab.pair() == [instance]
    scaling.exit_standby(**named)
    lab.wait_replaced()
    assert lab.aws.groups()["nat-a"].instances == {instance: "InService"}
    lab.ec2.stop_instances(InstanceIds=[instance])
    lab.heal()
    assert instance not in lab.pair()
    assert len(lab.pair()) == 1
