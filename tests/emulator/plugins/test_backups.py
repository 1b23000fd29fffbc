# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that backups and copies are not taken for the cluster's resources, although they have its tags."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError

from lab.hosts.wait import wait_until
from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.pairs import REVISION, instance, own, wait_for

__all__ = ["account", "aws"]

# EC2's error codes for the resources that AWS Backup manages.
REFUSALS = {"deregister_image": "AuthFailure", "delete_snapshot": "InvalidParameterValue"}
NEW_REVISION = "0a1b2c3d4e5f"


@pytest.fixture
def cluster(account: Gateways) -> Gateways:
    account.set(nat64=False, replace_hosts=True)
    account.build("floating_eni")
    update_images(account, REVISION)
    return account


def update_images(account: Gateways, revision: str) -> None:
    disks = {name: {"evernat_revision": {"revision": revision}} for name in ("nat-a", "nat-b")}
    result = account.run("nat_replacement", False, disks)
    assert not result.get("failed"), result["msg"]


def tear_down(account: Gateways) -> None:
    result = account.run("nat_pair_removal", name="nat", elastic_ips=[])
    assert not result.get("failed"), result["msg"]
    assert account.elastic_ips() == set()


def stored(account: Gateways) -> set[str]:
    """Return the IDs of the account's AMIs, and of its snapshots that have the cluster's tag."""
    images = account.ec2.describe_images(Owners=["self"])["Images"]
    snapshots = account.ec2.describe_snapshots(Filters=[{"Name": "tag-key", "Values": ["evernat:pair"]}])["Snapshots"]
    return {*(each["ImageId"] for each in images), *(each["SnapshotId"] for each in snapshots)}


def launched(account: Gateways) -> dict[str, Any]:
    """Return what a replacement of nat-b would launch with."""
    versions = account.ec2.describe_launch_template_versions(LaunchTemplateName="nat-b", Versions=["$Default"])
    return versions["LaunchTemplateVersions"][0]["LaunchTemplateData"]


def tags_of(resource: dict[str, Any], *kinds: str) -> dict[str, Any]:
    tags = [each for each in resource["Tags"] if not each["Key"].startswith("aws:")]
    return {"TagSpecifications": [{"ResourceType": kind, "Tags": tags} for kind in kinds]}


def finished(account: Gateways, image_id: str) -> list[str]:
    """Wait for an AMI, and return its ID and that of its snapshot."""

    def image() -> dict[str, Any]:
        return account.ec2.describe_images(ImageIds=[image_id])["Images"][0]

    wait_until("the AMI is available", lambda: image()["State"] == "available", 30, image)
    return [image_id, image()["BlockDeviceMappings"][0]["Ebs"]["SnapshotId"]]


def backup(account: Gateways, tagged_like: dict[str, Any] | None = None) -> list[str]:
    host = own(account, "describe_instances", "Reservations", "nat-b")
    tags = tags_of(tagged_like or host, "image", "snapshot")
    created = account.ec2.create_image(InstanceId=host["InstanceId"], Name="nat-b nightly", NoReboot=True, **tags)
    return finished(account, created["ImageId"])


def protected_backup(account: Gateways) -> list[str]:
    ids, send = backup(account), account._once

    def refusing(api: Any, operation: str, timeout: float, **parameters: Any) -> Any:
        if operation in REFUSALS and {*ids} & {*parameters.values()}:
            raise ApiError(REFUSALS[operation], "AWS Backup manages this resource")
        return send(api, operation, timeout, **parameters)

    account._once = refusing
    return ids


def backup_with_the_images_tags(account: Gateways) -> list[str]:
    return backup(account, own(account, "describe_images", "Images", "nat-b"))


def image_copy(account: Gateways) -> list[str]:
    """Copy the cluster's AMI with its name and all its tags, as a copy from another Region has them."""
    image = own(account, "describe_images", "Images", "nat-b")
    copy = account.ec2.copy_image(SourceImageId=image["ImageId"], SourceRegion="eu-west-1", Name=image["Name"])
    ids = finished(account, copy["ImageId"])
    account.ec2.create_tags(Resources=ids, Tags=image["Tags"])
    return ids


def snapshot_copy(account: Gateways) -> list[str]:
    snapshot = own(account, "describe_snapshots", "Snapshots", "nat-b")
    source = {"SourceSnapshotId": snapshot["SnapshotId"], "SourceRegion": "eu-west-1"}
    description = f"[Copied {snapshot['SnapshotId']} from eu-west-1] {snapshot['Description']}"
    return [account.ec2.copy_snapshot(**source, Description=description, **tags_of(snapshot, "snapshot"))["SnapshotId"]]


def volume_snapshot(account: Gateways) -> list[str]:
    host = own(account, "describe_instances", "Reservations", "nat-b")
    volume_id = host["BlockDeviceMappings"][0]["Ebs"]["VolumeId"]
    return [account.ec2.create_snapshot(VolumeId=volume_id, **tags_of(host, "snapshot"))["SnapshotId"]]


def restore(account: Gateways, keeps_role_and_group: bool) -> str:
    """Launch an instance from a backup of nat-b, with its tags."""
    host = own(account, "describe_instances", "Reservations", "nat-b")
    launch = {"ImageId": backup(account)[0], "InstanceType": host["InstanceType"], "SubnetId": host["SubnetId"]}
    if keeps_role_and_group:
        launch["IamInstanceProfile"] = {"Arn": host["IamInstanceProfile"]["Arn"]}
        launch["SecurityGroupIds"] = [each["GroupId"] for each in host["SecurityGroups"]]
    [restored] = account.ec2.run_instances(MinCount=1, MaxCount=1, **launch, **tags_of(host, "instance"))["Instances"]
    wait_for(account, restored["InstanceId"], "running")
    return restored["InstanceId"]


def state_of(account: Gateways, instance_id: str) -> str:
    return account.aws.snapshot().instances[instance_id].state


@pytest.mark.parametrize(
    "copy", [backup, protected_backup, backup_with_the_images_tags, image_copy, snapshot_copy, volume_snapshot]
)
def test_a_copy_is_neither_launched_nor_deleted(cluster: Gateways, copy: Callable[[Gateways], list[str]]) -> None:
    first_images, image_id = stored(cluster), launched(cluster)["ImageId"]
    copies = {*copy(cluster)}
    for revision in ("", REVISION):  # a node that is not ready reports none
        update_images(cluster, revision)
        assert launched(cluster)["ImageId"] == image_id
        assert stored(cluster) == first_images | copies
    update_images(cluster, NEW_REVISION)
    assert stored(cluster) & (first_images | copies) == copies
    tear_down(cluster)
    assert stored(cluster) == copies


def test_a_launch_template_with_a_backup_is_repaired(cluster: Gateways) -> None:
    image_id = launched(cluster)["ImageId"]
    data = {**launched(cluster), "ImageId": backup(cluster)[0]}
    created = cluster.ec2.create_launch_template_version(LaunchTemplateName="nat-b", LaunchTemplateData=data)
    version = str(created["LaunchTemplateVersion"]["VersionNumber"])
    cluster.ec2.modify_launch_template(LaunchTemplateName="nat-b", DefaultVersion=version)
    update_images(cluster, "")
    assert launched(cluster)["ImageId"] == image_id


@pytest.mark.parametrize("name", ["nat-b 9f8e7d6c5b4a", "nat-b 9f8e7d6c5b4a 2"])
def test_the_images_of_earlier_releases_are_removed(cluster: Gateways, name: str) -> None:
    tags = {"evernat:pair": "nat", "Name": "nat-b", "evernat:revision": "9f8e7d6c5b4a"}
    tagged = tags_of({"Tags": [{"Key": key, "Value": value} for key, value in tags.items()]}, "image", "snapshot")

    def create() -> list[str]:
        made = cluster.ec2.create_image(InstanceId=instance(cluster, "nat-b"), Name=name, NoReboot=True, **tagged)
        return finished(cluster, made["ImageId"])

    current = stored(cluster)
    create()
    update_images(cluster, REVISION)
    assert stored(cluster) == current
    cluster.ec2.deregister_image(ImageId=create()[0])  # an interrupted run leaves the snapshot
    create()
    tear_down(cluster)
    assert stored(cluster) == set()


def test_a_copy_of_a_launch_template_stays(cluster: Gateways) -> None:
    tags = tags_of(own(cluster, "describe_launch_templates", "LaunchTemplates", "nat-b"), "launch-template")
    cluster.ec2.create_launch_template(LaunchTemplateName="nat-b-copy", LaunchTemplateData=launched(cluster), **tags)
    cluster.set(replace_hosts=False)
    update_images(cluster, REVISION)
    tear_down(cluster)
    [left] = cluster.ec2.describe_launch_templates()["LaunchTemplates"]
    assert left["LaunchTemplateName"] == "nat-b-copy"


def test_teardown_leaves_a_restored_instance(cluster: Gateways) -> None:
    hosts = [instance(cluster, name) for name in ("nat-a", "nat-b")]
    restored = restore(cluster, keeps_role_and_group=False)
    tear_down(cluster)
    tear_down(cluster)
    assert [state_of(cluster, each) for each in (*hosts, restored)] == ["terminated", "terminated", "running"]


def test_a_restored_instance_with_the_clusters_role_is_no_node(cluster: Gateways) -> None:
    nodes, template = cluster.run("nat_pair_verify")["hosts"], launched(cluster)
    restored = restore(cluster, keeps_role_and_group=True)
    assert cluster.run("nat_pair_verify")["hosts"] == nodes
    update_images(cluster, REVISION)
    assert launched(cluster) == template
    assert restored in " ".join(cluster.site()["warnings"])

    mark = cluster.aws.calls.mark()
    refusal = cluster.run("nat_pair_removal", name="nat", elastic_ips=[])["msg"]
    assert f"nat-b ({restored}) has the cluster's instance profile" in refusal
    assert (cluster.aws.calls.mutating(mark), state_of(cluster, restored)) == ([], "running")
    cluster.ec2.terminate_instances(InstanceIds=[restored])
    wait_for(cluster, restored, "terminated")
    tear_down(cluster)


def test_teardown_terminates_an_instance_whose_primary_eni_has_no_tag(cluster: Gateways) -> None:
    standby = instance(cluster, "nat-b")
    cluster.set(replace_hosts=False)
    update_images(cluster, REVISION)
    cluster.ec2.delete_tags(Resources=[cluster.eni("nat-b host")], Tags=[{"Key": "evernat:host"}])
    tear_down(cluster)
    assert state_of(cluster, standby) == "terminated"
