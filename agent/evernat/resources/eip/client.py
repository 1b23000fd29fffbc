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

from _evernat_core.api import ApiError, MonotonicClock, backoff, retry_api_call
from evernat.aws import responses
from evernat.aws.filters import all_pages, filtered_call
from evernat.aws.hedging import Unhedged
from evernat.resources.eip import claim_tags, routes
from evernat.resources.eip.association import Association, associate
from evernat.resources.eip.last_known import LastKnown
from evernat.state import cutover, managed
from evernat.util.prefetch import Prefetch

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from xml.etree.ElementTree import Element

    from evernat.aws.ec2 import Ec2
    from evernat.aws.hedging import HedgedEc2
    from evernat.resources.eip.routes import Route, Target

Result = TypeVar("Result")

ASSOCIATION_ID_PREFIX = "eipassoc-"
CALL_SECONDS = 30.0  # timeout of one call. It can be long, because a lost request is repeated sooner (hedging.py).
# The timeout of a move's write, unless all calls are slow. An abandoned write still arrives, and can undo a later one.
WRITE_SECONDS = 10.0
RETRY_SECONDS = 6.0  # how long a call is retried after transient errors
WITHDRAWAL_SECONDS = 12.0  # timeout for withdrawing a claim, which has expired by then
ROUTE_SECONDS = 5.0  # a route is written only this soon after EC2 has confirmed the association
# The clock error that is tolerated in a claim's expiry time. EC2's own time is unknown until its first response.
MAX_SKEW_SECONDS = 2.0
MILLISECOND = 0.001
# While waiting for a mark to appear, pause between reads for 20% of the elapsed time, but for at least 0.2 s.
MIN_PAUSE_SECONDS, PAUSE_FRACTION = 0.2, 0.2
# After this long, an older mark of this node is less likely a stale read than a write that arrived out of order.
REORDERED_SECONDS = 3.0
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
    """The EC2 calls about one Elastic IP. Thread-safe if `ec2` is."""

    def __init__(self, ec2: Ec2 | HedgedEc2, allocation_id: str) -> None:
        self.ec2 = ec2
        self.allocation_id = allocation_id
        self._last_known = LastKnown(allocation_id)
        self._prefetch: Prefetch[Association] | None = None
        self._random = random.Random()

    def prefetch_description(self) -> None:
        """Start the first `describe` in the background."""
        self._prefetch = Prefetch(lambda: self._describe(CALL_SECONDS))

    def describe(self, timeout: float) -> Association:
        prefetch, self._prefetch = self._prefetch, None
        return prefetch() if prefetch else self._describe(timeout)

    def describe_consistent(self, instance_id: str, timeout: float) -> Association:
        """Return a read that reflects every earlier write to the Elastic IP.

        Write a mark and poll until it appears, which takes as long as EC2's reads lag. Raise ApiError with
        UNAUTHORIZED_CODE if this node, whose ID is `instance_id`, may not write the mark.
        """
        end, marked_at = time.monotonic() + timeout, time.time()
        mark = claim_tags.mark(self.allocation_id, instance_id, marked_at)
        self.ask(mark, timeout)
        written = time.monotonic()
        replaced_marks = set()
        while True:
            lag = time.monotonic() - written  # excludes the latency of the read, which is not staleness
            seen = self.call_with_retries(self._describe, end - time.monotonic())
            age = claim_tags.age(seen.mark, instance_id, marked_at)
            if age is not None and age < MILLISECOND:  # our mark, or a newer one by another local process
                return seen
            pause = max(MIN_PAUSE_SECONDS, lag * PAUSE_FRACTION)
            if lag >= responses.STALE_SECONDS or time.monotonic() + pause >= end:
                raise ApiError("Timeout", f"for {lag:.0f} s, EC2 returned only stale data")
            is_peers = age is None
            may_be_overwritten = bool(seen.mark) and (is_peers or lag >= REORDERED_SECONDS)
            if may_be_overwritten and seen.mark not in replaced_marks:
                replaced_marks.add(seen.mark)
                self.ask(mark, end - time.monotonic())
            else:
                time.sleep(pause)

    def call_with_retries(
        self,
        call: Callable[[float], Result],
        timeout: float = CALL_SECONDS,
        pause: Callable[[int, random.Random], float] = retry_delay,
    ) -> Result:
        """Make an idempotent call, and retry transient errors. `call` receives the timeout of one attempt."""
        began = time.monotonic()
        return retry_api_call(
            lambda: call(min(CALL_SECONDS, began + timeout - time.monotonic())),
            MonotonicClock(),
            began + min(RETRY_SECONDS, timeout),
            lambda times: pause(times, self._random),
        )

    def ask(self, parameters: Mapping[str, str], timeout: float = CALL_SECONDS) -> Element:
        """Call any idempotent API action, with retries."""
        return self.call_with_retries(partial(self.ec2.ask, parameters), timeout)

    def keep(self, interface_id: str, private_ip: str, timeout: float = CALL_SECONDS) -> bool:
        """Return whether the Elastic IP is still associated with this address, by associating it again.

        Unlike a read, a write is never stale: EC2 rejects it if the Elastic IP is associated elsewhere. An unassociated
        Elastic IP becomes associated here again. EC2 may also reject it for the present target, so a rejection counts
        only once the association that it names is known. If reads do not show that in time, the rejection is raised.
        """
        end = time.monotonic() + timeout
        try:
            self.call_with_retries(partial(self.associate, interface_id, private_ip), timeout)
        except ApiError as error:
            if not error.stale:
                raise
            try:
                return self._locate(error, interface_id, end) == (interface_id, private_ip)
            except ApiError as cause:
                raise error from cause
        return True

    def _locate(self, rejection: ApiError, author: str, end: float) -> tuple[str, str]:
        """Return the ENI and private address of the association that has caused a rejection."""
        words = (word.strip(".,'") for word in rejection.message.split())
        named = next((word for word in words if word.startswith(ASSOCIATION_ID_PREFIX)), "")
        if address := self._last_known.addresses().get(named):
            return address
        if not named:
            seen = self.describe_consistent(author, end - time.monotonic())
            return seen.interface_id, seen.private_ip
        began = time.monotonic()
        while (seen := self.call_with_retries(self._describe, end - time.monotonic())).association_id != named:
            pause = max(MIN_PAUSE_SECONDS, (time.monotonic() - began) * PAUSE_FRACTION)
            if time.monotonic() + pause >= min(end, began + RETRY_SECONDS):  # it may also have ended since
                raise ApiError("Timeout", f"EC2 does not show {named}")
            time.sleep(pause)
        return seen.interface_id, seen.private_ip

    def _describe(self, timeout: float) -> Association:
        wanted = filtered_call("DescribeAddresses", {"allocation-id": [self.allocation_id]})
        item = self.ec2.ask(wanted, timeout).find("./{*}addressesSet/{*}item")
        if item is None:
            raise ApiError("InvalidAllocationID.NotFound", f"there is no {self.allocation_id} in {self.ec2.region}")
        seen = _association(item)
        self._last_known.set_bypassed(routes.BYPASS_TAG in _tags(item))
        self._last_known.add_association(seen.association_id, seen.interface_id, seen.private_ip)
        return seen

    def is_replaced(self, interface_id: str, private_ip: str) -> bool:
        """Return whether another Elastic IP is associated with this private address."""
        wanted = filtered_call("DescribeAddresses", {"network-interface-id": [interface_id]})
        items = self.ask(wanted).findall("./{*}addressesSet/{*}item")
        return any(
            each.leads_to(interface_id, private_ip) and each.allocation_id != self.allocation_id
            for each in map(_association, items)
        )

    def read_routes(self, tables: Sequence[str], timeout: float = CALL_SECONDS) -> dict[Route, Target]:
        """Return the default and NAT64 routes of all client route tables, and store them as the last known state."""
        if not tables:
            return {}
        end = time.monotonic() + timeout
        call = filtered_call("DescribeRouteTables", {"route-table-id": tables})
        response = all_pages(lambda page_call: self.ask(page_call, end - time.monotonic()), call)
        targets = routes.parse(response, tables)
        pending = cutover.pending()  # these are about to change
        self._last_known.set_targets({route: each for route, each in targets.items() if route.table not in pending})
        return targets

    def disassociate(self, association_id: str, timeout: float) -> None:
        self.ec2.ask(Unhedged(Action="DisassociateAddress", AssociationId=association_id), timeout)

    def associate(self, interface_id: str, private_ip: str, timeout: float, from_other: bool = False) -> str:
        """Associate the Elastic IP if it is free or `from_other` is set. Return the association ID."""
        return self._associate(associate(self.allocation_id, interface_id, private_ip, from_other), timeout)

    def reassociate(self, interface_id: str, private_ip: str, timeout: float) -> str:
        """Take the Elastic IP from wherever it is, with a request that is sent only once. Return the association ID."""
        call = Unhedged(associate(self.allocation_id, interface_id, private_ip, from_other=True))
        return self._associate(call, timeout)

    def _associate(self, call: Mapping[str, str], timeout: float) -> str:
        association_id = responses.required(self.ec2.ask(call, timeout), "associationId")
        self._last_known.add_association(association_id, call["NetworkInterfaceId"], call["PrivateIpAddress"])
        return association_id

    def put_route(self, route: Route, interface_id: str, timeout: float) -> None:
        """Point a route at an ENI.

        A missing route stays missing if Terraform owns it, or if it is for NAT64, which may be about to be turned off.
        """
        end = time.monotonic() + timeout
        try:
            self.ec2.ask(routes.write(route, interface_id), timeout)
        except ApiError as error:
            if not routes.is_missing(error) or not (route.is_nat64 or managed.may_create_routes()):
                raise
            if not route.is_nat64:
                self.ec2.ask(routes.write(route, interface_id, "CreateRoute"), end - time.monotonic())

    def claim(self, instance_id: str, seconds: float) -> None:
        """Claim the Elastic IP for `seconds`, to show the peer that this node is active. 0 withdraws the claim."""
        if not seconds:  # not retried, because it could overwrite a later claim
            self.ec2.ask(claim_tags.write(self.allocation_id, instance_id, 0.0), WITHDRAWAL_SECONDS)
            return

        def write(timeout: float) -> None:
            self.ec2.ask(claim_tags.write(self.allocation_id, instance_id, self.now() + seconds), timeout)

        for _unused in range(2):  # the first response reveals a wrong local clock
            assumed = self.ec2.clock_error
            self.call_with_retries(write, pause=eager_retry_delay)
            if abs(self.ec2.clock_error - assumed) <= MAX_SKEW_SECONDS:
                return

    def now(self) -> float:
        """Return the epoch time, corrected to EC2's clock once EC2 has responded."""
        return time.time() + self.ec2.clock_error


def _tags(item: Element) -> dict[str | None, str]:
    return {tag.findtext("{*}key"): tag.findtext("{*}value") or "" for tag in item.findall("./{*}tagSet/{*}item")}


def _association(item: Element) -> Association:
    def text(name: str) -> str:
        return (item.findtext("{*}" + name) or "").strip()

    tags = _tags(item)
    return Association(
        text("allocationId"),
        text("associationId"),
        text("networkInterfaceId"),
        text("privateIpAddress"),
        text("instanceId"),
        tags.get(claim_tags.CLAIM_TAG_KEY, ""),
        tags.get(claim_tags.MARK_TAG_KEY, ""),
    )
