# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How pairs and their VPCs are read: in two rounds of calls side by side. PRIVATE to the collection.

What is found are EC2's own answers, by kind. The resources of Terraform clusters are separate, under `terraform`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Callable, Optional

from ansible_collections.evernat.aws.plugins.module_utils._aws import ownership, pair_health, pair_info, vpc_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Api, Ec2, Failure, Iam, describe_parameters
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import UNAUTHORIZED
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError

Found = dict[str, Any]
Questions = dict[str, Callable[[], Any]]


class NoPair(Failure):
    """No interface has this pair's tag."""


def describe_pairs(params: Mapping[str, Any], apis: Mapping[str, Any]) -> dict[str, Any]:
    """Carry out the task of nat_pair_info, or raise Failure. Returns the module's result."""
    name: Optional[str] = params["name"]
    expected = params["expected"] or {}
    try:
        if name and params["objects"]:
            found = describe_pair(name, apis)
        else:
            # Whoever compares nothing of the groups needs no right to read them.
            found = _of_pairs(apis["ec2"], name, params["objects"], pair_health.needs_security_groups(expected))
        told = _clusters(found, params.get("owner"), expected)
        if name and not told:
            raise _no_pair(name, apis["ec2"].region(), found, params.get("owner"))
        if params["policies"]:
            for each in told:
                each["policies"] = _policies(apis["iam"], each)
    except ApiError as error:
        raise Failure(f"the pairs could not be read: {error}", code=error.code) from error
    result = {"changed": False, "pairs": sorted(told, key=lambda each: each["name"])}
    return {**result, "objects": found} if params["objects"] else result


def _clusters(found: Found, owner: Optional[str], expected: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the clusters of one owner, or of all if it is None. Those of the role provision have an empty owner."""
    terraform = found["terraform"]
    owners = ownership.owners_by_interface([*terraform["interfaces"], *terraform.get("host_interfaces", ())])
    clusters = []
    for each in ["", *sorted({*owners.values()})] if owner is None else [owner]:
        interfaces, instances = (
            [raw for raw in (*found[kind], *terraform[kind]) if ownership.resolve_owner(raw, owners) == each]
            for kind in ("interfaces", "instances")
        )
        for own in pair_info.by_pair(interfaces).values():
            cluster = pair_info.describe_with_troubles(own, instances, found["tables"], found["groups"], expected)
            clusters.append({**cluster, "owner": each} if each else cluster)
    return clusters


def _no_pair(name: str, region: str, found: Found, owner: Optional[str] = "") -> NoPair:
    owners = ownership.cluster_owners(found["terraform"], name)
    tags = f"{pair_info.TAG}={name}" + (f" and {pair_info.OWNER_TAG}={owner}" if owner else "")
    text = f"there is no pair {name!r} in {region}: no network interface there has the tag {tags}"
    if owners and not owner:
        text = (
            f"{ownership.describe_clusters(name, owners)}, but no cluster that site created. Use the module's output"
            " `inventory` instead of the provision variables"
        )
    return NoPair(text, code="NoSuchPair")


def _without_terraform(found: Found, *kinds: str) -> Found:
    """Move the resources of Terraform clusters from these kinds to `terraform`."""
    own, terraform = ownership.split({kind: found[kind] for kind in kinds if kind in found})
    return {**found, **own, "terraform": terraform}


def describe_pair(name: str, apis: Mapping[str, Any]) -> Found:
    """All that AWS tells of a pair that is there. Raises NoPair, or another Failure."""
    try:
        found = _of_pairs(apis["ec2"], name, whole=True)
        if not found["interfaces"]:
            raise _no_pair(name, apis["ec2"].region(), found)
        return {**found, "scaling_groups": _scaling_groups(apis["ec2"], apis["autoscaling"], name)}
    except ApiError as error:
        raise Failure(f"AWS could not be read: {error}", code=error.code) from error


def discover_environment(params: Mapping[str, Any], apis: Mapping[str, Any]) -> dict[str, Any]:
    """All that decides what is to be made of a pair, also where there is none yet. Raises Failure.

    What it looks for is in the option `place`: filters by what they find, and names.
    """
    return {"changed": False, "pairs": [], "objects": discover(params["name"], params["place"], apis)}


def discover(name: str, wanted: Mapping[str, Any], apis: Mapping[str, Any]) -> Found:
    """The same by the services' names. Returns what AWS tells. Raises Failure."""
    try:
        return _of_place(name, wanted, *(apis[service] for service in ("ec2", "iam", "sts", "autoscaling")))
    except ApiError as error:
        raise Failure(f"AWS could not be read: {error}", code=error.code) from error


def _of_place(name: str, wanted: Mapping[str, Any], ec2: Ec2, iam: Iam, sts: Api, scaling: Api) -> Found:
    def named(operation: str, kind: str) -> Callable[[], list[dict[str, Any]]]:
        return lambda: [each for filters in wanted[kind] for each in ec2.list_all(operation, kind, filters)]

    for api in (iam, sts, scaling):
        api.connect()
    own = {f"tag:{pair_info.TAG}": name}
    found = ec2.concurrently(
        {
            "account": lambda: sts.request("get_caller_identity"),
            "zones": lambda: ec2.list_all("describe_availability_zones", "AvailabilityZones", {}),
            "all_interfaces": lambda: ec2.interfaces({"tag-key": pair_info.TAG}),
            "instances": lambda: ec2.instances(own),
            "addresses": lambda: ec2.list_all("describe_addresses", "Addresses", {"domain": "vpc"}),
            "elastic_ip_quota": lambda: _elastic_ip_quota(ec2),
            "gateways": lambda: ec2.list_all("describe_internet_gateways", "InternetGateways", own),
            "host_interfaces": lambda: ec2.interfaces({f"tag:{pair_info.HOST_TAG}": name}),
            "role": lambda: iam.role(f"{name}-{ec2.region()}"),
            "named_vpcs": named("describe_vpcs", "Vpcs"),
            "named_subnets": named("describe_subnets", "Subnets"),
            "types": named("describe_instance_types", "InstanceTypes"),
            "offerings": lambda: [each for filters in wanted["InstanceTypes"] for each in _offerings(ec2, filters)],
            "images": lambda: [each for filters in wanted["Images"] for each in _images(ec2, filters)],
            "keys": named("describe_key_pairs", "KeyPairs"),
            "scaling_groups": lambda: _scaling_groups(ec2, scaling, name),
        }
    )
    found = _without_terraform(found, "all_interfaces", "host_interfaces", "instances", "addresses")
    found["interfaces"] = [each for each in found["all_interfaces"] if pair_info.pair_of(each) == name]
    placed = [*found["named_vpcs"], *found["named_subnets"], *found["interfaces"]]
    vpc_ids = sorted({each["VpcId"] for each in placed})
    found.update({kind: [] for kind in ("vpcs", "subnets", "tables", "network_acls", "groups", "takers")})
    if vpc_ids:
        of_vpcs = {"vpc-id": vpc_ids}
        taken = {**of_vpcs, "addresses.private-ip-address": wanted["private_ips"]}
        found.update(
            ec2.concurrently(
                {
                    **_around(ec2, of_vpcs),
                    "encryption_controls": lambda: _optional(
                        ec2, "describe_vpc_encryption_controls", "VpcEncryptionControls", of_vpcs
                    ),
                    "groups": lambda: ec2.security_groups(of_vpcs),
                    "takers": lambda: ec2.interfaces(taken) if wanted["private_ips"] else [],
                }
            )
        )
    return {**_with_exclusions(ec2, found), "region": ec2.region()}


def _of_pairs(ec2: Ec2, name: Optional[str], whole: bool, groups: bool = True) -> Found:
    """whole: with all that is to be known of the pairs' VPCs and Elastic IPs."""
    filters = {f"tag:{pair_info.TAG}": name} if name else {"tag-key": pair_info.TAG}
    first: Questions = {
        "interfaces": lambda: ec2.interfaces(filters),
        "instances": lambda: ec2.instances(filters),
    }
    if whole:
        first["addresses"] = lambda: ec2.list_all("describe_addresses", "Addresses", {"domain": "vpc"})
    found = {"tables": [], "groups": [], **ec2.concurrently(first)}
    of_vpcs = {"vpc-id": sorted({raw["VpcId"] for raw in found["interfaces"]})}
    if ownership.owners_by_interface(found["interfaces"]):
        of_hosts = {f"tag:{pair_info.HOST_TAG}": name} if name else {"tag-key": pair_info.HOST_TAG}
        found["host_interfaces"] = ec2.interfaces(of_hosts)
    found = _without_terraform(found, "interfaces", "host_interfaces", "instances", "addresses")
    if not of_vpcs["vpc-id"]:
        return found
    then: Questions = _around(ec2, of_vpcs) if whole else {"tables": lambda: ec2.route_tables(of_vpcs)}
    if whole or groups:
        then["groups"] = lambda: ec2.security_groups(of_vpcs)
    found.update(ec2.concurrently(then))
    return {**_with_exclusions(ec2, found), "region": ec2.region()} if whole else found


def _scaling_groups(ec2: Ec2, scaling: Api, name: str) -> list[dict[str, Any]]:
    """The groups that replace lost hosts. If the caller may not see them, the launch templates tell their names."""
    of_pair, operation = {f"tag:{pair_info.TAG}": name}, "describe_auto_scaling_groups"
    listed = ec2.list_all("describe_launch_templates", "LaunchTemplates", of_pair)
    templates = [each for each in listed if not ownership.owner_of(each)]
    try:
        groups = (
            scaling.request(operation, **describe_parameters(operation, of_pair))["AutoScalingGroups"]
            if templates
            else []
        )
        return [each for each in groups if not ownership.owner_of(each)]
    except ApiError as error:
        if error.code not in UNAUTHORIZED:
            raise
        return [{"AutoScalingGroupName": each["LaunchTemplateName"]} for each in templates]


def _around(ec2: Ec2, of_vpcs: Mapping[str, Any]) -> Questions:
    return {
        "vpcs": lambda: ec2.list_all("describe_vpcs", "Vpcs", of_vpcs),
        "subnets": lambda: ec2.list_all("describe_subnets", "Subnets", of_vpcs),
        "tables": lambda: ec2.route_tables(of_vpcs),
        "network_acls": lambda: _optional(ec2, "describe_network_acls", "NetworkAcls", of_vpcs),
    }


def _with_exclusions(ec2: Ec2, found: Found) -> Found:
    """The region's exclusions from VPC Block Public Access matter only where that is on."""
    exclusions: Optional[Sequence[Any]] = []
    if vpc_info.is_blocked(found["subnets"]):
        asked = "describe_vpc_block_public_access_exclusions"
        exclusions = _optional(ec2, asked, "VpcBlockPublicAccessExclusions", {})
    return {**found, "exclusions": exclusions}


def _offerings(ec2: Ec2, filters: Mapping[str, Any]) -> Sequence[Any]:
    """The zones where an instance type can be had. None where EC2 does not tell."""
    asked = {"LocationType": "availability-zone"}
    try:
        return ec2.list_all("describe_instance_type_offerings", "InstanceTypeOfferings", dict(filters), **asked)
    except ApiError:
        return []


def _images(ec2: Ec2, filters: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Images that can be started. Those that their owners call deprecated can, too, and are taken if there is no other.

    filters: EC2's, but that the owner-id may be "self", which EC2 knows as a parameter only.
    """
    wanted = dict(filters)
    is_own = wanted.get("owner-id") == "self"
    more: dict[str, Any] = {"Owners": [wanted.pop("owner-id")]} if is_own else {}
    found = ec2.list_all("describe_images", "Images", wanted, **more)
    return found or ec2.list_all("describe_images", "Images", wanted, IncludeDeprecated=True, **more)


def _optional(ec2: Ec2, operation: str, name: str, filters: Mapping[str, Any]) -> Optional[Sequence[Any]]:
    """None where the caller may not ask, or boto3 or the region is older than the question."""
    try:
        return ec2.list_all(operation, name, dict(filters))
    except (ApiError, AttributeError):
        return None


def _elastic_ip_quota(ec2: Ec2) -> Optional[int]:
    """How many the account may have in the region; None where EC2 does not tell."""
    try:
        told = ec2.request("describe_account_attributes", AttributeNames=["vpc-max-elastic-ips"])
        return int(told["AccountAttributes"][0]["AttributeValues"][0]["AttributeValue"])
    except (ApiError, LookupError, ValueError):
        return None


def _policies(iam: Iam, pair: Mapping[str, Any]) -> dict[str, Any]:
    profiles = sorted({host["instance_profile"] for host in pair["hosts"] if host["instance_profile"]})
    found: dict[str, Any] = {}
    for profile in profiles:
        found.update(iam.policies(profile))
    return found
