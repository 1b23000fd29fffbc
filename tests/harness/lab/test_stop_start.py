# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that StopInstances on the emulated EC2 powers a lab host off, and that StartInstances boots it."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from lab.aws.settings import DEBIAN_13_AMI
from lab.hosts.wait import wait_until
from lab.lab import Lab, LabSettings

pytestmark = pytest.mark.root

SECONDS = 180.0  # a busy machine boots slowly


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """A lab with one host."""
    with Lab(LabSettings(name=f"stop{os.getpid()}")) as made:
        made.ec2.run_instances(
            ImageId=DEBIAN_13_AMI,
            InstanceType="t3.small",
            MinCount=1,
            MaxCount=1,
            SubnetId=made.account.public_subnet_id,
            KeyName=made.account.key_name,
        )
        reaches(made, "running")
        yield made


def reaches(lab: Lab, state: str) -> None:
    (instance,) = lab.pair()
    wait_until(state, lambda: lab.instance_state(instance) == state, SECONDS, lambda: lab.instance_state(instance), 0.1)


@pytest.mark.parametrize(("options", "shut_down"), [({"Force": True}, True), ({"SkipOsShutdown": True}, False)])
def test_a_stop_takes_the_power_and_a_start_gives_it_back(lab: Lab, options: dict[str, bool], shut_down: bool) -> None:
    (instance,) = lab.pair()
    host = lab.hosts[instance]
    host.wait_running(SECONDS)
    host.run(["sh", "-c", "echo kept >/root/note; logger -t evernat-test the stop comes"], check=True)
    lab.ec2.stop_instances(InstanceIds=[instance], **options)
    reaches(lab, "stopped")
    assert not host.is_on()
    journal = host.journal("--boot", "--output=cat")
    assert ("Reached target poweroff.target" in journal) is shut_down
    lab.ec2.start_instances(InstanceIds=[instance])
    reaches(lab, "running")
    host.wait_running(SECONDS)
    assert host.run(["cat", "/root/note"], check=True).stdout == "kept\n"


def test_a_host_without_power_is_stopped_at_once_and_healing_starts_it(lab: Lab) -> None:
    (instance,) = lab.pair()
    lab.power_cut(instance)
    lab.ec2.stop_instances(InstanceIds=[instance], Force=True)
    reaches(lab, "stopped")
    lab.heal()
    assert (lab.instance_state(instance), lab.hosts[instance].is_on()) == ("running", True)


def test_a_frozen_host_does_not_shut_down_and_is_stopped_all_the_same(lab: Lab) -> None:
    (instance,) = lab.pair()
    lab.hosts[instance].wait_running(SECONDS)
    lab.freeze(instance)
    lab.ec2.stop_instances(InstanceIds=[instance], SkipOsShutdown=True)
    reaches(lab, "stopped")
    lab.thaw(instance)  # there is nothing left to thaw
    lab.power_on(instance)
    assert lab.hosts[instance].is_on()
