# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the calls that add provision_tags to a cluster's existing resources. No tag is ever removed.

Security groups, IAM resources, Auto Scaling groups and alarms get them in their own modules. The primary ENIs get them
only at launch, because the operator's policy allows only our keys there. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws.copies import snapshots_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.ownership import owner_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import missing_tags, pair_of, tag_list, tags_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.replacement_info import Host
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.wording import join_words

AwsObject = Mapping[str, Any]
OWN_PREFIX = "evernat:"
# The tag keys that the instance metadata can show.
METADATA_KEY_PATTERN = re.compile("[0-9a-zA-Z_+=,.@:-]+")
RESERVED_METADATA_KEYS = (".", "..", "_index")


class Resource(NamedTuple):
    """An existing EC2 resource."""

    kind: str  # for messages
    id: str
    raw: AwsObject
    is_named: bool = True  # whether its Name tag is the collection's, which finds resources by it

    def missing(self, tags: Mapping[str, str]) -> dict[str, str]:
        """Return the tags that it lacks or has with another value. The collection's own tags keep their values."""
        own = {key for key in tags_of(self.raw) if key.startswith(OWN_PREFIX) or (key == "Name" and self.is_named)}
        return missing_tags(self.raw, {key: value for key, value in tags.items() if key not in own})


def of_user(wanted: Settings) -> dict[str, str]:
    """Return provision_tags as AWS stores them."""
    return {str(key): str(value) for key, value in wanted["tags"].items()}


def metadata_option(tags: Mapping[str, str]) -> dict[str, str]:
    """Return the metadata option that an instance needs for these tags.

    If the tags are in the instance metadata, EC2 refuses a key that it cannot show there. Without such a key, the
    account's default applies, because the user's agents may read the tags.
    """
    fit = all(METADATA_KEY_PATTERN.fullmatch(key) and key not in RESERVED_METADATA_KEYS for key in map(str, tags))
    return {} if fit else {"InstanceMetadataTags": "disabled"}


def update_cluster(cluster: Cluster) -> Plan:
    tags = of_user(cluster.wanted)
    yield from _disable_metadata_tags(cluster, tags)
    yield from _update(of_cluster(cluster), tags, "the cluster's")


def _disable_metadata_tags(cluster: Cluster, tags: Mapping[str, str]) -> Plan:
    """Remove the tags from the metadata of the existing instances if EC2 would otherwise refuse a key."""
    option = metadata_option(tags)
    for name, each in cluster.instances.items():
        if option and each.get("MetadataOptions", {}).get("InstanceMetadataTags") == "enabled":
            text = f"disable the tags in the instance metadata of {name}, which cannot show a key of provision_tags"
            yield Step(text, "ec2", "modify_instance_metadata_options", {"InstanceId": each["InstanceId"], **option})


def update_replacement(host: Host, image: AwsObject, tags: Mapping[str, str]) -> Plan:
    """Tag what replaces a host. `host` is as it was found, and `image` is the AMI that its replacement launches."""
    images = [each for each in host.images if each["ImageId"] in (image.get("ImageId"), host.instance.get("ImageId"))]
    snapshot_ids = {snapshot for each in images for snapshot in snapshots_of(each)}
    snapshots = [each for each in host.snapshots if each["SnapshotId"] in snapshot_ids]
    resources = [
        *(Resource("launch template", each["LaunchTemplateId"], each) for each in [host.template] if each),
        *(Resource("images", each["ImageId"], each) for each in images),
        *(Resource("snapshots", each["SnapshotId"], each) for each in snapshots),
    ]
    yield from _update(resources, tags, f"{host.name}'s")


def of_cluster(cluster: Cluster) -> list[Resource]:
    """Return the resources that were created for the cluster, without those that it is about to give up."""
    found = cluster.found
    resources = [
        *(Resource("instances", each["InstanceId"], each) for each in cluster.instances.values()),
        *(Resource("volumes", each["VolumeId"], each) for each in _volumes(cluster)),
        *(Resource("ENIs", each["NetworkInterfaceId"], each) for each in cluster.remaining_interfaces),
        *(Resource("Elastic IPs", each["AllocationId"], each) for each in _elastic_ips(cluster)),
        *(Resource("key pair", each["KeyPairId"], each, is_named=False) for each in found["keys"]),
        *(Resource("placement group", each["GroupId"], each, is_named=False) for each in found["placement_groups"]),
        *(_network(cluster) if cluster.wanted["network"] else ()),
    ]
    return [each for each in resources if pair_of(each.raw) == cluster.name and not owner_of(each.raw)]


def _volumes(cluster: Cluster) -> list[AwsObject]:
    """Return the volumes that the instances were launched with. One from a backup has the same tags."""
    launched = {
        mapping["Ebs"]["VolumeId"]
        for instance in cluster.instances.values()
        for mapping in instance.get("BlockDeviceMappings", [])
        if mapping["DeviceName"] == instance.get("RootDeviceName") or mapping["Ebs"].get("DeleteOnTermination")
    }
    return [each for each in cluster.found.get("volumes", ()) if each["VolumeId"] in launched]


def _elastic_ips(cluster: Cluster) -> list[AwsObject]:
    used = [cluster.elastic_ip(name) for name in (*cluster.elastic_ip_names, *cluster.addresses.names_for_hosts)]
    return [each for each in cluster.addresses.owned if each in (*used, *cluster.idle_elastic_ips)]


def _network(cluster: Cluster) -> Iterator[Resource]:
    yield from (Resource("VPC", each["VpcId"], each) for each in cluster.vpc["vpcs"])
    yield from (Resource("subnets", each["SubnetId"], each) for each in cluster.vpc["subnets"])
    yield from (Resource("route tables", each["RouteTableId"], each) for each in cluster.vpc["tables"])
    for each in cluster.found["gateways"]:
        if any(attachment.get("VpcId") == cluster.vpc_id for attachment in each["Attachments"]):
            yield Resource("internet gateway", each["InternetGatewayId"], each)


def _update(resources: Iterable[Resource], tags: Mapping[str, str], owner: str) -> Plan:
    """Make one call for each set of missing tags. The nodes need EC2's rate limit for tags in a failover."""
    outdated = [each for each in resources if each.missing(tags)]
    if not outdated:
        return
    text = f"update the tags of {owner} {join_words(dict.fromkeys(each.kind for each in outdated))}"
    ids_by_missing: dict[frozenset[tuple[str, str]], list[str]] = {}
    for each in outdated:
        ids_by_missing.setdefault(frozenset(each.missing(tags).items()), []).append(each.id)
    for missing, ids in ids_by_missing.items():
        yield Step(text, "ec2", "create_tags", {"Resources": ids, "Tags": tag_list(dict(missing))})
