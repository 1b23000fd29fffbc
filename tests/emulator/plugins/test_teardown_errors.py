# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fail and delay the AWS calls of `teardown`. It must never report success while a resource is left."""

from __future__ import annotations

import math

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import instances_in
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import MonotonicClock

from lab.aws import Aws, AwsSettings, Fault
from lab.hosts.wait import wait_until
from tests.support.snapshots.calls import Account
from tests.support.snapshots.pairs import site
from tests.support.snapshots.single_az import NETWORK

# The error that is easiest to mistake for success: some resource is not found, but not the one in the request.
ENI_NOT_FOUND, SUBNET_NOT_FOUND = "InvalidNetworkInterfaceID.NotFound", "InvalidSubnetID.NotFound"


@pytest.fixture
def account(monkeypatch):
    with Aws(AwsSettings(unseen=())) as aws:
        yield Account(aws, monkeypatch)


def resources(account):
    """Return the IDs of all resources in the account, without relying on the cluster's tags."""
    ec2, iam = account.ec2, account.iam
    account.aws.settle_groups()
    instances = instances_in(ec2.describe_instances())
    listed = {
        "InstanceId": [each for each in instances if each["State"]["Name"] != "terminated"],
        "AllocationId": ec2.describe_addresses()["Addresses"],
        "NetworkInterfaceId": ec2.describe_network_interfaces()["NetworkInterfaces"],
        "VpcId": ec2.describe_vpcs()["Vpcs"],  # its subnets, route tables and security groups cannot outlive it
        "InternetGatewayId": ec2.describe_internet_gateways()["InternetGateways"],
        "KeyName": ec2.describe_key_pairs()["KeyPairs"],
        "GroupName": ec2.describe_placement_groups()["PlacementGroups"],
        "ImageId": ec2.describe_images(Owners=["self"])["Images"],
        "SnapshotId": ec2.describe_snapshots(OwnerIds=["self"])["Snapshots"],
        "LaunchTemplateId": ec2.describe_launch_templates()["LaunchTemplates"],
        "AutoScalingGroupName": account.scaling.describe_auto_scaling_groups()["AutoScalingGroups"],
        "RoleName": iam.list_roles()["Roles"],
        "InstanceProfileName": iam.list_instance_profiles()["InstanceProfiles"],
    }
    return {each[key] for key, found in listed.items() for each in found}


def deploy(account):
    """Create a cluster with its own VPC in an empty account. Return the resources that existed before."""
    account.begin()
    before = resources(account)
    account.variables.update(provision_name="nat", provision_network=NETWORK, provision_failover="elastic_ip")
    site(account, "deploy")
    return before


def teardown(account):
    """Return the result and the calls, without dry runs."""
    mark = account.aws.calls.mark()
    result = account.run("nat_pair_removal", name="nat")
    return result, [call for call in account.aws.calls.since(mark) if not call.dry_run]


@pytest.mark.slow
@pytest.mark.parametrize("count", [1, None], ids=["once", "lastingly"])
def test_teardown_succeeds_only_if_nothing_is_left(account, count):
    deploy(account)
    result, calls = teardown(account)
    actions = dict.fromkeys(call.action for call in calls)
    assert {"DescribeAddresses", "DeleteAutoScalingGroup", "DeleteRole", "DeleteVpc", "ReleaseAddress"} <= {*actions}
    assert "DeletePlacementGroup" in actions
    for action in actions:
        if not result.get("failed"):  # otherwise continue with what the previous run left
            before = deploy(account)
        code = SUBNET_NOT_FOUND if "NetworkInterface" in action else ENI_NOT_FOUND
        account.aws.faults.add(Fault("error", action=action, code=code, count=count, spares_dry_runs=True))
        result, calls = teardown(account)
        account.aws.faults.clear()
        assert code in {call.outcome for call in calls}, f"{action} was not called"
        left = resources(account) - before
        if not result.get("failed"):
            assert not left, action
        elif "nothing was changed" in result["msg"]:
            assert not [call for call in calls if call.mutates], action
        else:
            assert count is None, f"one error of {action} stopped the removal"
            billed = {each for each in left if each.startswith(("i-", "eipalloc-", "snap-"))}
            assert billed == {each for each in billed if each in result["msg"]}, action
    assert not teardown(account)[0].get("failed")
    assert resources(account) == before


def test_a_slow_termination_leaves_the_later_steps_their_retries(account, monkeypatch):
    before, answer = deploy(account), account._answer
    account.aws.settings.terminating_delay = math.inf
    began = MonotonicClock().now()

    def terminate_just_in_time(api, operation, timeout, parameters):
        if MonotonicClock().now() - began >= 56 and account.aws.settings.terminating_delay:
            account.aws.settings.terminating_delay = 0
            wait_until("the instances are terminated", are_terminated, 60.0, lambda: "they are not")
            for action in ("DescribeAddresses", "DeleteSecurityGroup", "ReleaseAddress"):
                account.aws.faults.add(Fault("throttle", action, count=6))
        return answer(api, operation, timeout, parameters)

    def are_terminated():
        return {each["State"]["Name"] for each in instances_in(account.ec2.describe_instances())} == {"terminated"}

    monkeypatch.setattr(account, "_answer", terminate_just_in_time)
    result = account.run("nat_pair_removal", name="nat", wait_timeout=60)
    assert not result.get("failed"), result["msg"]
    assert (resources(account), MonotonicClock().now() - began > 60) == (before, True)


def test_the_reads_before_the_first_change_have_a_deadline(account, monkeypatch):
    deploy(account)
    monkeypatch.setattr(account, "_pause", lambda seconds: account._clock.sleep(100.0))
    account.aws.faults.add(Fault("throttle", "DescribeKeyPairs", count=10))
    assert "nothing was changed" in teardown(account)[0]["msg"]
