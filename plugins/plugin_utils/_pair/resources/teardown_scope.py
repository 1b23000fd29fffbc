# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a removal finds of a pair, and its calls. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.ownership import Resources, owner_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import name_of, tags_of

Raw = Mapping[str, Any]

TERMINATED_STATES = ("shutting-down", "terminated")  # the states of an instance that is going, or gone
# Errors. Auto Scaling has one code for all that it refuses.
ALREADY_GONE = (
    "*.NotFound", "*.NotFoundException", "*.NotAttached", "*.Unavailable", "NoSuchEntity",
    "ValidationError: *not found*",
)  # fmt: skip
IN_USE = (
    "*.InUse", "ResourceInUse", "DependencyViolation", "DeleteConflict", "ResourceContention", "Incorrect*State",
    "Resource.AlreadyAssociated", "InvalidParameterValue: * in use*",
)  # fmt: skip


@dataclass(frozen=True)
class TeardownScope:
    """What AWS showed of a pair, or of a trial of it, in AWS's own form.

    tags: by which something belongs to it, with the pair's name as their value.
    own: what has one of these tags, by EC2's name of the kind.
    """

    name: str
    tags: Sequence[str]
    own: Mapping[str, Sequence[Raw]]
    users_addresses: Sequence[str] = ()  # which the user has named as his: addresses or allocation ids
    role: Raw = field(default_factory=dict)
    profile: Raw = field(default_factory=dict)
    retained_interfaces: Sequence[Raw] = ()  # the hosts' first interfaces, which wait for the next host
    protected: Mapping[str, Sequence[str]] = field(default_factory=dict)  # instances, each with what protects it
    all_tables: Sequence[Raw] = ()  # of the VPCs where the pair has interfaces
    referring_groups: Sequence[Raw] = ()  # security groups with a rule that names one of the pair's
    near: Sequence[Raw] = ()  # interfaces that have one of the pair's groups, or are in a VPC that was made for it
    vpc_dependents: Sequence[tuple[str, Raw]] = ()  # what else is in such a VPC, each with its id
    profile_users: Sequence[Raw] = ()  # instances that have the pair's instance profile
    reverse_names: Mapping[str, str] = field(default_factory=dict)  # of Elastic IPs, by allocation id
    terraform: Resources = field(default_factory=dict)  # has the same tags, but belongs to a Terraform cluster

    def of(self, kind: str) -> Sequence[Raw]:
        return self.own.get(kind, ())

    def owns(self, raw: Raw) -> bool:
        return any(tags_of(raw).get(tag) == self.name for tag in self.tags) and not owner_of(raw)

    def live_instances(self) -> list[Raw]:
        return [each for each in self.of("Instances") if each["State"]["Name"] not in TERMINATED_STATES]

    def interface_ids(self) -> set[str]:
        return {each["NetworkInterfaceId"] for each in self.of("NetworkInterfaces")}

    def foreign_interfaces(self) -> list[Raw]:
        """Interfaces near the pair that neither belong to it nor go with one of its hosts."""
        hosts = {each["InstanceId"] for each in self.of("Instances")}
        kept = {each["NetworkInterfaceId"] for each in self.retained_interfaces}
        found = []
        for interface in self.near:
            held = interface.get("Attachment") or {}
            goes = held.get("InstanceId") in hosts and held.get("DeleteOnTermination")
            if not (self.owns(interface) or goes or interface["NetworkInterfaceId"] in kept):
                found.append(interface)
        return found


def ec2(operation: str, **parameters: Any) -> Step:
    return call("ec2", operation, parameters)


def call(service: str, operation: str, parameters: Raw) -> Step:
    """What is gone already is fine. What is in use may be so for a moment longer."""
    step = Step("", service, operation, parameters, tolerates=ALREADY_GONE, awaits=IN_USE)
    return step._replace(text=f"{operation.replace('_', ' ')} {target(step)}")


def target(step: Step) -> str:
    """What a call is about: its first parameter."""
    value = next(iter(step.parameters.values()))
    return value if isinstance(value, str) else ", ".join(value)


# --- names for the user


def join_words(items: Iterable[str]) -> str:
    """As in "a, b and c"."""
    *others, last = [str(item) for item in items]
    return f"{', '.join(others)} and {last}" if others else last


def describe_instance(instance: Raw) -> str:
    name = name_of(instance)
    return f"{name} ({instance['InstanceId']})" if name else str(instance["InstanceId"])


def describe_interface(interface: Raw) -> str:
    """An interface by who has it, as far as that is told."""
    owner = (interface.get("Attachment") or {}).get("InstanceId") or interface.get("Description")
    return f"{interface['NetworkInterfaceId']} of {owner}" if owner else str(interface["NetworkInterfaceId"])
