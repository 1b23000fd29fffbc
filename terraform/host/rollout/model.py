# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records that the NAT instances of a Terraform cluster exchange through its S3 bucket, and keep on disk."""

from __future__ import annotations

import dataclasses
import hashlib
import json
from dataclasses import dataclass, field
from typing import Any, TypeVar

Json = dict[str, Any]
# An ordered list of the cluster's nodes. Each has a name and a node_id. With Elastic IP failover, each also has the
# allocation_id of its own Elastic IP, and one private address for every Elastic IP that it can hold.
Layout = list[Json]
Record = TypeVar("Record")

ACTIVE, STANDBY = "active", "standby"  # roles of a node
# Lifecycle states of an instance in its Auto Scaling group.
IN_SERVICE, PENDING_WAIT, TERMINATING = "InService", "Pending:Wait", "Terminating"
CHECKED, PREPARED, APPLIED = 1, 2, 3  # stages of a change that all instances apply together


@dataclass(frozen=True)
class Config:
    """One version of pair.json, the cluster configuration that rollout.tf writes to the bucket."""

    revision: str  # hash of the file's content
    version: str  # S3 version ID of the file
    variables: Json  # Ansible role variables
    collection_version: str  # S3 version ID of the code archive, collection.json.gz
    vpc_id: str
    groups: dict[str, str]  # Auto Scaling group names, by node name
    hook: str  # name of the launch lifecycle hook
    launch: Json  # Terraform inputs whose change requires a new instance, such as the AMI
    instance_types: list[str]
    image_is_pinned: bool  # whether the user has set image_id
    timeout: float  # seconds for which `terraform apply` waits, or 0
    shared_client_cidrs: list[str] = field(default_factory=list)  # client networks of every zone
    take_over: bool = False  # the cluster may take its Elastic IPs from another NAT
    hand_over: bool = False  # another NAT is replacing the cluster

    @property
    def hosts(self) -> list[str]:
        return sorted(self.groups)


def parse_config(body: bytes, version: str) -> Config | None:
    """Return the configuration, or None if an earlier version of the module wrote it."""
    document = json.loads(body)
    if "rollout" not in document:
        return None
    rollout = {**document["rollout"], "collection_version": document["rollout"]["collection_version"] or ""}
    known = {each.name for each in dataclasses.fields(Config)}  # a later release may add options
    options = {name: value for name, value in document.get("options", {}).items() if name in known}
    return Config(short_hash(body), version, document["evernat_hosts"]["vars"], **rollout, **options)


@dataclass(frozen=True)
class Target:
    """A configuration, completed with the order of the nodes and with what the VPC routes to the cluster."""

    config: Config
    variables: Json
    layout: Layout

    @property
    def digest(self) -> str:
        """A hash of everything that the playbook depends on."""
        return short_hash(json.dumps([self.variables, self.config.collection_version], sort_keys=True).encode())


@dataclass
class Report:
    """hosts/NAME.json: the state of one instance, for its peers and for people."""

    instance_id: str = ""
    updated: str = ""  # ISO 8601 time of publication
    role: str = ""  # ACTIVE, STANDBY or empty
    lifecycle: str = ""  # state in the Auto Scaling group
    could_take_over: bool = False
    activity: str = ""  # the current step, or the reason for waiting
    in_step: bool = False  # whether a step is running
    problems: list[str] = field(default_factory=list)
    applied: str = ""  # the last revision that was applied
    failed: str = ""  # the revision that could not be applied
    output: str = ""  # of the failed command
    outdated: list[str] = field(default_factory=list)  # why the instance is to be replaced
    digest: str = ""  # of the applied target, and empty while a change is incomplete
    collection: str = ""  # S3 version ID of the applied code archive
    layout: Layout = field(default_factory=list)  # empty until the instance has joined
    stage: int = 0  # the last completed stage of a change that all instances apply together, or 0
    stage_of: str = ""  # the revision that `stage` refers to
    expires: float = 0.0  # Unix time after which the instance counts as gone
    status: Json = field(default_factory=dict)  # of `evernat status --json`

    def is_busy(self) -> bool:
        """Return whether the instance is in a step that takes a while, or is being replaced."""
        return self.in_step or self.lifecycle == TERMINATING

    def progress(self, target: Target) -> int:
        """Return the last stage that the instance has completed on its way to the target."""
        if self.applied == target.config.revision and self.layout == target.layout:
            return APPLIED
        return self.stage if self.stage_of == target.config.revision else 0


@dataclass(frozen=True)
class LastGood:
    """hosts/last-good.json: the last configuration that all instances have applied."""

    version: str = ""  # S3 version ID of pair.json
    layout: Layout = field(default_factory=list)
    route_table_ids: list[str] = field(default_factory=list)  # those that have been routed to the cluster


@dataclass(frozen=True)
class Members:
    """members.json: the nodes that the cluster is to have. Terraform writes it at the start of an `apply`."""

    names: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Attempt:
    """attempt.json: where to find the waits of the latest `apply`."""

    stack_prefix: str = ""
    receipt: str = ""  # key of the Receipt


@dataclass(frozen=True)
class Receipt:
    """The object that Terraform writes when both waits have succeeded, and deletes before it waits again."""

    stack_ids: list[str] = field(default_factory=list)  # those in Terraform's state


@dataclass(frozen=True)
class Failure:
    """hosts/failed.json: the last revision that an instance could not apply."""

    revision: str = ""
    attempt: str = ""  # ID of the CloudFormation stack that was waiting, which identifies the `terraform apply`
    host: str = ""
    reason: str = ""


@dataclass(frozen=True)
class WaitCondition:
    """A CloudFormation wait condition by which `terraform apply` waits for the instances."""

    stack_id: str
    is_open: bool  # whether the condition still waits for signals
    has_failed: bool
    url: str  # presigned URL that receives the signals
    since: float  # Unix time of the last status change


def short_hash(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:12]


def load(kind: type[Record], text: bytes | str) -> Record:
    """Return a record with those values of a JSON object that have the right type. The rest keeps its defaults."""
    try:
        values = dict(json.loads(text))
    except (ValueError, TypeError):
        values = {}
    defaults = vars(kind())
    return kind(**{name: values[name] for name, default in defaults.items() if type(values.get(name)) is type(default)})


def dump(record: Any) -> bytes:
    return json.dumps(dataclasses.asdict(record), indent=2).encode()
