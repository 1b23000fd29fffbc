# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reuse the VPC's route tables and subnets while a cluster is settled, because each read is a CloudTrail event.

Changes are still found, from sources that cost nothing: a new CIDR block from the instance metadata, and a failover or
a changed route from `evernat status`. Only a cluster whose clients are the routed subnets keeps polling.
"""

from __future__ import annotations

import json
import time
from dataclasses import dataclass, field
from ipaddress import IPv6Network
from pathlib import Path

from rollout import clients, nat64
from rollout.clients import Vpc
from rollout.cloud import Cloud
from rollout.model import Config, Json, dump, load
from rollout.node import Node, write_atomically

CACHE_FILE = Path("/run/evernat-apply/vpc.json")
MAX_AGE_SECONDS = 86400.0


@dataclass(frozen=True)
class Snapshot:
    situation: str = ""  # in which it was read
    read_at: float = 0.0  # Unix time
    tables: list[Json] = field(default_factory=list)
    subnets: list[Json] = field(default_factory=list)


def read(cloud: Cloud, node: Node, config: Config, status: Json, is_settled: bool) -> Vpc:
    """Return the VPC, with only the calls that the situation needs. Raises ServiceError."""
    saved = load(Snapshot, CACHE_FILE.read_bytes()) if is_settled and CACHE_FILE.exists() else Snapshot()
    known, situation = Vpc(saved.tables, saved.subnets), _situation(config, status)
    is_valid = saved.situation == situation and 0 <= time.time() - saved.read_at < MAX_AGE_SECONDS
    if is_valid and not _must_poll_tables(config, known) and _has_same_blocks(config, known, node):
        return known
    current = Vpc(cloud.route_tables(config.vpc_id), saved.subnets)
    if is_valid and not _must_read_subnets(config, current):
        snapshot = Snapshot(situation, saved.read_at, [*current.tables], saved.subnets)
    else:
        snapshot = Snapshot(situation, time.time(), [*current.tables], cloud.subnets(config.vpc_id))
    write_atomically(CACHE_FILE, dump(snapshot))
    return Vpc(snapshot.tables, snapshot.subnets)


def _situation(config: Config, status: Json) -> str:
    """Return a text that changes with the revision, the active nodes and the cluster's problems."""
    active = [each["holder"] for each in status.get("services") or ()]
    return json.dumps([config.revision, active, sorted(each["kind"] for each in status.get("troubles") or ())])


def _has_same_blocks(config: Config, vpc: Vpc, node: Node) -> bool:
    """Return whether the instance metadata lists the known CIDR blocks."""
    if {*vpc.cidrs()} != {*node.vpc_cidrs()}:
        return False
    if not clients.has_nat64(config.variables):
        return True
    return {*map(IPv6Network, vpc.ipv6_cidrs())} == {*map(IPv6Network, node.vpc_cidrs("ipv6"))}


def _must_poll_tables(config: Config, vpc: Vpc) -> bool:
    """Return whether a change that matters could go unreported: the agents check only the routes that they have."""
    serves_subnets = clients.depends_on_subnets(config.variables) or nat64.depends_on_subnets(config.variables)
    return bool(clients.unrouted(config.variables, vpc)) or config.hand_over or serves_subnets


def _must_read_subnets(config: Config, vpc: Vpc) -> bool:
    """Return whether a served table may have an unknown subnet. The main table does not list its subnets."""
    if nat64.depends_on_subnets(config.variables):  # a known subnet can get an IPv6 CIDR block at any time
        return True
    targets, own = vpc.default_targets(), clients.interface_ids(config.variables)
    served = {*clients.route_table_ids(config.variables), *(table for table in targets if targets[table] in own)}
    known = {subnet["SubnetId"] for subnet in vpc.subnets}
    return any(
        association.get("Main") == "true" or association.get("SubnetId") not in {None, *known}
        for table in vpc.tables
        if table["RouteTableId"] in served
        for association in table.get("Associations") or ()
    )
