# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the errors that prevent a cluster's instances from launching. tests/snapshots has the launch calls."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import instances, scaling_groups

from tests.support.plugins.sample_account import account
from tests.support.plugins.sample_pair import FOUND, PLACE, instance

(TYPE,) = PLACE["types"]


def with_network(**limits: Any) -> dict[str, Any]:
    return {"types": [{**TYPE, "NetworkInfo": {**TYPE["NetworkInfo"], **limits}}]}


@pytest.mark.parametrize(
    ("place", "wanted", "said"),
    [
        ({"types": []}, {}, "There is no instance type t3.small"),
        ({"images": []}, {}, "has a name like"),
        ({"images": []}, {"image_id": "ami-1"}, "There is no AMI ami-1 (provision_image_id)"),
        ({"images": PLACE["images"][2:]}, {"image_id": "ami-1"}, "is for arm64, and t3.small runs x86_64"),
        (with_network(MaximumNetworkInterfaces=1), {}, "a NAT host needs 2"),
        (with_network(Ipv4AddressesPerInterface=1), {"eni_ip_count": 2}, "has 1 private addresses at most"),
        ({"instances": FOUND["instances"]}, {"hosts": [{"name": "a"}, {"name": "c"}]}, "not in provision_hosts: nat-b"),
    ],
)
def test_each_obstacle_is_one_sentence(place: dict[str, Any], wanted: dict[str, Any], said: str) -> None:
    (problem,) = instances.problems(account(place=place, **wanted))
    assert said in problem


@pytest.mark.parametrize(
    ("types", "said"), [([], "There is no instance type t3.medum"), ([TYPE], "a change of type stops a host")]
)
def test_only_a_type_that_exists_is_a_change_of_type(types: list[Any], said: str) -> None:
    running = [{**each, "InstanceType": "t3.small"} for each in FOUND["instances"]]
    (problem,) = instances.problems(account(place={"instances": running, "types": types}, instance_type="t3.medum"))
    assert said in problem


def test_a_type_at_its_limits_will_do() -> None:
    place = with_network(MaximumNetworkInterfaces=2, Ipv4AddressesPerInterface=2)
    assert list(instances.problems(account(place=place, eni_ip_count=2))) == []


def played(plan: Any, *answers: Any) -> tuple[list[Any], Any]:
    """The steps that a plan takes with these answers, and what it returns or why it is refused."""
    steps = [next(plan)]
    try:
        for answer in answers:
            steps.append(plan.send(answer))
    except StopIteration as end:
        return steps, end.value
    except Refused as refused:
        return steps, str(refused)
    return steps, None


def group(capacity: int, *states: str) -> dict[str, Any]:
    members = [{"InstanceId": f"i-{state}", "LifecycleState": state} for state in states]
    return {"AutoScalingGroups": [{"DesiredCapacity": capacity, "Instances": members}]}


@pytest.fixture
def made() -> instances.Hosts:
    return instances.Hosts(account(), "", has_public_address=True)


def relaunch() -> Any:
    return scaling_groups.relaunch("start", "nat-a", {"tag:Name": "nat-a"}, ["i-old"], 300)


def shown(*ids: str) -> dict[str, Any]:
    return {"Reservations": [{"Instances": [{"InstanceId": each} for each in ids]}]}


def test_an_empty_group_is_scaled_up_to_replace_the_lost_node() -> None:
    (_asked, told, drains, waits), started = played(relaunch(), group(0, "Terminating"), {}, shown(), shown("i-new"))
    assert (told.operation, told.parameters) == (
        "set_desired_capacity",
        {"AutoScalingGroupName": "nat-a", "DesiredCapacity": 1},
    )
    assert [drains.until(each) for each in (shown("i-old"), shown())] == [False, True]
    assert [waits.until(shown(each)) for each in ("i-old", "i-new")] == [False, True]
    assert (drains.seconds, waits.seconds, started) == (1800, 300, ["i-new"])


def test_a_group_that_starts_no_host_is_asked_why() -> None:
    why = {"Activities": [{"StatusMessage": "No capacity."}]}
    _steps, told = played(relaunch(), group(1), shown(), shown(), why)
    assert told.startswith("The Auto Scaling group nat-a has not started the host within 300 s: No capacity. The group")
    for gone in ([], [{"Status": "Delete in progress"}]):
        assert played(relaunch(), {"AutoScalingGroups": gone})[1] == []


def listed(**of_b: Any) -> dict[str, Any]:
    both = [{**instance(name, 10), "PublicIpAddress": "203.0.113.10"} for name in "ab"]
    return {"Reservations": [{"Instances": [both[0], {**both[1], **of_b}]}]}


@pytest.mark.parametrize(
    ("of_b", "is_over", "said"),
    [
        (
            {"State": {"Name": "terminated"}, "StateReason": {"Message": "no key"}},
            True,
            "terminated nat-b (i-b) before it ran (no key)",
        ),
        ({"State": {"Name": "pending"}}, False, "nat-b (i-b) is pending, address 203.0.113.10."),
        ({"PublicIpAddress": None, "NetworkInterfaces": [{}, {}]}, False, "detach the second one of nat-b, stop"),
    ],
)
def test_a_new_host_that_does_not_run_is_named(
    made: instances.Hosts, of_b: dict[str, Any], is_over: bool, said: str
) -> None:
    (waits,), told = played(made.wait(["i-b"]), listed(**of_b))
    assert (waits.until(listed(**of_b)), waits.until(listed())) == (is_over, True)
    assert said in told


def test_the_disk_that_is_encrypted_is_the_images_own() -> None:
    images = [{**each, "RootDeviceName": "/dev/sda1"} for each in PLACE["images"]]
    made = instances.Hosts(account(place={"images": images}), "", has_public_address=True)
    assert made._options("nat-a", "subnet-public", "sg-1", is_dry_run=False)["encrypted_device"] == "/dev/sda1"


@pytest.mark.parametrize(("state", "is_started"), [("running", False), ("stopping", True), ("stopped", True)])
def test_a_host_that_is_stopped_or_about_to_be_is_started(state: str, is_started: bool) -> None:
    found = [{**each, "State": {"Name": state}} for each in FOUND["instances"]]
    steps = instances.Hosts(account(place={"instances": found}), "", has_public_address=True).change()
    assert any(step.operation == "start_instances" for step in steps) == is_started
