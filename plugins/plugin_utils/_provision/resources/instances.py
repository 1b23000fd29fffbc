# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the launch, update and termination of the NAT instances, and check their instance type and AMI.

This module does no I/O: it describes AWS API calls (Steps), which provisioning and teardown then run. A Plan is a
generator that yields Steps and receives their responses. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible.module_utils.common.dict_transformations import camel_dict_to_snake_dict
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    AwsResponse,
    Plan,
    Refused,
    Step,
    concurrently,
    query,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.launch import (
    dry_run_step,
    launch_error,
    launch_parameters,
    launch_with_fallback,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    HOST_NAME_SUFFIX,
    HOST_TAG,
    LIVE_STATES,
    PAIR_TAG,
    instances_in,
    name_of,
    tags_of,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_access, instance_types, spot
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import is_live
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import (
    placement_group,
    scaling_groups,
    user_data,
    user_tags,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import (
    TeardownScope,
    describe_instance,
    ec2,
)

AwsObject = Mapping[str, Any]
# Teardown finds these resources by tag. The format is {key in the response: EC2 call that lists them}.
TAGGED = {"Instances": "describe_instances"}
INTERFACES_NEEDED = 2  # the primary ENI and the ENI that forwards client traffic
# Require IMDSv2, with a hop limit that keeps responses on the instance.
METADATA_OPTIONS = {"HttpEndpoint": "enabled", "HttpTokens": "required", "HttpPutResponseHopLimit": 1}
LAUNCH_TIMEOUT_SECONDS = 120.0  # a new instance profile is the slowest resource to propagate to EC2
# The attributes that protect an instance, and the AWS CLI option that clears each.
PROTECTION_FLAGS = {"disableApiTermination": "--no-disable-api-termination", "disableApiStop": "--no-disable-api-stop"}


class Hosts:
    """The plans that launch, update and wait for a cluster's instances.

    script: the user's data for new instances. has_public_address: whether to wait for EC2 to list a public IP.
    """

    def __init__(self, account: Account, script: str, has_public_address: bool) -> None:
        self.account = account
        self.cluster = account.cluster
        self.wanted = account.cluster.wanted
        self._user_data = script
        self._restored = [each["InstanceId"] for each in self.cluster.found.get("restored", ())]
        self._address = "PublicIpAddress" if has_public_address else "PrivateIpAddress"
        self.with_elastic_ip: set[str] = set()  # the hosts that get their public IP only after they are running
        self.spread: Sequence[str] = ()  # the hosts that launch in the placement group

    # --- launching

    def dry_run(self) -> Plan:
        """Dry-run a launch in each subnet and return the errors. This also detects denials by organization policies."""
        group = self.account.hosts_group.get("GroupId", "")
        by_subnet = {self.cluster.subnets_of_hosts[name]: name for name in reversed(self.account.missing)}
        wanted = [self._options(name, subnet, group, is_dry_run=True) for subnet, name in by_subnet.items()]
        answers = yield from concurrently(launch_with_fallback(dry_run_step(each)) for each in wanted)
        return [problem for problem in map(launch_error, wanted, answers) if problem]

    def start(self, name: str, subnet: str, group: str) -> Plan:
        """Launch a host and return the IDs of the new instances. `group` is the ID of the hosts' security group."""
        text = f"start the instance {name}"
        named = {f"tag:{PAIR_TAG}": self.cluster.name, "tag:Name": name}
        if name in self.cluster.replacement.groups_by_host:
            ended = [each["InstanceId"] for each in self.cluster.found["instances"] if not is_live(each)]
            ignored = [*ended, *self._restored]
            started = yield from scaling_groups.relaunch(text, name, named, ignored, self.wanted["timeout"])
            if started:
                return started
        # A concurrent run may have launched it since discovery.
        own = {**named, "iam-instance-profile.arn": self.profile_arn}
        existing = yield query("describe_instances", {**own, "instance-state-name": [*LIVE_STATES]})
        if any(each["InstanceId"] not in self._restored for each in instances_in(existing)):
            return []
        wanted = {
            **launch_parameters(self._options(name, subnet, group, is_dry_run=False)),
            **instance_types.credit_option(self.wanted["instance_type"]),
            **placement_group.launch_option(self.cluster.name, name in self.spread),
        }
        launched = yield from launch_with_fallback(
            Step(text, "ec2", "run_instances", wanted, seconds=LAUNCH_TIMEOUT_SECONDS)
        )
        return [each["InstanceId"] for each in launched.get("Instances", [])]

    def _options(self, name: str, subnet: str, group: str, is_dry_run: bool) -> dict[str, Any]:
        """Return the options for launch_parameters. In a dry run, the profile, group and key may not exist yet."""
        wanted, image = self.wanted, self.account.image
        has_key = wanted["use_key"] and not (is_dry_run and self.account.public_key)
        return {
            "name": name,
            "image_id": image["ImageId"],
            "instance_type": wanted["instance_type"],
            "spot": name in spot.hosts(wanted),
            "subnet_id": subnet,
            "security_group_ids": [group] if group else [],
            "public_address": wanted["public_addresses"],
            "instance_profile": None if is_dry_run else self.cluster.iam_name,
            "key_name": self.account.key_name if has_key else None,
            "user_data": user_data.build(self._user_data, self.cluster.has_nat64, host_access.ssh_port(self.cluster)),
            "encrypted_device": image["RootDeviceName"] if wanted["encrypt_volumes"] else None,
            "metadata_options": camel_dict_to_snake_dict(METADATA_OPTIONS | user_tags.metadata_option(wanted["tags"])),
            "tags": wanted["tags"],
            # The cluster's tag identifies the forwarding ENIs, so the primary ENI must not get it.
            "instance_tags": {PAIR_TAG: self.cluster.name},
            "interface_tags": {HOST_TAG: self.cluster.name, "Name": name + HOST_NAME_SUFFIX},
        }

    @property
    def profile_arn(self) -> str:
        account, path = self.cluster.found["account"]["Account"], self.account.role_path or "/"
        expected = f"arn:{self.account.partition}:iam::{account}:instance-profile{path}{self.cluster.iam_name}"
        return str(self.cluster.found["role"]["profile"].get("Arn", expected))

    # --- updating

    def change(self) -> list[Step]:
        """Return the steps that start stopped instances and enforce the metadata options."""
        steps = []
        for name, each in self.cluster.instances.items():
            own, options = {"InstanceId": each["InstanceId"]}, each.get("MetadataOptions", {})
            if each["State"]["Name"] in ("stopping", "stopped"):
                text, ids = f"start {name}, which is stopped", {"InstanceIds": [each["InstanceId"]]}
                start = Step(text, "ec2", "start_instances", ids, awaits=["IncorrectInstanceState"])
                steps.append(start._replace(seconds=self.wanted["timeout"]))
            if not METADATA_OPTIONS.items() <= options.items():
                text = f"require IMDSv2 with a hop limit of 1 on {name}"
                steps.append(Step(text, "ec2", "modify_instance_metadata_options", {**own, **METADATA_OPTIONS}))
        return steps

    # --- waiting

    def run(self, instance: AwsObject) -> bool:
        """Return whether an instance is running and has its address, unless that is associated later."""
        has_address = bool(instance.get(self._address)) or name_of(instance) in self.with_elastic_ip
        return instance["State"]["Name"] == "running" and has_address

    def wait(self, launched: Sequence[str]) -> Plan:
        """Wait until all hosts are running and return them by name. `launched` has the IDs of the new instances."""

        def failed(answer: AwsResponse) -> list[AwsObject]:
            """Return the new instances that have terminated: EC2 accepts a launch that may still fail."""
            return [each for each in instances_in(answer) if each["InstanceId"] in launched and not is_live(each)]

        def live(answer: AwsResponse) -> dict[str, AwsObject]:
            own = [each for each in instances_in(answer) if is_live(each) and each["InstanceId"] not in self._restored]
            return {
                name_of(each): each for each in own if each.get("IamInstanceProfile", {}).get("Arn") == self.profile_arn
            }

        def are_all_running(answer: AwsResponse) -> bool:
            return len([*filter(self.run, live(answer).values())]) == len(self.cluster.host_names)

        answer = yield query(
            "describe_instances",
            {f"tag:{PAIR_TAG}": self.cluster.name},
            until=lambda answer: bool(failed(answer)) or are_all_running(answer),
            seconds=self.wanted["timeout"],
        )
        if failed(answer):
            details = (
                f"{name_of(each)} ({each['InstanceId']}) before it ran"
                f" ({each.get('StateReason', {}).get('Message', 'no reason given')})"
                for each in failed(answer)
            )
            raise Refused(
                f"EC2 terminated {', '.join(details)}. The usual causes are a KMS key for the volumes that the caller"
                " may not use, and a quota."
            )
        if answer and not are_all_running(answer):
            raise Refused(self._not_running(live(answer)))
        return live(answer)

    def _not_running(self, live: Mapping[str, AwsObject]) -> str:
        seen = "; ".join(
            f"{name} ({each['InstanceId']}) is {each['State']['Name']}, address {each.get(self._address) or 'none'}"
            for name, each in live.items()
        )
        with_two_enis = [
            name for name, each in live.items() if not each.get(self._address) and len(each["NetworkInterfaces"]) > 1
        ]
        hint = (
            " EC2 gives no public address to an instance that starts with two interfaces: detach the second one of"
            f" {' and '.join(with_two_enis)}, stop the instance and run this again."
        )
        kind = "public" if self._address == "PublicIpAddress" else "private"
        return (
            f"The hosts did not run with a {kind} address each within {self.wanted['timeout']} s. Last seen:"
            f" {seen or 'no instance'}.{hint if with_two_enis else ''}"
        )


# --- preflight checks


def _type_mismatch(account: Account) -> str:
    """Return a message if no host has the configured type. If one has it, a rolling change is in progress."""
    wanted, types = account.cluster.wanted["instance_type"], account.cluster.instances
    if account.missing or wanted in [each["InstanceType"] for each in types.values()]:
        return ""
    name = min(types)
    return f"{name} is a {types[name]['InstanceType']}, not a {wanted} (provision_instance_type)"


def _is_type_changed_by_groups(account: Account) -> bool:
    """Return whether Auto Scaling can apply the new type. A host's AMI runs only on the same architecture."""
    hosts = account.cluster.instances.values()
    return bool(account.cluster.replacement.groups) and all(
        each.get("Architecture") in account.architectures for each in hosts
    )


def _memory_problems(account: Account, in_use: bool) -> Iterator[str]:
    """Yield a message for each type that is too small. in_use selects the types that the cluster has, or the others."""
    cluster = account.cluster
    used = {each.get("InstanceType") for each in cluster.instances.values()}
    for group in cluster.replacement.groups_by_host.values():
        used.update(tags_of(group).get(scaling_groups.TYPES_TAG, "").split())
    variables = dict.fromkeys(cluster.wanted["other_instance_types"], "provision_other_instance_types")
    for name, variable in {**variables, cluster.wanted["instance_type"]: "provision_instance_type"}.items():
        if instance_types.is_too_small(name) and (name in used) == in_use:
            yield (
                f"{name} ({variable}) has less than 1 GiB of memory, the minimum for a NAT instance. Choose t3.micro,"
                " t4g.micro or a larger type."
            )


def problems(account: Account) -> Iterator[str]:
    cluster, wanted = account.cluster, account.cluster.wanted["instance_type"]
    unlisted = [name for name in cluster.instances if name not in cluster.host_names]
    if unlisted:
        yield (
            f"These instances have the cluster's tag, but are not in provision_hosts: {', '.join(unlisted)}. Set"
            " provision_hosts to the names that exist. To remove the last host of the list, set its state to absent."
            f" If an instance is no node, such as one restored from a backup, remove its tag {PAIR_TAG}."
        )
    running = [name for name, each in cluster.instances.items() if each["State"]["Name"] == "running"]
    idle = [name for name in cluster.host_names if name not in running]
    if cluster.leaving and idle:
        yield (
            f"{' and '.join(cluster.leaving)} can't be removed (state: absent) while {' and '.join(idle)} doesn't run,"
            " because it may serve that host's clients. Run this first with all hosts present."
        )
    if not account.instance_type:
        yield f"There is no instance type {wanted} (provision_instance_type) in {account.region}."
        return
    if _type_mismatch(account) and not _is_type_changed_by_groups(account):
        end = (
            "delete one host with its Auto Scaling group"
            if cluster.replacement.groups_by_host
            else "terminate one host"
        )
        yield (
            f"{_type_mismatch(account)}, and a change of type stops a host: set the variable back, or {end} after the"
            " other and run this again each time."
        )
    yield from _memory_problems(account, in_use=False)
    yield from account.zones.instance_type_problems(wanted, account.missing)
    network = account.instance_type["NetworkInfo"]
    (needed, reason), limit = cluster.addresses_needed, network["Ipv4AddressesPerInterface"]
    if needed > limit:  # with one more, EC2 attaches the interface to none of them
        yield (
            f"{reason}, and an interface of a {wanted} (provision_instance_type) has {limit} private addresses at most."
        )
    if not account.missing:
        return
    yield from _image_problems(account)
    modes = [each.get("mode") for each in cluster.network["encryption_controls"] or ()]
    if "enforce" in modes and not network["EncryptionInTransitSupported"]:
        yield (
            f"{cluster.vpc_id} enforces encryption in transit, which {wanted} (provision_instance_type) does not"
            " support: choose a type that does, such as c6in.large."
        )
    if network["MaximumNetworkInterfaces"] < INTERFACES_NEEDED:
        yield (
            f"{wanted} (provision_instance_type) supports {network['MaximumNetworkInterfaces']} network interfaces; a"
            f" NAT host needs {INTERFACES_NEEDED}."
        )


def _image_problems(account: Account) -> Iterator[str]:
    wanted, image = account.cluster.wanted, account.image
    if not account.instance_type:
        return
    if not image:
        what = (
            f"There is no AMI {wanted['image_id']} (provision_image_id)"
            if wanted["image_id"]
            else f"No AMI of {wanted['image_owner']} (provision_image_owner) has a name like {wanted['image_name']}"
            f" (provision_image_name) and runs on {wanted['instance_type']}"
        )
        yield (
            f"{what} in {account.region}. If it is there, the account's settings for Allowed AMIs hide it (aws ec2"
            " get-allowed-images-settings)."
        )
    elif image["Architecture"] not in account.architectures:
        yield (
            f"AMI {image['ImageId']} is for {image['Architecture']}, and {wanted['instance_type']} runs"
            f" {' or '.join(account.architectures)}. Change provision_image_id or provision_instance_type."
        )


def warnings(account: Account) -> Iterator[str]:
    yield from _memory_problems(account, in_use=True)
    if _type_mismatch(account) and _is_type_changed_by_groups(account):
        yield (
            f"{_type_mismatch(account)}. Once this run has ended, terminate one host after the other, each while the"
            " others are running: Auto Scaling relaunches it with that type."
        )


# --- teardown


def terminate(found: TeardownScope) -> Iterator[Step]:
    if found.live_instances():
        yield ec2("terminate_instances", InstanceIds=[each["InstanceId"] for each in found.live_instances()])


def blockers(found: TeardownScope) -> Iterator[str]:
    for instance in found.live_instances():
        for attribute in found.protected.get(instance["InstanceId"], ()):
            flag = PROTECTION_FLAGS[attribute]
            command = f"aws ec2 modify-instance-attribute --instance-id {instance['InstanceId']} {flag}"
            yield f"{describe_instance(instance)} is protected by {attribute}, which `{command}` disables"
