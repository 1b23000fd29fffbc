# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the resources for automatic instance replacement, from creation to teardown.

The tests share one account and run in order.
"""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.emulator.emulated_site import TAG, PlaybookRun, Site
from tests.support.emulator.replacement import REPLACEMENT, eventually, hosts

pytestmark = pytest.mark.slow

OF_PAIR = [{"Name": f"tag:{TAG}", "Values": ["nat"]}]


def provision(site: Site, is_wanted: bool = True) -> PlaybookRun:
    return site.provision(provision_replace_hosts=is_wanted)


def replace_hosts(site: Site, *arguments: str, revision: str = "0a1b", is_wanted: bool = True) -> PlaybookRun:
    return site.play(str(REPLACEMENT), *arguments, revision=revision, provision_replace_hosts=is_wanted)


def groups(site: Site) -> dict[str, dict[str, Any]]:
    found = site.client("autoscaling").describe_auto_scaling_groups(Filters=OF_PAIR)["AutoScalingGroups"]
    return {group["AutoScalingGroupName"]: group for group in found}


def images(site: Site) -> list[str]:
    return sorted(image["Name"] for image in site.ec2.describe_images(Owners=["self"], Filters=OF_PAIR)["Images"])


def test_check_mode_reports_the_planned_changes(site: Site) -> None:
    provision(site)
    mark = site.aws.calls.mark()
    run = replace_hosts(site, "--check")
    assert site.writes(mark) == []
    for what in (
        "make an image of nat-a",
        "create the launch template nat-b",
        "attach nat-b to its Auto Scaling group",
    ):
        assert f"nat: would {what}" in run.output


def test_the_running_hosts_get_a_group_each(site: Site) -> None:
    run = replace_hosts(site)
    assert "which takes a few minutes" in run.output
    assert "The images are complete" in run.output
    members = {name: group["Instances"][0]["InstanceId"] for name, group in groups(site).items()}
    assert members == {name: host["InstanceId"] for name, host in hosts(site).items()}
    assert images(site) == ["nat-a 0a1b", "nat-b 0a1b"]
    for group in groups(site).values():
        assert (group.get("MixedInstancesPolicy"), group["LaunchTemplate"]["Version"]) == (None, "1")


def test_a_second_run_changes_nothing(site: Site) -> None:
    mark = site.aws.calls.mark()
    assert provision(site).changed == 0
    assert replace_hosts(site).changed == 0
    assert site.writes(mark) == []


def test_a_lost_host_comes_back_with_its_addresses(site: Site) -> None:
    lost = hosts(site)["nat-a"]
    site.ec2.terminate_instances(InstanceIds=[lost["InstanceId"]])
    eventually(lambda: hosts(site).get("nat-a", lost)["InstanceId"] != lost["InstanceId"])
    eventually(lambda: hosts(site)["nat-a"]["State"]["Name"] == "running")
    found = hosts(site)["nat-a"]
    for same in ("PrivateIpAddress", "PublicIpAddress", "SubnetId", "IamInstanceProfile", "MetadataOptions"):
        assert found[same] == lost[same], same
    provision(site)
    assert replace_hosts(site).changed == 0


def test_site_leaves_it_to_the_group_to_start_a_host(site: Site) -> None:
    """Here the group had been told to want none."""
    lost = hosts(site)["nat-b"]
    site.client("autoscaling").terminate_instance_in_auto_scaling_group(
        InstanceId=lost["InstanceId"], ShouldDecrementDesiredCapacity=True
    )
    eventually(lambda: "nat-b" not in hosts(site))
    provision(site)
    assert hosts(site)["nat-b"]["PrivateIpAddress"] == lost["PrivateIpAddress"]
    assert groups(site)["nat-b"]["Instances"][0]["InstanceId"] == hosts(site)["nat-b"]["InstanceId"]


def test_a_changed_host_gets_another_image(site: Site) -> None:
    replace_hosts(site, revision="2c3d")
    # Both run from the first ones.
    assert images(site) == ["nat-a 0a1b", "nat-a 2c3d", "nat-b 0a1b", "nat-b 2c3d"]
    assert len(site.ec2.describe_snapshots(OwnerIds=["self"], Filters=OF_PAIR)["Snapshots"]) == 4
    assert replace_hosts(site, revision="2c3d").changed == 0


def test_a_host_without_a_group_is_built_afresh(site: Site) -> None:
    """Whoever logs in has the old host's key for its address, so it gets another one."""
    lost = hosts(site)["nat-a"]
    site.client("autoscaling").delete_auto_scaling_group(AutoScalingGroupName="nat-a", ForceDelete=True)
    eventually(lambda: "nat-a" not in hosts(site))
    provision(site)
    found = hosts(site)["nat-a"]
    assert found["ImageId"] != lost["ImageId"]
    assert found["PublicIpAddress"] != lost["PublicIpAddress"]
    replace_hosts(site, revision="2c3d")
    assert groups(site)["nat-a"]["Instances"][0]["InstanceId"] == found["InstanceId"]
    kept = [{"Name": "tag:evernat:host", "Values": ["nat"]}]
    assert len(site.ec2.describe_network_interfaces(Filters=kept)["NetworkInterfaces"]) == 2


def test_opting_out_keeps_the_instances(site: Site) -> None:
    before = {name: host["InstanceId"] for name, host in hosts(site).items()}
    replace_hosts(site, is_wanted=False)
    assert (groups(site), images(site)) == ({}, ["nat-b 0a1b"])  # from which it runs
    assert {name: host["InstanceId"] for name, host in hosts(site).items()} == before
    mark = site.aws.calls.mark()
    provision(site, is_wanted=False)
    assert replace_hosts(site, is_wanted=False).changed == 0
    assert [action for action in site.writes(mark) if action != "PutRolePolicy"] == []


def test_teardown_leaves_nothing(site: Site) -> None:
    provision(site)
    replace_hosts(site)
    site.play("evernat.aws.teardown", teardown_wait=0)
    assert site.left_of_pair() == []
    assert (groups(site), images(site)) == ({}, [])
    assert site.ec2.describe_snapshots(OwnerIds=["self"], Filters=OF_PAIR)["Snapshots"] == []
    assert site.ec2.describe_launch_templates()["LaunchTemplates"] == []
    kept = [{"Name": "tag:evernat:host", "Values": ["nat"]}]
    assert site.ec2.describe_network_interfaces(Filters=kept)["NetworkInterfaces"] == []
