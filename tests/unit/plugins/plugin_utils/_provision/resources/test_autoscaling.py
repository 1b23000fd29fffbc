# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test the steps that set up automatic instance replacement, including the handling of AWS errors."""

from __future__ import annotations

import copy
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step, Unfinished, preview
from ansible_collections.evernat.aws.plugins.module_utils._aws.replacement_info import Host
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.autoscaling import (
    disable_replacement,
    enable_replacement,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.launch_templates import (
    ReplacementSettings,
)

WANTED = ReplacementSettings("nat", "t3.small", ["t3.medium"], {"CostCenter": "4711"})
FIRST = {
    "NetworkInterfaceId": "eni-a",
    "Attachment": {"AttachmentId": "eni-attach-a", "DeviceIndex": 0, "DeleteOnTermination": True},
}
INSTANCE = {
    "InstanceId": "i-a",
    "NetworkInterfaces": [FIRST],
    "Placement": {"AvailabilityZone": "eu-west-1a"},
    "IamInstanceProfile": {"Arn": "arn:aws:iam::123456789012:instance-profile/nat-eu-west-1"},
    "MetadataOptions": {"State": "applied", "HttpTokens": "required", "HttpEndpoint": "enabled"},
}
TAGS = [{"Key": key, "Value": value} for key, value in WANTED.tags.items()]
NEW = Host("nat-a", "0a1b", INSTANCE)
FIRST_RUN = [
    "make an image of nat-a",
    "retain the primary ENI of nat-a for its replacement",
    "create the launch template nat-a",
    "create the Auto Scaling group nat-a",
    "attach nat-a to its Auto Scaling group",
]


def image(number: int, revision: str, state: str = "available") -> dict[str, Any]:
    return {
        "ImageId": f"ami-{number}",
        "Name": f"nat-a {revision}",
        "State": state,
        "CreationDate": f"2026-12-0{number}",
        "BlockDeviceMappings": [{"Ebs": {"SnapshotId": f"snap-{number}"}}],
        "Tags": [{"Key": "evernat:revision", "Value": revision}, *TAGS],
    }


def taken(plan: Plan, **answers: dict[str, Any]) -> list[Step]:
    """All steps of a plan. answers: by the call's name."""
    steps = []
    answer = None
    try:
        while True:
            steps.append(plan.send(answer))  # type: ignore[arg-type]
            answer = answers.get(steps[-1].operation, {})
    except StopIteration:
        return steps


def made() -> Host:
    """The host after the first run."""
    steps = {
        step.operation: step.parameters
        for step in taken(enable_replacement(WANTED, NEW), describe_images={"Images": [image(1, "0a1b")]})
    }
    instance = copy.deepcopy(INSTANCE)
    instance["NetworkInterfaces"][0]["Attachment"]["DeleteOnTermination"] = False
    return Host(
        "nat-a",
        "0a1b",
        instance,
        images=[image(1, "0a1b")],
        snapshots=[{"SnapshotId": "snap-1", "Tags": TAGS}],
        template={"LaunchTemplateName": "nat-a", "LaunchTemplateId": "lt-a", "Tags": TAGS},
        template_data=steps["create_launch_template"]["LaunchTemplateData"],
        template_version="1",
        launch_data=steps["create_launch_template"]["LaunchTemplateData"],
        group={
            "MixedInstancesPolicy": steps["create_auto_scaling_group"]["MixedInstancesPolicy"],
            "AvailabilityZones": ["eu-west-1a"],
            "Tags": steps["create_auto_scaling_group"]["Tags"],
            "Instances": [{"InstanceId": "i-a", "LifecycleState": "InService"}],
        },
        interfaces=[{"NetworkInterfaceId": "eni-a", "Status": "in-use", "TagSet": steps["create_tags"]["Tags"]}],
    )


def test_a_first_run_makes_all_of_it_and_a_second_one_nothing() -> None:
    assert preview(enable_replacement(WANTED, NEW)) == FIRST_RUN
    assert taken(enable_replacement(WANTED, made())) == []


def test_a_template_is_the_same_in_whatever_order_aws_lists_its_parts() -> None:
    data = made().template_data
    tags = [dict(reversed(each.items())) for each in reversed(data["TagSpecifications"][0]["Tags"])]
    told = [{"Tags": tags, "ResourceType": kind} for kind in ("volume", "instance")]
    assert taken(enable_replacement(WANTED, replace(made(), template_data={**data, "TagSpecifications": told}))) == []


def test_the_old_image_goes_once_the_template_names_the_new_one() -> None:
    changed = Host(**{**made().__dict__, "revision": "2c3d"})
    steps = taken(enable_replacement(WANTED, changed), describe_images={"Images": [image(2, "2c3d")]})
    assert [step.operation for step in steps] == [
        "create_image",
        "describe_images",
        "create_launch_template_version",
        "modify_launch_template",
        "update_auto_scaling_group",
        "deregister_image",
        "delete_snapshot",
    ]
    assert [step.parameters for step in steps[5:]] == [{"ImageId": "ami-1"}, {"SnapshotId": "snap-1"}]


def test_a_run_that_was_ended_before_waits_for_its_image() -> None:
    host = Host("nat-a", "0a1b", INSTANCE, images=[image(1, "0a1b", "pending")])
    assert preview(enable_replacement(WANTED, host)) == FIRST_RUN[1:]


def test_the_image_of_a_host_that_was_not_asked_stays() -> None:
    assert taken(enable_replacement(WANTED, Host(**{**made().__dict__, "revision": ""}))) == []
    assert taken(enable_replacement(WANTED, Host("nat-a", "", INSTANCE))) == []


def test_one_type_is_used_where_aws_takes_no_several_ones() -> None:
    refused = {"code": "InvalidQueryParameter", "refused": "Incompatible launch template"}
    steps = taken(enable_replacement(WANTED, NEW), create_auto_scaling_group=refused)
    asked = [step.parameters for step in steps if step.operation == "create_auto_scaling_group"]
    assert ["MixedInstancesPolicy" in each for each in asked] == [True, False]


def test_a_node_whose_ami_is_gone_is_reported_with_the_fix() -> None:
    with pytest.raises(
        Unfinished, match=r"would not be replaced if lost.* terminate this host while the others are running"
    ):
        taken(enable_replacement(WANTED, NEW), attach_instances={"refused": "AMI ami-0 is invalid."})


def test_a_node_keeps_running_when_replacement_is_turned_off() -> None:
    steps = taken(disable_replacement(made()))
    assert [step.operation for step in steps] == [
        "detach_instances",
        "delete_auto_scaling_group",
        "delete_launch_template",
        "deregister_image",
        "delete_snapshot",
        "modify_network_interface_attribute",
    ]
    assert "ForceDelete" not in steps[1].parameters


def test_the_image_that_a_host_runs_from_stays_as_long_as_the_host() -> None:
    replaced = Host(**{**made().__dict__, "instance": {**made().instance, "ImageId": "ami-1"}})
    changed = Host(**{**replaced.__dict__, "revision": "2c3d"})
    removes = {"deregister_image", "delete_snapshot"}
    for plan in (disable_replacement(replaced), enable_replacement(WANTED, changed)):
        steps = taken(plan, describe_images={"Images": [image(2, "2c3d")]})
        assert steps
        assert not removes & {step.operation for step in steps}


def test_a_disabled_image_that_keeps_its_name_does_not_block_a_new_one() -> None:
    plan = enable_replacement(WANTED, replace(made(), images=[]))
    assert next(plan).parameters["Name"] == "nat-a 0a1b"
    plan.send({"code": "InvalidAMIName.Duplicate", "refused": "in use"})
    assert plan.send({"Images": []}).parameters["Name"] == "nat-a 0a1b 1"


def test_a_group_that_is_being_deleted_is_awaited_and_created_again() -> None:
    host = replace(made(), group={**made().group, "Status": "Delete in progress"})
    waits, *others = taken(enable_replacement(WANTED, host))
    assert [waits.until({"AutoScalingGroups": each}) for each in ([host.group], [])] == [False, True]
    assert [step.operation for step in others] == ["create_auto_scaling_group", "attach_instances"]


def group_of(steps: list[Step]) -> dict[str, Any]:
    (asked,) = (step.parameters for step in steps if step.operation.endswith("auto_scaling_group"))
    return asked


def of_kind(host: Host, is_spot: bool) -> Host:
    return replace(host, instance={**host.instance, **({"InstanceLifecycle": "spot"} if is_spot else {})})


def test_a_spot_instance_may_be_replaced_by_several_types_of_its_kind() -> None:
    asked = group_of(taken(enable_replacement(replace(WANTED, spot=["nat-a"]), of_kind(NEW, True))))[
        "MixedInstancesPolicy"
    ]
    assert asked["InstancesDistribution"]["OnDemandPercentageAboveBaseCapacity"] == 0
    assert len(asked["LaunchTemplate"]["Overrides"]) == 2
    usual = group_of(taken(enable_replacement(WANTED, NEW)))["MixedInstancesPolicy"]
    assert usual["InstancesDistribution"]["OnDemandPercentageAboveBaseCapacity"] == 100


@pytest.mark.parametrize("becomes_spot", [True, False])
def test_the_next_host_is_of_another_kind_and_this_one_stays(becomes_spot: bool) -> None:
    """A group that is told so would replace the running host at once, and can't."""
    wanted = replace(WANTED, spot=["nat-a"] * becomes_spot)
    steps = taken(enable_replacement(wanted, of_kind(NEW, not becomes_spot)))
    (data,) = (each.parameters["LaunchTemplateData"] for each in steps if each.operation == "create_launch_template")
    assert ("InstanceMarketOptions" in data) == becomes_spot
    assert "MixedInstancesPolicy" not in group_of(steps)


def test_a_template_forgets_the_other_kind() -> None:
    wanted = replace(WANTED, spot=["nat-a"])
    steps = [step.operation for step in taken(enable_replacement(wanted, made()))]
    assert steps[:3] == ["create_launch_template_version", "modify_launch_template", "update_auto_scaling_group"]
    asked = {**made().template_data, "InstanceMarketOptions": {"MarketType": "spot"}}
    assert "create_launch_template_version" in [
        step.operation for step in taken(enable_replacement(WANTED, replace(made(), template_data=asked)))
    ]


@pytest.mark.parametrize("process", ["ReplaceUnhealthy", "Terminate"])
def test_a_group_is_not_resumed_if_it_would_terminate_the_running_instance(process: str) -> None:
    def suspended(health: str) -> Host:
        members = [{**made().member, "HealthStatus": health}]
        group = {**made().group, "Instances": members, "SuspendedProcesses": [{"ProcessName": process}]}
        return replace(made(), group=group)

    assert next(enable_replacement(WANTED, suspended("Healthy"))).operation == "resume_processes"
    with pytest.raises(Unfinished, match="set-instance-health --health-status Healthy --instance-id i-a"):
        next(enable_replacement(WANTED, suspended("Unhealthy")))


@pytest.mark.parametrize("is_still_empty", [True, False])
def test_a_group_is_scaled_to_zero_only_if_it_is_still_empty(is_still_empty: bool) -> None:
    filled = {**made().group, "DesiredCapacity": 1}
    empty = {**filled, "Instances": []}
    current = {"AutoScalingGroups": [empty if is_still_empty else filled]}
    steps = taken(enable_replacement(WANTED, replace(made(), group=empty)), describe_auto_scaling_groups=current)
    assert ("set_desired_capacity" in [step.operation for step in steps]) == is_still_empty
