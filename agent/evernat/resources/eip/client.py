# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Elastic IP and the clients' routes in EC2: a call for each thing that a move needs. Raises ApiError."""

from __future__ import annotations

import random
import time
from functools import partial
from typing import TYPE_CHECKING, Callable, TypeVar

from _evernat_core.api import ApiError, CallTime, MonotonicClock, ask_again, backoff
from evernat.aws import responses
from evernat.resources.eip import claim_tags
from evernat.resources.eip.association import Association, associate, default_route
from evernat.state import managed
from evernat.util.prefetch import Prefetch

if TYPE_CHECKING:
    from xml.etree.ElementTree import Element

    from evernat.aws.ec2 import Ec2

Result = TypeVar("Result")

NO_ROUTE = "no route defined"  # in EC2's refusal to replace a route that is not there
EARLY_SECONDS = CALL_SECONDS = 3.0
CLOCK_SECONDS = 2.0  # by which a claim may end too soon or too late. EC2's clock is known once it has answered
MILLISECOND = 0.001
FIRST_PAUSE, PAUSE_SHARE = 0.2, 0.2  # between two looks for a mark: seconds, then of the time that was waited
TRY_SECONDS = 1.5  # for a call that does no harm twice
SOONEST, LATEST = 0.05, 0.7  # seconds between two tries, while clients may have no NAT
EAGER_TRIES = 8  # of a claim, with the shortest pauses: the other host may ask for it in a moment


def retry_delay(times: int, rng: random.Random) -> float:
    """Seconds before a call is made again that has failed so many times in a row.

    An account has a bucket for the calls of each action, which EC2 fills by some a second. Two hosts that try for the
    same make about four calls a second.
    """
    return backoff(times, rng, SOONEST, LATEST)


def eagerly(times: int, rng: random.Random) -> float:
    """As `retry_delay`, and sooner at first."""
    return retry_delay(max(1, times - EAGER_TRIES), rng)


class Client:
    """One connection to EC2, for one thread."""

    def __init__(self, ec2: Ec2, allocation_id: str, call_time: CallTime | None = None) -> None:
        """call_time: what an earlier connection has learnt of EC2's speed."""
        self.ec2 = ec2
        self.allocation_id = allocation_id
        self._early: Prefetch[Association] | None = None
        self._call_time = call_time or CallTime(TRY_SECONDS)
        self._random = random.Random()

    def prefetch_description(self) -> None:
        """In the background, ahead of the first `describe`: until that returns, the connection is in use."""
        self._early = Prefetch(lambda: self._describe(EARLY_SECONDS))

    def describe(self, timeout: float) -> Association:
        early, self._early = self._early, None
        return early() if early else self._describe(timeout)

    def describe_consistent(self, instance_id: str, timeout: float, is_patient: bool = True) -> Association:
        """An answer that shows all that was written on the Elastic IP before this call. instance_id: this host's.

        It takes as long as EC2's answers are old. Where this host may not write marks, EC2 says so (DENIED).
        is_patient: False to end with the first error.
        """
        insist = self.call_with_retries if is_patient else self._try
        began, asked = time.monotonic(), time.time()
        insist(partial(self.ec2.ask, claim_tags.mark(self.allocation_id, instance_id, asked)), timeout)
        while True:
            seen = insist(self._describe, began + timeout - time.monotonic())
            age = claim_tags.age(seen.mark, instance_id, asked)
            if age is not None and age < MILLISECOND:  # or a later one: another process of this host asks, too
                return seen
            waited = time.monotonic() - began
            until_next = max(FIRST_PAUSE, waited * PAUSE_SHARE)
            if waited + until_next >= timeout:
                raise ApiError("Timeout", f"for {timeout:.0f} s, EC2 did not show what was written before")
            time.sleep(until_next)

    def call_with_retries(
        self,
        call: Callable[[float], Result],
        timeout: float,
        pause: Callable[[int, random.Random], float] = retry_delay,
    ) -> Result:
        """Make a call until EC2 has answered it: one that does no harm twice. It is given the seconds it may take."""
        until = time.monotonic() + timeout
        return ask_again(
            lambda: self._try(call, until - time.monotonic()),
            MonotonicClock(),
            until,
            lambda times: pause(times, self._random),
        )

    def _try(self, call: Callable[[float], Result], timeout: float) -> Result:
        began = time.monotonic()
        try:
            answer = call(min(self._call_time.seconds, timeout))
        except ApiError as error:
            self._call_time.failed(error)
            raise
        self._call_time.answered(time.monotonic() - began)
        return answer

    def keep(self, interface_id: str, private_ip: str, timeout: float) -> bool:
        """Whether it leads there still. A write is never old: EC2 refuses it once the address leads elsewhere.

        An address that leads to nobody does so again.
        """
        try:
            self.call_with_retries(partial(self.associate, interface_id, private_ip), timeout)
        except ApiError as error:
            if not error.stale:
                raise
            return False
        return True

    def _describe(self, timeout: float) -> Association:
        """By filter: unfiltered calls share a smaller budget (EC2 developer guide, request throttling)."""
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
        """Take the address, if it is free or from_other is set; returns the association's id."""
        return responses.required(
            self.ec2.ask(associate(self.allocation_id, interface_id, private_ip, from_other), timeout), "associationId"
        )

    def put_route(self, table: str, interface_id: str, timeout: float) -> None:
        """Have a table's default route lead to an interface. Create a missing route unless Terraform owns it."""
        end = time.monotonic() + timeout
        try:
            self.ec2.ask(default_route("ReplaceRoute", table, interface_id), timeout)
        except ApiError as error:
            if NO_ROUTE not in error.message.lower() or not managed.may_create_routes():
                raise
            self.ec2.ask(default_route("CreateRoute", table, interface_id), end - time.monotonic())

    def claim(self, instance_id: str, seconds: float, timeout: float, each: float = CALL_SECONDS) -> None:
        """Tell the other host that this one serves; with 0 seconds, that it need not be told any more.

        each: the seconds that one try may take.
        """

        def write(left: float) -> None:
            until = self.now() + seconds if seconds else 0.0
            self.ec2.ask(claim_tags.write(self.allocation_id, instance_id, until), min(each, left))

        end = time.monotonic() + timeout
        while True:
            assumed = self.ec2.clock_error
            self.call_with_retries(write, end - time.monotonic(), eagerly)
            if not seconds or abs(self.ec2.clock_error - assumed) <= CLOCK_SECONDS:
                return

    def now(self) -> float:
        """Seconds since the epoch by EC2's clock, once it has answered."""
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
        tags.get(claim_tags.TAG, ""),
        tags.get(claim_tags.MARK, ""),
    )
