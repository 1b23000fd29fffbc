# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that EC2 would allow this node to take over an Elastic IP, by sending each write with DryRun.

This finds missing IAM permissions before a failover. The OCF action `validate-all` and a periodic check both use it.
"""

from __future__ import annotations

import random
import time
from typing import TYPE_CHECKING

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError, MonotonicClock, backoff, retry_api_call
from evernat.aws import denials
from evernat.resources.eip import claim_tags, routes
from evernat.resources.eip.association import Association, associate
from evernat.resources.eip.routes import NAT64_PREFIX, Route
from evernat.state import managed, nat64
from evernat.util import parallel

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from evernat.aws.ec2 import Ec2
    from evernat.aws.hedging import HedgedEc2
    from evernat.resources.eip.client import Client
    from evernat.resources.eip.routes import Target

# The nodes use tags to communicate during a network partition. A failover works without tags, so a denial of this
# action is reported separately, with the warning below.
TAG_ACTION = "CreateTags"
TAGS_DENIED_WARNING = "in a network partition, a node may detect late or never that its peer is active"
CALLS_PER_THREAD = 6  # more dry runs are made concurrently, so that they take the same time for any number of tables


def takeover_refusals(
    client: Client, seen: Association, interface_id: str, private_ip: str, tables: Sequence[str], timeout: float
) -> dict[str, ApiError]:
    """Dry-run a takeover's `calls`, and return the errors like `refused`. Start again if the Elastic IP has moved."""
    end = time.monotonic() + timeout

    def dry_run(association_id: str) -> dict[str, ApiError]:
        wanted = calls(Association(seen.allocation_id, association_id), interface_id, private_ip, tables)
        return refused(client.ec2, wanted, end - time.monotonic())

    return denials.repeat_if_moved(
        dry_run,
        lambda errors: fatal_codes(errors) == {"DisassociateAddress": UNAUTHORIZED_CODE},
        seen.association_id,
        lambda: client.describe(end - time.monotonic()).association_id,
        timeout,
    )


def fatal_codes(errors: Mapping[str, ApiError]) -> dict[str, str]:
    """Return the error codes of the rejected calls that a failover needs, by the name of the call."""
    return {name: error.code for name, error in errors.items() if not name.startswith(TAG_ACTION)}


def calls(seen: Association, interface_id: str, private_ip: str, tables: Sequence[str]) -> list[Mapping[str, str]]:
    """Return the writes that a failover or a network partition may need.

    `seen` is the Elastic IP's current association, and `tables` holds the IDs of the client route tables.
    DescribeAddresses needs no dry run, because the caller has already called it to get `seen`.
    """
    disassociate = {"Action": "DisassociateAddress", "AssociationId": seen.association_id}
    actions = ("ReplaceRoute", "CreateRoute") if managed.may_create_routes() else ("ReplaceRoute",)
    return [
        *([disassociate] if seen.association_id else []),
        associate(seen.allocation_id, interface_id, private_ip),
        *(routes.write(Route(table), interface_id, action) for table in tables for action in actions),
        claim_tags.write(seen.allocation_id, "", 0),  # the tag by which a node announces that it is active
        claim_tags.mark(seen.allocation_id, "", 0),  # a timestamp tag that reveals out-of-date EC2 responses
    ]


def refused(ec2: Ec2 | HedgedEc2, wanted: Sequence[Mapping[str, str]], timeout: float) -> dict[str, ApiError]:
    """Send each call in `wanted` as a dry run, and return the errors by the name of the rejected call.

    The tags share one call, and are tried separately only if it is rejected. Raise ApiError if EC2 is unreachable or
    busy. `ec2` must be thread-safe.
    """
    end = time.monotonic() + timeout
    tags = [call for call in wanted if call["Action"] == TAG_ACTION]
    errors = _send(ec2, [call for call in wanted if call not in tags], end)
    if _send(ec2, [_merge_tags(tags)], end):
        errors.update(_send(ec2, tags, end))
    return errors


def nat64_refusal(
    client: Client,
    interface_id: str,
    tables: Sequence[str],
    timeout: float,
    known: Mapping[Route, Target] | None = None,
) -> str:
    """Return why a failover would leave the NAT64 routes behind, or "". Raise ApiError like `refused`.

    known: the routes, if the caller has just read them.
    """
    if not (tables and nat64.is_on()):
        return ""
    end = time.monotonic() + timeout
    try:
        targets = known or client.read_routes(tables, timeout)
    except ApiError as error:
        if error.lost or error.busy:
            raise
        errors = {"DescribeRouteTables": error}
    else:
        owned = routes.leading_to(targets, tables, NAT64_PREFIX, nat64.interfaces())
        errors = _send(client.ec2, [routes.write(route, interface_id) for route in owned], end)
    return f"a failover to this node would not move {NAT64_PREFIX}: {format_refusals(errors)}" if errors else ""


def _merge_tags(tags: Sequence[Mapping[str, str]]) -> dict[str, str]:
    """Combine calls that each write one tag of the same resource."""
    return {
        name.replace("Tag.1.", f"Tag.{number}."): value
        for number, call in enumerate(tags, 1)
        for name, value in call.items()
    }


def _send(ec2: Ec2 | HedgedEc2, wanted: Sequence[Mapping[str, str]], end: float) -> dict[str, ApiError]:
    errors: dict[str, ApiError] = {}
    batches = parallel.batches(wanted, CALLS_PER_THREAD)

    def is_retryable(error: ApiError) -> bool:
        return error.busy and len(batches) > 1  # so many calls can use up EC2's rate limit by themselves

    def send(parameters: Mapping[str, str]) -> None:
        try:
            retry_api_call(
                lambda: ec2.dry_run(parameters, end - time.monotonic()),
                MonotonicClock(),
                end,
                lambda times: backoff(times, random.Random()),
                is_retryable,
            )
        except ApiError as error:
            if error.lost or error.busy:
                raise
            errors.setdefault(_name(parameters), error)

    def send_all(batch: Sequence[Mapping[str, str]]) -> None:
        for parameters in batch:
            send(parameters)

    parallel.for_each(send_all, batches)
    return errors


def format_refusals(errors: Mapping[str, ApiError]) -> str:
    """Format the errors as one message. Missing IAM permissions share a cause and are grouped."""
    denied = {name: error for name, error in errors.items() if error.code == UNAUTHORIZED_CODE}
    permissions = f"its role may not call {', '.join(denied)}: {next(iter(denied.values())).message}" if denied else ""
    others = (f"EC2 would refuse {name}: {error}" for name, error in errors.items() if name not in denied)
    return "; ".join(filter(None, (permissions, *others)))


def _name(parameters: Mapping[str, str]) -> str:
    """Return the action name and the tag key, if any: a policy may allow one tag but not the other."""
    tag = parameters.get("Tag.1.Key")
    return f"{parameters['Action']} ({tag})" if tag else parameters["Action"]
