# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move an Elastic IP, and the default routes of its clients' route tables, to this node.

The Pacemaker resource agent `eip` uses this for failovers (start) and switchovers (migrate_from). Each node has its own
ENI, so the Elastic IP can move between Availability Zones. Only the node that has the Elastic IP writes routes.
association.py explains which node wins if both try to take it.

During a network partition, the active node protects its Elastic IP with a claim: a lease in a tag (claim_tags.py).
"""

from __future__ import annotations

import math
import random
import threading
import time
from functools import partial
from typing import TYPE_CHECKING, Callable, TypeVar

from _evernat_core.api import UNAUTHORIZED_CODE, AdaptiveTimeout, ApiError, retry_api_call
from _evernat_core.eni_move import MoveError
from evernat.kernel import netconfig
from evernat.pacemaker.ocf import Failure
from evernat.resources.eip import claim_tags
from evernat.resources.eip.association import ALREADY_HERE, LOST_RACE, OUTSIDE_CLUSTER_MESSAGE, REREAD, next_step
from evernat.resources.eip.client import MAX_BACKOFF_SECONDS, retry_delay
from evernat.resources.mover import Mover, retry_refused

if TYPE_CHECKING:
    from collections.abc import Mapping

    from evernat.pacemaker.ocf import Call
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.client import Client
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.settings import Settings
    from evernat.resources.mover import Outcome
    from evernat.util.deadline import Deadline

Result = TypeVar("Result")

CALL_SECONDS = 3.0  # initial timeout of one EC2 call
INSTANCE_ID_SECONDS = 20.0  # timeout for reading the instance ID
LINK_SECONDS = 5.0  # timeout for the network device to appear; short, because the ENI is attached at boot
REREAD_INTERVAL = 0.2  # seconds before a possibly stale read is repeated
# An association may be removed only this soon after it was read, because the peer may write a claim meanwhile.
READ_VALID_SECONDS = 5.0
STILL_HELD_SECONDS = 2.0  # after this time, the association is confirmed again before a route is written
ROUTE_SECONDS = 5.0  # a throttled route write is retried for this long without that confirmation
FRESH_READ_SECONDS = 15.0  # the longest wait for an up-to-date response from EC2, which is eventually consistent

# Whether EC2 had transient errors during this move. NEW_ERRORS becomes SETTLED_ERRORS after an up-to-date read.
NO_ERRORS, NEW_ERRORS, SETTLED_ERRORS = "", "new", "known"


class EipOutcome:
    """The Outcome of an Elastic IP move. `seen` is the association before any change."""

    forced = False

    def __init__(self, seen: Association, own_id: str, phases: Mapping[str, float]) -> None:
        self.previous_instance_id = seen.instance_id if seen.instance_id not in ("", own_id) else None
        self.phases = phases


class EipMover(Mover):
    """The mover for an Elastic IP and its clients' routes."""

    phases = ("describe", "disassociate", "associate", "routes", "connections", "configure")
    moved = "associated"
    undone = "left for the next start"

    def __init__(self, call: Call, deps: Dependencies) -> None:
        super().__init__(call, deps)
        self._settings: Settings = call.settings
        self._now = deps.clock.now
        self._held_at = 0.0
        self._seconds: dict[str, float] = {}
        self._random = random.Random()
        self._call_time = AdaptiveTimeout(CALL_SECONDS)
        self._api_errors = NO_ERRORS

    def is_ours(self) -> bool:
        """Return False, so that `take` always runs: it begins by reading the association from EC2."""
        return False

    def take(self, fenced: bool, until: Deadline) -> Outcome:
        self._find_own_id(until.part(INSTANCE_ID_SECONDS))
        seen = retry_refused(lambda: self._move(fenced, until), self.failed, self._log, self._deps.clock)
        began = self._now()
        self._put_routes(until)
        self._seconds["routes"] = self._now() - began
        return EipOutcome(seen, self.instance_id, self._seconds)

    def take_planned(self, until: Deadline) -> Outcome:
        """Take over from a cooperating active peer in one call, so that the Elastic IP is never unassociated.

        Time is not critical, because both nodes forward meanwhile. Raise ApiError or Failure.
        """
        self._find_own_id(until)
        client, settings = self._deps.elastic_ip, self._settings
        seen = self._retry("describe", until, lambda _unused: self._read_consistent(until))
        if self._is_foreign(seen):
            raise Failure(f"{seen}: {OUTSIDE_CLUSTER_MESSAGE}")
        self._log("notice", step="associate", interface=settings.interface_id, address=settings.private_ip)
        take = partial(client.associate, settings.interface_id, settings.private_ip, from_other=True)
        self._retry("associate", until, take)
        self._held_at = self._now()
        self._put_routes(until)
        return EipOutcome(seen, self.instance_id, self._seconds)

    def wait_until_here(self, until: Deadline) -> bool:
        return netconfig.wait_for_link(self._settings.mac_address, until.part(LINK_SECONDS)) is not None

    def give_back(self, deadline: Deadline) -> None:
        """Do nothing: the next start removes this association like any other."""

    def log_fields(self) -> dict[str, object]:
        return {"public_ip": self._settings.public_ip}

    def _move(self, fenced: bool, until: Deadline) -> Association:
        """Associate the Elastic IP with this node and return the first read. Raise MoveError on failure."""
        first: Association | None = None
        last, reads, errors = "", 0, 0
        while True:
            try:
                seen = self._read(until, is_first=first is None)
                first = first or seen
                reads = reads + 1 if seen.association_id == last else 1
                last = seen.association_id
                is_here = seen.leads_to(self._settings.interface_id, self._settings.private_ip)
                step = next_step(seen, is_here, first.association_id if first is not seen else None, reads)
                self._log("debug", step=step, seen=str(seen))
                if step == LOST_RACE:
                    raise MoveError(f"lost the race: {seen}", "LostRace")
                if step == REREAD:
                    self._pause(REREAD_INTERVAL, until, "a second read of the association")
                    continue
                if step != ALREADY_HERE:
                    self._take(seen, fenced, until)
                self._held_at = self._now()
                return first
            except ApiError as error:
                errors += 1
                if not (error.lost or error.busy or error.stale):
                    raise MoveError(f"EC2 refused: {error}", error.code) from error
                self._pause(
                    0.0 if error.stale and errors == 1 else retry_delay(errors, self._random), until, str(error)
                )

    def _read(self, until: Deadline, is_first: bool) -> Association:
        """Read the association. A recent mark by the watcher saves a consistent read, unless EC2 has failed since.

        The same errors may have delayed the peer's claim until now.
        """
        if self._api_errors != NEW_ERRORS:
            seen = self._timed("describe", until, self._deps.elastic_ip.describe)
            if not is_first or (
                self._max_staleness(seen) <= claim_tags.MARK_VALID_SECONDS and not self._is_claimed(seen)
            ):
                return seen
        fresh = self._retry("describe", until, lambda _unused: self._read_consistent(until))
        self._api_errors = SETTLED_ERRORS if self._api_errors else NO_ERRORS
        return fresh

    def _take(self, seen: Association, fenced: bool, until: Deadline) -> None:
        """Remove the association that was read, then associate the free address with this node.

        NAT is down in between, so the second call is retried without another read until the address is associated.
        """
        client, settings = self._deps.elastic_ip, self._settings
        refused = self._disassociate(seen, fenced, until) if seen.association_id else None
        self._log("notice", step="associate", interface=settings.interface_id, address=settings.private_ip)
        try:
            self._retry("associate", until, partial(client.associate, settings.interface_id, settings.private_ip))
        except ApiError as error:
            raise refused if refused and error.stale else error from None

    def _disassociate(self, seen: Association, fenced: bool, until: Deadline) -> ApiError | None:
        """Remove the association. Raise MoveError if its holder must keep it.

        Return an authorization error instead of raising it, because it may only mean that the association is gone.
        """

        def check() -> None:
            why = OUTSIDE_CLUSTER_MESSAGE if self._is_foreign(seen) else "" if fenced else self._reason_to_yield(seen)
            if why:
                raise MoveError(f"{seen}: {why}", "HolderAlive")
            self._log("notice", step="disassociate", association=seen.association_id, previous=seen.instance_id or None)

        end = partial(self._deps.elastic_ip.disassociate, seen.association_id)
        busy_for = READ_VALID_SECONDS if fenced or self._api_errors == SETTLED_ERRORS else 0.0
        try:
            self._retry("disassociate", until, end, busy_for, check)
        except ApiError as error:
            # The association may be gone already. The next call decides: it fails if the address is in use.
            if not (error.lost or error.stale or error.code == UNAUTHORIZED_CODE):
                raise
            return error if error.code == UNAUTHORIZED_CODE else None
        return None

    def _reason_to_yield(self, seen: Association) -> str:
        """Return why the peer must keep the Elastic IP, or "" if this node may take it."""
        if seen.private_ip == self._settings.peer_ip and self._deps.answers():
            return "that node answers probes, so it is active"
        if self._is_claimed(seen) and not self._has_peer_stopped():
            return "that node has claimed it, so it is active"
        return ""

    def _has_peer_stopped(self) -> bool:
        """Return whether the peer is reachable but inactive. Its claim is then obsolete: a stop does not release it.

        The probes come last, because an active peer may have rejoined since the previous ones.
        """
        return self._deps.sees_all() and not self._deps.answers()

    def _max_staleness(self, seen: Association) -> float:
        """Return the maximum age of a response in seconds, based on this node's mark in it."""
        age = claim_tags.age(seen.mark, self.instance_id, time.time())
        return math.inf if age is None else max(age, 0.0)

    def _is_claimed(self, seen: Association) -> bool:
        """Return whether the peer had a valid claim at the time that the response reflects; it may have renewed it."""
        age = self._max_staleness(seen)
        now = self._deps.elastic_ip.now() - (age if age <= claim_tags.MARK_VALID_SECONDS else 0.0)
        return claim_tags.seconds_left(seen.claim, self.instance_id, now) > 0

    def _is_foreign(self, seen: Association) -> bool:
        return seen.is_elsewhere((self._settings.peer_ip, self._settings.private_ip))

    def _read_consistent(self, until: Deadline) -> Association:
        """Read the current association. A stale response could show the previous holder or miss a claim."""
        client = self._deps.elastic_ip
        try:
            return client.describe_consistent(self.instance_id, min(FRESH_READ_SECONDS, until.left()))
        except ApiError as error:
            if error.code != UNAUTHORIZED_CODE:
                raise
            self._log(
                "warning",
                reason=f"EC2 reads may be stale, because this node may not write {claim_tags.MARK_TAG_KEY}: {error}",
            )
            return client.describe(min(CALL_SECONDS, until.left()))

    def _put_routes(self, until: Deadline) -> None:
        """Update all route tables concurrently, so that an error in one does not delay the clients of the others."""
        tables = self._settings.route_tables
        if not tables:
            return
        unfinished: list[str] = []

        def put(client: Client, table: str) -> None:
            problem = self._put_route(client, table, until)
            if problem:
                unfinished.append(problem)

        others = [threading.Thread(target=put, args=(self._deps.connect(), table), daemon=True) for table in tables[1:]]
        for thread in others:
            thread.start()
        put(self._deps.elastic_ip, tables[0])
        for thread in others:
            thread.join(until.left() + CALL_SECONDS)
        if unfinished:
            raise Failure("; ".join(unfinished))

    def _put_route(self, client: Client, table: str, until: Deadline) -> str:
        """Point one default route here. Return the problem if another start could fix it, otherwise ""."""
        while True:
            try:
                if not self._is_still_held(client, until):
                    return f"{table} was not changed: the Elastic IP has moved away again"
                self._log("notice", step="route", table=table, interface=self._settings.interface_id)
                put = partial(client.put_route, table, self._settings.interface_id)
                self._retry("routes", until, put, ROUTE_SECONDS)
                return ""
            except ApiError as error:
                if not (error.lost or error.busy):
                    self._log(
                        "warning", table=table, reason=f"its default route could not be pointed at this node: {error}"
                    )
                    return ""
                if until.left() <= MAX_BACKOFF_SECONDS:
                    return f"the default route of {table} could not be pointed at this node: {error}"
                self._deps.clock.sleep(retry_delay(1, self._random))

    def _is_still_held(self, client: Client, until: Deadline) -> bool:
        """Confirm the association. A node that was paused may have lost it, and must then leave the routes alone."""
        if self._now() - self._held_at <= STILL_HELD_SECONDS:
            return True
        asked = self._now()
        is_held = client.keep(self._settings.interface_id, self._settings.private_ip, until.left())
        if is_held:
            self._held_at = asked
        return is_held

    def _retry(
        self,
        phase: str,
        until: Deadline,
        request: Callable[[float], Result],
        busy_for: float | None = None,
        check: Callable[[], None] = lambda: None,
    ) -> Result:
        """Retry a request until EC2 responds. Raise ApiError on failure.

        busy_for: if set, retry only for this many seconds, and only while EC2 is busy and so has changed nothing.
        check: called before each attempt; raises to prevent it.
        """
        end = until if busy_for is None else until.part(busy_for)

        def call() -> Result:
            check()
            return self._timed(phase, until, request)

        return retry_api_call(
            call,
            self._deps.clock,
            self._now() + end.left(),
            lambda times: retry_delay(times, self._random),
            lambda error: error.busy or (error.lost and busy_for is None),
        )

    def _timed(self, phase: str, until: Deadline, request: Callable[[float], Result]) -> Result:
        began = self._now()
        try:
            result = request(min(self._call_time.seconds, until.left()))
        except ApiError as error:
            self._call_time.failed(error)
            if error.lost or error.busy:
                self._api_errors = self._api_errors or NEW_ERRORS
            raise
        finally:
            took = self._now() - began
            self._seconds[phase] = self._seconds.get(phase, 0.0) + took
        self._call_time.answered(took)
        return result

    def _pause(self, seconds: float, until: Deadline, waited_for: str) -> None:
        if seconds >= until.left():
            raise MoveError(f"gave up after {until.spent():.1f} s, waiting for {waited_for}", "Timeout")
        self._deps.clock.sleep(seconds)
