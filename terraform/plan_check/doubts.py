# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the changes that take an address or an ENI, or stop an instance, without the plan showing whose it is.

An ID that is known only after `apply` is usually that of a new resource, which no client uses yet. But a data source
or a terraform_data can also relay the ID of an existing one.
"""

from __future__ import annotations

import functools
import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from plan_check import claims, servers
from plan_check.clusters import is_of_cluster
from plan_check.plan import INSTANCE_TYPES, Change, Plan, holder_of


class Kind(NamedTuple):
    """A kind of ID: its pattern, and the resource types that create it."""

    pattern: str
    types: tuple[str, ...]


ADDRESS = Kind(r"\beipalloc-", ("aws_eip",))
SERVER = Kind(r"\b(eni|i)-", ("aws_network_interface", *INSTANCE_TYPES))
RECEIVER_ARGUMENTS = ("instance", "instance_id", "network_interface", "network_interface_id")


class Doubt(NamedTuple):
    """A change that could affect any NAT. It has either an unknown argument, or an address outside the state."""

    change: Change
    argument: str = ""
    address: str = ""


@functools.cache
def doubts(plan: Plan) -> list[Doubt]:
    found = []
    for change in plan.pending():
        if change.remains and not is_of_cluster(plan, change):
            found += [Doubt(change, argument=name) for name in _doubtful_arguments(plan, change)]
            found += _foreign_addresses(plan, change)
    return found


@functools.cache
def is_relayed(plan: Plan, kind: Kind) -> bool:
    """Return whether something outside the clusters can supply an existing ID of this kind during `apply`."""
    reads = (each for each in plan.deferred_reads if each.type.removesuffix("s") in kind.types)
    stores = (
        each
        for each in plan.pending()
        if each.type in ("terraform_data", "null_resource", "time_sleep")
        if re.search(kind.pattern, json.dumps(each.after))
    )
    return any(not is_of_cluster(plan, each) for each in (*reads, *stores))


def _foreign_addresses(plan: Plan, change: Change) -> Iterator[Doubt]:
    """Yield an association whose address the state does not show. No other resource can take one that is in use."""
    if change.type != "aws_eip_association":
        return
    addresses = claims.addresses(change)
    if addresses and not any(each in servers.holders(plan) for each in addresses):
        yield Doubt(change, address=max(addresses))


def _doubtful_arguments(plan: Plan, change: Change) -> Iterator[str]:
    for name, kind in _unknown_ids(change):
        if not _creates(plan, kind) or _has_other_source(plan, change, name, kind):
            yield name
    if change.type in ("aws_eip", "aws_eip_association") and not (change.is_created and holder_of(change.after)):
        # These arguments are also unknown if they are not set.
        for name in RECEIVER_ARGUMENTS:
            is_unknown = name not in change.after and plan.references(change, name)
            if is_unknown and _has_other_source(plan, change, name, SERVER):
                yield name


def _unknown_ids(change: Change) -> Iterator[tuple[str, Kind]]:
    """Yield the arguments that are certainly set, to an ID that is known only after `apply`."""
    after = change.after
    if change.type == "aws_eip_association" and change.is_created and not claims.addresses(change):
        yield "allocation_id", ADDRESS
    if change.type in ("aws_nat_gateway", "aws_nat_gateway_eip_association") and change.unknown.get("allocation_id"):
        yield "allocation_id", ADDRESS
    if change.type == "aws_network_interface_attachment" and "network_interface_id" not in after:
        yield "network_interface_id", SERVER
    if claims.stops_instance(change) and "instance_id" not in after:
        yield "instance_id", SERVER
    if change.type in claims.LAUNCHING_TYPES:
        for name in claims.INTERFACE_BLOCKS:
            if any("network_interface_id" not in block for block in after.get(name) or ()):
                yield name, SERVER


def _has_other_source(plan: Plan, change: Change, argument: str, kind: Kind) -> bool:
    """Return whether an unknown ID may come from anything but a new resource. The plan does not show local values."""
    sources = {each.partition(".")[0] for each in plan.references(change, argument, "network_interface_id")}
    sources -= {"count", "each", "local", "module", "path", "terraform", "var"}
    if sources:
        return not sources <= {*kind.types}
    return is_relayed(plan, kind)


@functools.cache
def _creates(plan: Plan, kind: Kind) -> bool:
    return any(each.is_created and not is_of_cluster(plan, each) for each in plan.of_type(*kind.types))
