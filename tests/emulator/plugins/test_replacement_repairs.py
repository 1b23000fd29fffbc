# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `verify` reports, and `site` repairs, what keeps a lost instance from coming back.

The action plugins run in this process against the emulator.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import executor
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import instances_in, primary_interface

from lab.aws import Aws, Fault
from lab.aws.settings import AwsSettings
from lab.hosts.wait import wait_until
from tests.support.snapshots.baselines import shared_interface
from tests.support.snapshots.calls import Account
from tests.support.snapshots.pairs import OF_SITE, REVISION, own, site

GROUP = {"AutoScalingGroupName": "nat-b"}
TEMPLATE = {"LaunchTemplateName": "nat-b"}


@pytest.fixture
def account(monkeypatch: pytest.MonkeyPatch) -> Iterator[Account]:
    with Aws(AwsSettings(unseen=())) as aws:
        made = Account(aws, monkeypatch)
        made.begin()
        shared_interface(made)
        yield made


def host(account: Account) -> dict[str, Any]:
    """Return the running instance of nat-b."""
    filters = [{"Name": "tag:Name", "Values": ["nat-b"]}, {"Name": "instance-state-name", "Values": ["running"]}]
    (found,) = instances_in(account.ec2.describe_instances(Filters=filters))
    return found


def group(account: Account) -> dict[str, Any]:
    return account.scaling.describe_auto_scaling_groups(AutoScalingGroupNames=["nat-b"])["AutoScalingGroups"][0]


def warnings(account: Account) -> list[str]:
    return account.run("nat_pair_verify")["warnings"]


def replacement(account: Account, revision: str = REVISION, system: str = "", **options: Any) -> dict[str, Any]:
    disks = {"nat-b": {"evernat_revision": {"revision": revision, "system": system}}}
    return account.run("nat_replacement", False, disks, **options)


def assert_site_repairs(account: Account) -> None:
    site(account, "repair")
    assert warnings(account) == []
    assert [each["InstanceId"] for each in group(account)["Instances"]] == [host(account)["InstanceId"]]
    assert not replacement(account)["changed"]


def terminate(account: Account) -> dict[str, Any]:
    lost = host(account)
    ids = {"InstanceIds": [lost["InstanceId"]]}
    account.ec2.terminate_instances(**ids)

    def state() -> str:
        return instances_in(account.ec2.describe_instances(**ids))[0]["State"]["Name"]

    wait_until("nat-b is terminated", lambda: state() == "terminated", 60, state)
    return lost


def deregister(account: Account) -> None:
    account.ec2.deregister_image(ImageId=own(account, "describe_images", "Images", "nat-b")["ImageId"])


def enter_standby(account: Account) -> None:
    account.scaling.enter_standby(
        **GROUP, InstanceIds=[host(account)["InstanceId"]], ShouldDecrementDesiredCapacity=True
    )


def detach(account: Account) -> None:
    ids = [host(account)["InstanceId"]]
    account.scaling.detach_instances(**GROUP, InstanceIds=ids, ShouldDecrementDesiredCapacity=False)


def suspend(account: Account) -> None:
    account.scaling.suspend_processes(**GROUP)


def delete_template(account: Account) -> None:
    account.ec2.delete_launch_template(**TEMPLATE)


def delete_eni_on_termination(account: Account) -> None:
    eni = primary_interface(host(account))
    attachment = {"AttachmentId": eni["Attachment"]["AttachmentId"], "DeleteOnTermination": True}
    account.ec2.modify_network_interface_attribute(NetworkInterfaceId=eni["NetworkInterfaceId"], Attachment=attachment)


def release_address(account: Account) -> None:
    address = own(account, "describe_addresses", "Addresses", "nat-b host")
    account.ec2.disassociate_address(AssociationId=address["AssociationId"])
    account.ec2.release_address(AllocationId=address["AllocationId"])


def test_verify_reports_and_site_repairs_each_fault_of_a_running_instance(account: Account) -> None:
    for fault, reason in (
        (deregister, "is deregistered"),
        (enter_standby, "it is in Standby"),
        (suspend, "is suspended"),
        (detach, "it is not in its Auto Scaling group"),
        (delete_template, "has lost its launch template"),
        (delete_eni_on_termination, "primary ENI is not retained"),
    ):
        fault(account)
        (warning,) = warnings(account)
        assert warning.startswith("nat-b would not be replaced")
        assert reason in warning
        assert replacement(account)["warnings"] == []
        assert warnings(account) == []


def test_a_cluster_without_groups_is_reported_if_they_are_wanted(account: Account) -> None:
    site(account, "disable", replace_hosts=False)
    assert warnings(account) == []
    account.variables["provision_replace_hosts"] = True
    assert ["it has no Auto Scaling group" in each for each in warnings(account)] == [True, True]
    assert account.run("nat_pair_verify", replacement=False)["warnings"] == []


@pytest.mark.parametrize("fault", [deregister, delete_eni_on_termination])
def test_an_instance_that_its_group_cannot_launch_is_rebuilt(
    account: Account, fault: Callable[[Account], None]
) -> None:
    fault(account)
    lost = terminate(account)
    assert_site_repairs(account)
    assert host(account)["ImageId"] == lost["ImageId"]
    assert host(account)["PublicIpAddress"] != lost["PublicIpAddress"]  # it has other SSH host keys


def test_site_relaunches_an_instance_that_was_terminated_in_standby_or_while_suspended(account: Account) -> None:
    for fault, reason in ((enter_standby, "desired capacity of 0"), (suspend, "is suspended")):
        fault(account)
        lost = terminate(account)
        assert [reason in each for each in warnings(account)] == [True]
        assert_site_repairs(account)
        assert host(account)["PublicIpAddress"] == lost["PublicIpAddress"]


def test_a_terminated_instance_is_not_taken_for_its_replacement(account: Account) -> None:
    account.aws.settings.scaling_delay = math.inf
    terminate(account)
    account.variables["provision_timeout"] = 10
    assert "has not started the host" in account.run("nat_pair", routes="without", **OF_SITE)["msg"]


def test_a_replacement_without_a_public_address_gets_an_elastic_ip(account: Account) -> None:
    terminate(account)
    wait_until("a launch", lambda: len(instances_in(account.ec2.describe_instances())) == 3, 60, lambda: "none")
    site(account, "wait for the replacement")
    release_address(account)
    reported = warnings(account)
    assert_site_repairs(account)
    assert ["there is no Elastic IP" in each for each in reported] == [True]


def test_an_interrupted_run_leaves_an_image_and_a_warning(account: Account, monkeypatch: pytest.MonkeyPatch) -> None:
    run_step = executor._run_step

    def interrupt_after_a_write(step: executor.Step, api: Any) -> Any:
        response = run_step(step, api)
        if step.operation == operation:
            raise InterruptedError
        return response

    monkeypatch.setattr(executor, "_run_step", interrupt_after_a_write)
    for operation in ("create_image", "create_launch_template_version", "modify_launch_template"):
        with pytest.raises(InterruptedError):
            replacement(account, "changed")
        (warning,) = replacement(account, "changed", verify_only=True)["warnings"]
        assert warning.startswith("nat-b has changed since its image"), operation
    assert replacement(account, "changed")["changed"]
    assert replacement(account, "changed", verify_only=True)["warnings"] == []


def test_a_group_of_an_earlier_release_gets_a_plain_template_with_a_fixed_version(account: Account) -> None:
    before, types = host(account)["InstanceId"], [{"InstanceType": "t3.small"}, {"InstanceType": "t3.medium"}]
    template = {"LaunchTemplateSpecification": {**TEMPLATE, "Version": "$Default"}, "Overrides": types}
    account.scaling.update_auto_scaling_group(**GROUP, MixedInstancesPolicy={"LaunchTemplate": template})
    assert warnings(account) == []
    assert_site_repairs(account)
    assert "MixedInstancesPolicy" not in group(account)
    assert (group(account)["LaunchTemplate"]["Version"], host(account)["InstanceId"]) == ("1", before)


def test_a_rejected_mixed_policy_is_reported_and_retried(account: Account) -> None:
    account.aws.settings.mixed_policy_with_eni = "group-refused"
    account.variables["provision_other_instance_types"] = ["t3.large"]
    for is_first in (True, False):
        result = replacement(account)
        assert ["only by an On-Demand t3.small" in each for each in result["warnings"]] == [True, True]
        assert result["changed"] is is_first
    assert not account.run("nat_replacement", True)["changed"]
    account.aws.settings.mixed_policy_with_eni = "launches"
    assert replacement(account)["changed"]
    assert "MixedInstancesPolicy" in group(account)


def test_another_system_is_reported_unless_the_user_has_chosen_the_image(account: Account) -> None:
    assert replacement(account, system="debian-13")["warnings"] == []
    (warning,) = replacement(account, system="debian-12")["warnings"]
    assert warning.startswith("nat-b runs debian-12, not debian-13")
    account.variables["provision_image_name"] = "hardened-*"
    assert replacement(account, system="debian-12")["warnings"] == []


def test_a_customer_managed_key_is_reported_until_a_replacement_has_worked(account: Account) -> None:
    key = account.aws.settings.ebs_default_key = "arn:aws:kms:eu-west-1:123456789012:key/company"
    account.aws.settings.key_allows_auto_scaling = True
    assert [key in each for each in replacement(account)["warnings"]] == [True, True]
    terminate(account)
    site(account, "wait for the replacement")
    assert [each.split()[0] for each in warnings(account)] == ["nat-a"]


@pytest.mark.parametrize("fault", [{"kind": "error", "code": "ValidationError", "count": 5}, {"kind": "drop-after"}])
def test_an_instance_joins_a_group_that_refuses_it_at_first(account: Account, fault: dict[str, Any]) -> None:
    """The service-linked role of an account's first group is new."""
    ids = [host(account)["InstanceId"]]
    account.scaling.detach_instances(**GROUP, InstanceIds=ids, ShouldDecrementDesiredCapacity=True)
    account.aws.faults.add(Fault(action="AttachInstances", **fault))
    assert not replacement(account).get("warnings")
    assert [each["InstanceId"] for each in group(account)["Instances"]] == ids


def test_a_node_keeps_its_earlier_image_until_it_is_ready(account: Account) -> None:
    def image() -> str:
        return own(account, "describe_images", "Images", "nat-b")["ImageId"]

    earlier = image()
    disks = {"nat-b": {"evernat_revision": {"revision": "broken", "ready": False}}}
    for is_check, options in ((True, {}), (False, {}), (False, {"verify_only": True})):
        result = account.run("nat_replacement", is_check, disks, **options)
        [warning] = result["warnings"]
        assert warning.startswith("nat-b gets no new image while it is not ready")
        assert "Without one, it would not be replaced." in warning
        assert (result["changed"], image()) == (False, earlier)
    assert replacement(account, "fixed")["warnings"] == []
    assert image() != earlier
