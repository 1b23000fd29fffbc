# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The EC2 calls that move an Elastic IP, and the routes of the subnets that use it, to another NAT node.

This module also writes two tags on the Elastic IP (see claim_tags.py). The "claim" is a lease that keeps the peer from
taking over during a network partition. The "mark" is a timestamp: a response that contains it cannot be older than it.
Failed calls raise ApiError.
"""

from __future__ import annotations

import random
import time
from functools import partial
from typing import TYPE_CHECKING, Callable, TypeVar

from _evernat_core.api import AdaptiveTimeout, ApiError, MonotonicClock, backoff, retry_api_call
from evernat.aws import responses
from evernat.resources.eip import claim_tags
from evernat.resources.eip.association import Association, associate, default_route
from evernat.state import managed
from evernat.util.prefetch import Prefetch

if TYPE_CHECKING:
    from xml.etree.ElementTree import Element

    from evernat.aws.ec2 import Ec2

Result = TypeVar("Result")

NO_ROUTE_MESSAGE = "no route defined"  # part of EC2's error message for replacing a missing route
PREFETCH_SECONDS = CALL_SECONDS = 3.0  # request timeouts
# The clock error that is tolerated in a claim's expiry time. EC2's own time is unknown until its first response.
MAX_SKEW_SECONDS = 2.0
MILLISECOND = 0.001
# While waiting for a mark to appear, pause between reads for 20% of the elapsed time, but for at least 0.2 s.
MIN_PAUSE_SECONDS, PAUSE_FRACTION = 0.2, 0.2
ATTEMPT_SECONDS = 1.5  # initial timeout for one attempt at an idempotent call
MIN_BACKOFF_SECONDS, MAX_BACKOFF_SECONDS = 0.05, 0.7  # backoff range in seconds; short, because NAT may be down
EAGER_TRIES = 8  # retry writing a claim this often before the backoff grows, as the peer may be about to read it


def retry_delay(times: int, rng: random.Random) -> float:
    """Return the seconds to wait after `times` consecutive failures of a call.

    EC2 throttles with a token bucket per account and action, refilled by a few tokens a second. Two nodes that retry
    the same action make about four calls a second.
    """
    return backoff(times, rng, MIN_BACKOFF_SECONDS, MAX_BACKOFF_SECONDS)


def eager_retry_delay(times: int, rng: random.Random) -> float:
    """Return a delay like `retry_delay`, but postpone its growth by EAGER_TRIES attempts."""
    return retry_delay(max(1, times - EAGER_TRIES), rng)


class Client:
    """A connection to EC2 for one Elastic IP. Not thread-safe."""

    def __init__(self, ec2: Ec2, allocation_id: str, call_time: AdaptiveTimeout | None = None) -> None:
        """Wrap an EC2 client. `call_time` carries over the adaptive timeout of an earlier connection."""
        self.ec2 = ec2
        self.allocation_id = allocation_id
        self._prefetch: Prefetch[Association] | None = None
        self._call_time = call_time or AdaptiveTimeout(ATTEMPT_SECONDS)
        self._random = random.Random()

    def prefetch_description(self) -> None:
        """Start the first `describe` in the background. The connection is busy until `describe` has returned."""
        self._prefetch = Prefetch(lambda: self._describe(PREFETCH_SECONDS))

    def describe(self, timeout: float) -> Association:
        prefetch, self._prefetch = self._prefetch, None
        return prefetch() if prefetch else self._describe(timeout)

    def describe_consistent(self, instance_id: str, timeout: float, is_patient: bool = True) -> Association:
        """Return a read that reflects every earlier write to the Elastic IP.

        Write a mark and poll until it appears, which takes as long as EC2's reads lag. Raise ApiError with the code
        DENIED if this node may not write the mark.

        instance_id: this node's.
        is_patient: False to fail on the first error instead of retrying.
        """
        attempt = self.call_with_retries if is_patient else self._try
        began, marked_at = time.monotonic(), time.time()
        attempt(partial(self.ec2.ask, claim_tags.mark(self.allocation_id, instance_id, marked_at)), timeout)
        while True:
            seen = attempt(self._describe, began + timeout - time.monotonic())
            age = claim_tags.age(seen.mark, instance_id, marked_at)
            if age is not None and age < MILLISECOND:  # our mark, or a newer one by another local process
                return seen
            waited = time.monotonic() - began
            until_next = max(MIN_PAUSE_SECONDS, waited * PAUSE_FRACTION)
            if waited + until_next >= timeout:
                raise ApiError("Timeout", f"for {timeout:.0f} s, EC2 returned only stale data")
            time.sleep(until_next)

    def call_with_retries(
        self,
        call: Callable[[float], Result],
        timeout: float,
        pause: Callable[[int, random.Random], float] = retry_delay,
    ) -> Result:
        """Retry an idempotent call until EC2 responds or time runs out. `call` receives the timeout of one attempt."""
        until = time.monotonic() + timeout
        return retry_api_call(
            lambda: self._try(call, until - time.monotonic()),
            MonotonicClock(),
            until,
            lambda times: pause(times, self._random),
        )

    def _try(self, call: Callable[[float], Result], timeout: float) -> Result:
        began = time.monotonic()
        try:
            result = call(min(self._call_time.seconds, timeout))
        except ApiError as error:
            self._call_time.failed(error)
            raise
        self._call_time.answered(time.monotonic() - began)
        return result

    def keep(self, interface_id: str, private_ip: str, timeout: float) -> bool:
        """Return whether the Elastic IP is still associated with this address, by associating it again.

        Unlike a read, a write is never stale: EC2 rejects it if the Elastic IP is associated elsewhere. An unassociated
        Elastic IP becomes associated here again.
        """
        try:
            self.call_with_retries(partial(self.associate, interface_id, private_ip), timeout)
        except ApiError as error:
            if not error.stale:
                raise
            return False
        return True

    def _describe(self, timeout: float) -> Association:
        """Read by filter: unfiltered calls share a smaller rate limit (EC2 developer guide, request throttling)."""
        wanted = {
            "Action": "DescribeAddresses",
            "Filter.1.Name": "allocation-id",
            "Filter.1.Value.1": self.allocation_id,
        }
        item = self.ec2.ask(wanted, timeout).find("./{*}addressesSet/{*}item")
        if item is None:
            raise ApiError("InvalidAllocationID.NotFound", f"there is no {self.allocation_id} in {self.ec2.region}")
        return _association(item)

    def disassociate(self, association_id: str, timeout: float) -> None:
        self.ec2.ask({"Action": "DisassociateAddress", "AssociationId": association_id}, timeout)

    def associate(self, interface_id: str, private_ip: str, timeout: float, from_other: bool = False) -> str:
        """Associate the Elastic IP if it is free or `from_other` is set. Return the association ID."""
        return responses.required(
            self.ec2.ask(associate(self.allocation_id, interface_id, private_ip, from_other), timeout), "associationId"
        )

    def put_route(self, table: str, interface_id: str, timeout: float) -> None:
        """Point a table's default route at an ENI. Create a missing route unless Terraform owns it."""
        end = time.monotonic() + timeout
        try:
            self.ec2.ask(default_route("ReplaceRoute", table, interface_id), timeout)
        except ApiError as error:
            if NO_ROUTE_MESSAGE not in error.message.lower() or not managed.may_create_routes():
                raise
            self.ec2.ask(default_route("CreateRoute", table, interface_id), end - time.monotonic())

    def claim(self, instance_id: str, seconds: float, timeout: float, each: float = CALL_SECONDS) -> None:
        """Claim the Elastic IP for `seconds`, to show the peer that this node is active. 0 releases the claim.

        each: the timeout of one attempt, in seconds.
        """

        def write(left: float) -> None:
            until = self.now() + seconds if seconds else 0.0
            self.ec2.ask(claim_tags.write(self.allocation_id, instance_id, until), min(each, left))

        end = time.monotonic() + timeout
        while True:
            assumed = self.ec2.clock_error
            self.call_with_retries(write, end - time.monotonic(), eager_retry_delay)
            if not seconds or abs(self.ec2.clock_error - assumed) <= MAX_SKEW_SECONDS:
                return

    def now(self) -> float:
        """Return the epoch time, corrected to EC2's clock once EC2 has responded."""
        return time.time() + self.ec2.clock_error


def _association(item: Element) -> Association:
    def text(name: str) -> str:
        return (item.findtext("{*}" + name) or "").strip()

    tags = {tag.findtext("{*}key"): tag.findtext("{*}value") or "" for tag in item.findall("./{*}tagSet/{*}item")}
    return Association(
        text("allocationId"),
        text("associationId"),
        text("networkInterfaceId"),
        text("privateIpAddress"),
        text("instanceId"),
        tags.get(claim_tags.CLAIM_TAG_KEY, ""),
        tags.get(claim_tags.MARK_TAG_KEY, ""),
    )
