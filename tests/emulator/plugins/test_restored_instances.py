# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that an instance with a node's tags, profile and security group is no node, and that every real node is one."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import discovery
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import tag_list, tags_of

from tests.support.snapshots.gateways import Gateways, Interruption, account, aws
from tests.support.snapshots.pairs import REVISION, instance, own, wait_for

__all__ = ["account", "aws"]


@pytest.fixture(autouse=True)
def without_nat64(account: Gateways) -> None:
    account.set(nat64=False)


def restore(account: Gateways, host: str, name: str) -> str:
    """Launch an instance like a node, with another name or none."""
    node = own(account, "describe_instances", "Reservations", host)
    tags = {key: value for key, value in {**tags_of(node), "Name": name}.items() if value and "aws:" not in key}
    [launched] = account.ec2.run_instances(
        MinCount=1,
        MaxCount=1,
        **{key: node[key] for key in ("ImageId", "InstanceType", "SubnetId")},
        IamInstanceProfile={"Arn": node["IamInstanceProfile"]["Arn"]},
        SecurityGroupIds=[each["GroupId"] for each in node["SecurityGroups"]],
        TagSpecifications=[{"ResourceType": "instance", "Tags": tag_list(tags)}],
    )["Instances"]
    wait_for(account, launched["InstanceId"], "running")
    return launched["InstanceId"]


def terminate(account: Gateways, instance_id: str) -> None:
    account.ec2.terminate_instances(InstanceIds=[instance_id])
    wait_for(account, instance_id, "terminated")


def live(account: Gateways) -> set[str]:
    return {key for key, each in account.aws.snapshot().instances.items() if each.state != "terminated"}


def teardown(account: Gateways) -> dict[str, Any]:
    return account.run("nat_pair_removal", name="nat", elastic_ips=[])


def assert_removes_everything(account: Gateways) -> None:
    result = teardown(account)
    assert not result.get("failed"), result["msg"]
    assert (live(account), account.elastic_ips()) == (set(), set())
    assert account.ec2.describe_network_interfaces()["NetworkInterfaces"] == []


def listed_nodes(account: Gateways) -> set[str]:
    """Return the instances that nat_pair_info lists."""
    options = {"name": "nat", "expected": None, "objects": False, "policies": False}
    [cluster] = discovery.describe_pairs(options, account._apis)["pairs"]
    return {each["instance_id"] for each in cluster["hosts"]}


def enable_replacement(account: Gateways) -> None:
    disks = {name: {"evernat_revision": {"revision": REVISION}} for name in ("nat-a", "nat-b")}
    result = account.run("nat_replacement", False, disks)
    assert not result.get("failed"), result["msg"]


def untag_primary_enis(account: Gateways) -> None:
    """Leave the primary ENIs as the releases before 0.3.0 created them."""
    tagged = account.ec2.describe_network_interfaces(Filters=[{"Name": "tag-key", "Values": ["evernat:host"]}])
    ids = [each["NetworkInterfaceId"] for each in tagged["NetworkInterfaces"]]
    account.ec2.delete_tags(Resources=ids, Tags=[{"Key": "evernat:host"}, {"Key": "Name"}])


def interrupt_after_launch(account: Gateways, monkeypatch: pytest.MonkeyPatch) -> None:
    send = account._once

    def interrupting(api: Any, operation: str, timeout: float, **parameters: Any) -> Any:
        response = send(api, operation, timeout, **parameters)
        if operation == "run_instances":  # a dry run raises
            account.calls_left = 0
        return response

    with monkeypatch.context() as patch:
        patch.setattr(account, "_once", interrupting)
        with pytest.raises(Interruption):
            account.site()
    account.calls_left = float("inf")


@pytest.mark.parametrize(
    ("topology", "is_early"), [("floating_eni", False), ("elastic_ip", False), ("three_zones", True)]
)
def test_it_is_no_node_whatever_its_name(account: Gateways, topology: str, is_early: bool) -> None:
    account.build(topology)
    if is_early:
        untag_primary_enis(account)
    nodes = live(account)
    before = account.run("nat_pair_verify")
    restored = [restore(account, "nat-a", name) for name in ("", "nat-a restored", "nat-d", "nat-b")]
    account.ec2.stop_instances(InstanceIds=restored[:1])
    wait_for(account, restored[0], "stopped")

    mark = account.aws.calls.mark()
    assert account.run("nat_pair_verify") == before
    assert listed_nodes(account) == nodes
    warnings = " ".join(account.site()["warnings"])
    refusal = teardown(account)["msg"]
    assert account.aws.calls.mutating(mark) == []
    assert all(each in warnings and each in refusal for each in restored)
    assert refusal.count("is no node, so teardown does not terminate it. Terminate it yourself") == len(restored)

    for each in restored:
        terminate(account, each)
    assert_removes_everything(account)


def test_teardown_leaves_it_once_it_has_another_profile_and_group(account: Gateways) -> None:
    account.build("floating_eni")
    restored = restore(account, "nat-b", "nat-b restored")
    assert "stop it from using the cluster's resources" in teardown(account)["msg"]
    group = account.ec2.create_security_group(GroupName="own", Description="own", VpcId=account.vpc.vpc_id)
    account.ec2.modify_instance_attribute(InstanceId=restored, Groups=[group["GroupId"]])
    filters = [{"Name": "instance-id", "Values": [restored]}]
    [used] = account.ec2.describe_iam_instance_profile_associations(Filters=filters)["IamInstanceProfileAssociations"]
    account.ec2.disassociate_iam_instance_profile(AssociationId=used["AssociationId"])
    assert not teardown(account).get("failed")
    assert (live(account), account.elastic_ips()) == ({restored}, set())


def test_it_is_no_node_of_a_terraform_cluster(account: Gateways) -> None:
    account.build("floating_eni")
    nodes = live(account)
    enis = [account.eni(name) for name in ("nat", "nat-a host", "nat-b host")]
    account.ec2.create_tags(Resources=[*nodes, *enis], Tags=tag_list({"evernat:owner": "nat-1"}))
    for name in ("nat-b restored", "nat-b"):
        restore(account, "nat-b", name)
    assert listed_nodes(account) == nodes


def test_it_does_not_take_the_place_of_a_node_that_awaits_its_replacement(account: Gateways) -> None:
    account.set(replace_hosts=True)
    account.build("elastic_ip")
    enable_replacement(account)
    lost = instance(account, "nat-b")
    account.scaling.suspend_processes(AutoScalingGroupName="nat-b", ScalingProcesses=["Launch"])
    restored = {restore(account, "nat-b", name) for name in ("nat-b restored", "nat-b")}
    terminate(account, lost)
    assert all(each in teardown(account)["msg"] for each in restored)

    account.site()
    enable_replacement(account)
    [replacement] = live(account) - restored - {instance(account, "nat-a")}
    holder = own(account, "describe_network_interfaces", "NetworkInterfaces", "nat-b")["Attachment"]["InstanceId"]
    [group] = account.scaling.describe_auto_scaling_groups(AutoScalingGroupNames=["nat-b"])["AutoScalingGroups"]
    assert holder == replacement
    assert {each["InstanceId"] for each in group["Instances"]} - {lost} == {replacement}
    assert listed_nodes(account) == live(account) - restored


def test_replacement_is_enabled_for_an_early_node_and_not_for_its_namesake(account: Gateways) -> None:
    account.set(replace_hosts=True)
    account.build("elastic_ip")
    untag_primary_enis(account)
    node = instance(account, "nat-b")
    restored = restore(account, "nat-b", "nat-b")
    send = account._once

    def newest_first(api: Any, operation: str, timeout: float, **parameters: Any) -> Any:
        response = send(api, operation, timeout, **parameters)
        response.get("Reservations", []).sort(key=lambda each: each["Instances"][0]["InstanceId"] != restored)
        return response

    account._once = newest_first
    enable_replacement(account)
    assert (
        own(account, "describe_network_interfaces", "NetworkInterfaces", "nat-b host")["Attachment"]["InstanceId"]
        == node
    )


def test_a_groups_instance_is_a_node_although_only_an_earlier_eni_has_the_tags(account: Gateways) -> None:
    account.set(replace_hosts=True)
    account.build("floating_eni")
    enable_replacement(account)
    primary = own(account, "describe_network_interfaces", "NetworkInterfaces", "nat-b host")
    tags = [{"ResourceType": "network-interface", "Tags": primary["TagSet"]}]
    account.ec2.create_network_interface(SubnetId=primary["SubnetId"], TagSpecifications=tags)
    account.ec2.delete_tags(Resources=[primary["NetworkInterfaceId"]], Tags=[{"Key": "evernat:host"}])
    assert listed_nodes(account) == live(account)


def test_a_host_with_its_name_is_launched_beside_it(account: Gateways) -> None:
    account.describe("three_zones")
    hosts = account.variables["provision_hosts"]
    account.set(hosts=hosts[:2])
    account.site()
    restored = restore(account, "nat-b", "nat-c")
    account.set(hosts=hosts)
    account.site()
    holder = own(account, "describe_network_interfaces", "NetworkInterfaces", "nat-c")["Attachment"]["InstanceId"]
    assert holder != restored
    assert listed_nodes(account) == live(account) - {restored}


@pytest.mark.parametrize("standby", ["nat-b", "renamed"])
def test_an_early_standby_without_a_tagged_eni_is_a_node(account: Gateways, standby: str) -> None:
    account.build("floating_eni")
    untag_primary_enis(account)
    account.ec2.create_tags(Resources=[instance(account, "nat-b")], Tags=tag_list({"Name": standby}))
    assert listed_nodes(account) == live(account)
    assert_removes_everything(account)


def test_site_offers_to_untag_it_if_the_enis_cannot_decide(account: Gateways) -> None:
    account.build("floating_eni")
    untag_primary_enis(account)
    restored = restore(account, "nat-b", "nat-b restored")
    assert "restored from a backup, remove its tag evernat:pair" in account.refusal()
    account.ec2.delete_tags(Resources=[restored], Tags=[{"Key": "evernat:pair"}])
    account.assert_converged()


@pytest.mark.parametrize("resumes", [True, False])
@pytest.mark.parametrize("is_addition", [True, False])
def test_an_interrupted_run_is_resumed_or_removed(
    account: Gateways, monkeypatch: pytest.MonkeyPatch, is_addition: bool, resumes: bool
) -> None:
    """Without the tags of today's primary ENIs, the new instances have no cluster ENI at all."""
    account.describe("three_zones" if is_addition else "floating_eni")
    if is_addition:
        hosts = account.variables["provision_hosts"]
        account.set(hosts=hosts[:2])
        account.site()
        account.set(hosts=hosts)
    existing = live(account)
    interrupt_after_launch(account, monkeypatch)
    untag_primary_enis(account)
    launched = live(account)
    assert launched > existing
    if resumes:
        account.site()
        assert launched <= listed_nodes(account) == live(account)
        assert len(live(account)) == (3 if is_addition else 2)
    assert_removes_everything(account)
