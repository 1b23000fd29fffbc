# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for Spot requests and interruptions.

"Guide" is the user guide of EC2 or of Amazon EC2 Auto Scaling; each citation names the page.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from lab.aws.spot import metadata
from tests.support.emulator.conformance import Account, refused, until
from tests.support.emulator.scaling_client import Scaling

SPOT = {"InstanceMarketOptions": {"MarketType": "spot"}}
NOTICE = 0.2  # seconds


@pytest.fixture
def it(aws: Account) -> Iterator[Scaling]:
    aws.aws.settings.spot_notice = NOTICE
    yield Scaling(aws, aws.client("autoscaling"), aws.new_interface())
    aws.aws.settings.spot_notice, aws.aws.settings.no_spot = 120.0, ()


def shown(it: Scaling, instance: str) -> dict[str, Any]:
    return metadata(it.aws.aws._backend().get_instance(instance))


def test_a_spot_instance_is_taken_back(it: Scaling) -> None:
    """The metadata service tells it before. Source: guide, "Spot Instance interruption notices"."""
    (instance,) = it.aws.launch(**SPOT)
    assert it.aws.instance(instance)["InstanceLifecycle"] == "spot"
    assert shown(it, instance) == {"instance-life-cycle": "spot"}
    it.aws.aws.interrupt(instance)
    assert json.loads(shown(it, instance)["spot"]["instance-action"])["action"] == "terminate"
    assert it.aws.state(instance) == "running"
    until(lambda: it.aws.state(instance) == "terminated", "it is taken back")
    assert it.aws.instance(instance)["StateReason"]["Code"] == "Server.SpotInstanceTermination"


def test_others_are_not_taken_back(it: Scaling) -> None:
    (instance,) = it.aws.launch()
    assert shown(it, instance) == {"instance-life-cycle": "on-demand"}
    with pytest.raises(ValueError, match="no spot instance"):
        it.aws.aws.interrupt(instance)


def test_it_cannot_be_stopped(it: Scaling) -> None:
    """StopInstances, one-time request. Source: cattle-ops/terraform-aws-gitlab-runner discussion 1049."""
    (instance,) = it.aws.launch(**SPOT)
    with refused("UnsupportedOperation", "associated with a one-time Spot Instance request"):
        it.aws.ec2.stop_instances(InstanceIds=[instance])


def test_none_is_left(it: Scaling) -> None:
    """RunInstances: InsufficientInstanceCapacity, while others can be had. Source: guide, "Spot request status"."""
    it.aws.aws.settings.no_spot = ["t3.micro"]
    with refused("InsufficientInstanceCapacity", "no Spot capacity"):
        it.aws.launch(**SPOT)
    it.aws.launch()


def mixed(template: dict[str, str], on_demand: int) -> dict[str, Any]:
    return {
        "LaunchTemplate": {
            "LaunchTemplateSpecification": template,
            "Overrides": [{"InstanceType": "t3.micro"}, {"InstanceType": "t3.small"}],
        },
        "InstancesDistribution": {"OnDemandPercentageAboveBaseCapacity": on_demand},
    }


def test_a_group_takes_another_type_and_never_another_kind(it: Scaling) -> None:
    """Source: guide, "Auto Scaling groups with multiple instance types": it keeps trying in other Spot pools."""
    it.aws.aws.settings.no_spot = ["t3.micro"]
    it.create({}, LaunchTemplate=None, MixedInstancesPolicy=mixed(it.template(), 0))
    found = it.aws.instance(it.serving())
    assert (found["InstanceType"], found["InstanceLifecycle"]) == ("t3.small", "spot")
    it.aws.aws.settings.no_spot = ["t3.micro", "t3.small"]
    it.aws.aws.interrupt(found["InstanceId"])
    until(lambda: it.members() == {}, "it is gone")
    until(lambda: len(failed(it)) > 1, "the group goes on trying")
    assert it.members() == {}


def failed(it: Scaling) -> list[str]:
    done = it.client.describe_scaling_activities(AutoScalingGroupName="nat-a")["Activities"]
    return [each["StatusMessage"] for each in done if each["StatusCode"] == "Failed"]


def test_a_template_may_ask_for_it(it: Scaling) -> None:
    """Who runs goes on, and the next one is of that kind. With a mixed instances policy it is refused.

    Source: guide, "Request Spot Instances for fault-tolerant and flexible applications", "Create a launch template".
    """
    it.create(it.template())
    first = it.serving()
    spot = it.template("nat-a2", **SPOT)
    with refused("InvalidQueryParameter", "set to request Spot Instances"):
        it.client.update_auto_scaling_group(AutoScalingGroupName="nat-a", MixedInstancesPolicy=mixed(spot, 0))
    it.client.update_auto_scaling_group(AutoScalingGroupName="nat-a", LaunchTemplate=spot)
    assert it.members() == {first: "InService"}
    it.aws.ec2.terminate_instances(InstanceIds=[first])
    assert it.aws.instance(it.serving(other_than=first))["InstanceLifecycle"] == "spot"


def test_a_changed_spot_share_replaces_running_instances(it: Scaling) -> None:
    """The new one is launched first, and fails while the interface is in use. Source: API reference."""
    it.create({}, LaunchTemplate=None, MixedInstancesPolicy=mixed(it.template(), 100))
    first = it.serving()
    it.client.update_auto_scaling_group(
        AutoScalingGroupName="nat-a", MixedInstancesPolicy=mixed({"LaunchTemplateName": "nat-a"}, 0)
    )
    assert "in use" in until(lambda: failed(it), "a launch fails")[0]
    assert it.members() == {first: "InService"}
