# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The data that the instances exchange through the bucket, and keep on disk."""

from __future__ import annotations

import dataclasses
import hashlib
import json
from dataclasses import dataclass, field
from typing import Any, TypeVar

Json = dict[str, Any]
# The nodes in the cluster's order. Each has a name and a node_id. With an instance per zone, it also has its
# allocation_id, and its private address for each egress IP that it can serve.
Layout = list[Json]
Record = TypeVar("Record")

ACTIVE, STANDBY = "active", "standby"
IN_SERVICE, WAITING, TERMINATING = "InService", "Pending:Wait", "Terminating"  # states in an Auto Scaling group
CHECKED, PREPARED, APPLIED = 1, 2, 3  # stages of a change that all instances apply together


@dataclass(frozen=True)
class Config:
    """One version of pair.json. rollout.tf writes it."""

    revision: str
    version: str
    variables: Json
    collection_version: str
    vpc_id: str
    groups: dict[str, str]
    hook: str
    launch: Json
    instance_types: list[str]
    image_is_pinned: bool
    timeout: float  # seconds for which apply waits, or 0

    @property
    def hosts(self) -> list[str]:
        return sorted(self.groups)


def parse_config(body: bytes, version: str) -> Config | None:
    """Return the configuration, or None if an earlier version of the module wrote it."""
    document = json.loads(body)
    if "rollout" not in document:
        return None
    rollout = {**document["rollout"], "collection_version": document["rollout"]["collection_version"] or ""}
    return Config(short_hash(body), version, document["evernat_hosts"]["vars"], **rollout)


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
    updated: str = ""
    role: str = ""
    lifecycle: str = ""
    could_take_over: bool = False
    activity: str = ""
    in_step: bool = False
    problems: list[str] = field(default_factory=list)
    applied: str = ""  # a revision
    failed: str = ""  # a revision
    output: str = ""  # of the failed command
    outdated: list[str] = field(default_factory=list)  # why the instance is to be replaced
    digest: str = ""  # of the applied target, and empty while a change is incomplete
    layout: Layout = field(default_factory=list)  # empty until the instance has joined
    stage: int = 0
    stage_of: str = ""  # a revision
    expires: float = 0.0  # after this time, the instance counts as gone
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

    version: str = ""  # of pair.json
    layout: Layout = field(default_factory=list)
    route_table_ids: list[str] = field(default_factory=list)  # those that have been routed to the cluster


@dataclass(frozen=True)
class Failure:
    """hosts/failed.json: the last revision that an instance could not apply."""

    revision: str = ""
    attempt: str = ""  # the ID of the stack that was waiting
    host: str = ""
    reason: str = ""


@dataclass(frozen=True)
class Wait:
    """A CloudFormation wait condition by which `terraform apply` waits for the instances."""

    stack_id: str
    is_open: bool
    has_failed: bool
    url: str
    since: float


def short_hash(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:12]


def load(kind: type[Record], text: bytes | str) -> Record:
    """Return a record with those values of a JSON object that have the right type. The rest keeps its defaults."""
    try:
        found = dict(json.loads(text))
    except (ValueError, TypeError):
        found = {}
    defaults = vars(kind())
    return kind(**{name: found[name] for name, default in defaults.items() if type(found.get(name)) is type(default)})


def dump(record: Any) -> bytes:
    return json.dumps(dataclasses.asdict(record), indent=2).encode()
