# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move an Elastic IP, and the default routes of its clients' route tables, to this node.

The Pacemaker resource agent `eip` uses this for failovers; switchover_mover.py extends it. Each node has its own ENI,
so the Elastic IP can move between Availability Zones. Only the node that has the Elastic IP writes routes.
association.py explains which node wins if both try to take it. The watcher completes a move that stops halfway
(watcher/partition/reconciler.py).

During a network partition, the active node protects its Elastic IP with a claim: a lease in a tag (claim_tags.py).
"""

from __future__ import annotations

import math
import random
import time
from functools import partial
from typing import TYPE_CHECKING, Callable, TypeVar

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError, retry_api_call
from _evernat_core.eni_move import MoveError
from evernat.aws.responses import STALE_SECONDS
from evernat.kernel import netconfig
from evernat.pacemaker import membership
from evernat.pacemaker.names import HOLDER
from evernat.resources.eip import attributes, claim_tags
from evernat.resources.eip.association import (
    ALREADY_HERE,
    FOREIGN,
    LOST_RACE,
    OUTSIDE_CLUSTER_MESSAGE,
    REREAD,
    next_step,
)
from evernat.resources.eip.client import CALL_SECONDS, retry_delay
from evernat.resources.eip.renewals import PEEK_SECONDS, Renewals
from evernat.resources.eip.route_mover import RouteMover
from evernat.resources.mover import Mover, retry_refused
from evernat.state import change_marker, cutover, failed_starts, managed
from evernat.state.flags import HELD, PEER_UP, UNCLAIMED, UNRENEWED, Flag

if TYPE_CHECKING:
    from collections.abc import Mapping

    from evernat.pacemaker.ocf import Call
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.settings import Settings
    from evernat.resources.mover import Outcome
    from evernat.util.deadline import Deadline

Result = TypeVar("Result")

INSTANCE_ID_SECONDS = 20.0  # timeout for reading the instance ID
LINK_SECONDS = 5.0  # timeout for the network device to appear; short, because the ENI is attached at boot
REREAD_INTERVAL = 0.2  # seconds before a possibly stale read is repeated
# An association may be removed only this soon after it was read, because the peer may write a claim meanwhile.
READ_VALID_SECONDS = 3.0
DISASSOCIATE_SECONDS = 3.0  # timeout for that call, unless EC2 is slow
RESUME_SECONDS = 1.0  # the last holder waits this long for EC2, and then starts regardless
# If the peer could start instead, a start gives up after this many seconds of errors. The limit grows with each start.
GIVE_WAY_SECONDS = 5.0
CLAIM_WAIT_SECONDS = membership.POLL_SECONDS + 1.0  # time for the peer to detect a Corosync partition and claim
NAT64_SECONDS = 2.0  # the longest wait for the NAT64 routes, which keeps the watcher from completing the move
MARK_CALLS = 3  # the calls from the watcher's mark to the end of the start's first read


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
        self._held = Flag(self._settings.service_id, HELD)
        self._read_at = 0.0
        self._seconds: dict[str, float] = {}
        self.routes = RouteMover(self._settings, deps, self._log)
        self._random = random.Random()
        self._has_read_after_errors = False
        # The nodes' primary addresses, if the peer replies on its own. As a cluster member, it has stopped NAT.
        self._reachable_hosts = Flag(self._settings.service_id, PEER_UP).read().split()
        self._has_peer_stopped = self._is_peer_member()
        self._joins = deps.count_joins(self._reachable_hosts) if self._is_corosync_split() else []
        # A switchover request can cause a start before the watcher has read the claim. An earlier mark proves nothing.
        self._trusts_mark = self._has_peer_stopped or Flag(self._settings.service_id, UNCLAIMED).is_set()
        self._renewals = Renewals()
        self._accepts_stale = Flag(self._settings.service_id, UNRENEWED).is_set()

    def is_ours(self) -> bool:
        """Return whether this node was the last to have the Elastic IP, unless EC2 promptly reports otherwise.

        A restart in place thus works during an EC2 outage. If the result is wrong, the watcher stops this node again.
        Also return True if the deployment tool is about to bring the Elastic IP here.
        """
        if self._awaits_cutover():
            self._log("notice", reason="starting without the Elastic IP, which the deployment will associate")
            return True
        if not self._held.is_set():
            return False
        settings = self._settings
        try:
            if self._deps.elastic_ip.keep(settings.interface_id, settings.private_ip, RESUME_SECONDS):
                return not self.failed  # after a failed start, `take` completes the move and records it
        except ApiError as error:
            if error.stale:
                return False  # the address has an unknown association, which `take` reads
            self._log("warning", reason=f"this node had the Elastic IP last, but EC2 did not confirm that: {error}")
            return not self._deps.answers()
        self._held.clear()
        return False

    def _awaits_cutover(self) -> bool:
        """Return whether the Elastic IP is pending, and is still in use elsewhere or has a predecessor on this node."""
        client, settings = self._deps.elastic_ip, self._settings
        if settings.allocation_id not in cutover.pending() or self._deps.answers():
            return False
        try:
            seen = client.call_with_retries(client.describe)
            if seen.association_id:
                return self._is_foreign(seen)
            return client.is_replaced(settings.interface_id, settings.private_ip)
        except ApiError:
            return False  # `take` retries the read, and reports the error

    def take(self, fenced: bool, until: Deadline) -> Outcome:
        self._find_own_id(until.part(INSTANCE_ID_SECONDS))
        seen = retry_refused(lambda: self._move(fenced, until), self.failed, self._log, self._deps.clock)
        return self._finish(seen, until, takes_foreign=self._is_first_deployment(until))

    def _is_first_deployment(self, until: Deadline) -> bool:
        """Return whether the playbook `configure`, which makes no AWS calls, needs this start to switch the routes."""
        if managed.read_tool() != managed.CONFIGURE or not change_marker.is_set():
            return False
        return self._deps.lacks_default(attributes.full_name(self._call, HOLDER), until)

    def wait_until_here(self, until: Deadline) -> bool:
        return netconfig.wait_for_link(self._settings.mac_address, until.part(LINK_SECONDS)) is not None

    def complete(self) -> None:
        self.routes.finish(self._call.deadline.part(NAT64_SECONDS))

    def give_back(self, deadline: Deadline) -> None:
        """Do nothing: the next start removes this association like any other."""

    def log_fields(self) -> dict[str, object]:
        return {"public_ip": self._settings.public_ip}

    def _move(self, fenced: bool, until: Deadline) -> Association:
        """Associate the Elastic IP with this node and return the first read. Raise MoveError on failure."""
        first: Association | None = None
        last, reads, errors = "", 0, 0
        give_way = until.part(failed_starts.step_timeout(GIVE_WAY_SECONDS, self.failed))
        while True:
            try:
                seen = self._read(until, first is None, fenced)
                first, self._read_at = first or seen, self._now()
                reads = reads + 1 if seen.association_id == last else 1
                last = seen.association_id
                is_here = seen.leads_to(self._settings.interface_id, self._settings.private_ip)
                step = next_step(seen, is_here, first.association_id if first is not seen else None, reads)
                self._log("debug", step=step, seen=str(seen))
                if step == LOST_RACE:
                    if self._accepts_stale:  # let the watcher see that too, or the next start would free it again
                        self._deps.clock.sleep(min(PEEK_SECONDS + 1.0, until.left()))
                    raise MoveError(f"lost the race: {seen}", "LostRace")
                if step == REREAD:
                    self._pause(REREAD_INTERVAL, until, "a second read of the association")
                    continue
                self.routes.prefetch()
                if step != ALREADY_HERE:
                    self._take(seen, fenced, until)
                elif self._accepts_stale:
                    self._confirm(until)
                return first
            except ApiError as error:
                errors += 1
                if not (error.lost or error.busy or error.stale):
                    raise MoveError(f"EC2 refused: {error}", error.code) from error
                if self._has_peer_stopped and not error.stale and give_way.left() <= 0:
                    raise MoveError(f"EC2 is unavailable, and the peer may not need it: {error}", "Timeout") from error
                self._pause(
                    0.0 if error.stale and errors == 1 else retry_delay(errors, self._random), until, str(error)
                )

    def _read(self, until: Deadline, is_first: bool, fenced: bool) -> Association:
        """Read the association. A recent mark by the watcher saves a consistent read, unless EC2 has failed since.

        The same errors may have delayed the peer's claim until now.
        """
        if self._accepts_stale:
            return self._read_plain(until)
        if not self._has_new_errors():
            seen = self._read_plain(until)
            is_marked = self._trusts_mark and self._max_staleness(seen) < math.inf
            is_reliable = not is_first or (is_marked and not self._is_claimed(seen))
            if is_reliable and not self._has_new_errors() and not (is_first and self._is_corosync_split()):
                return seen
        if is_first and self._is_corosync_split():
            self._deps.clock.sleep(max(0.0, CLAIM_WAIT_SECONDS - until.spent()))
        attempt = until.part(STALE_SECONDS + MARK_CALLS * max(1.0, self._deps.api_health.latency))
        try:
            seen = self._timed("describe", until, lambda _unused: self._read_consistent(attempt))
        except ApiError as error:
            # If only the mark fails, waiting for it could prevent the failover for good.
            seen = self._read_plain(until)
            if not (fenced or self._has_peer_stopped or self._renewals.have_ended):
                raise
            self._log("warning", reason=f"continuing with EC2 reads that may be stale: {error}")
            self._accepts_stale = True
        self._has_read_after_errors = self._deps.api_health.errors > 0
        return seen

    def _read_plain(self, until: Deadline) -> Association:
        seen: Association = self._timed("describe", until, self._deps.elastic_ip.describe)
        self._renewals.record(seen, self._now())
        return seen

    def _confirm(self, until: Deadline) -> None:
        """Raise ApiError if only a stale read shows the Elastic IP on this node."""
        keep = partial(self._deps.elastic_ip.keep, self._settings.interface_id, self._settings.private_ip)
        if not self._timed("associate", until, keep):
            raise ApiError("Resource.AlreadyAssociated", "the Elastic IP has left this node")

    def _has_new_errors(self) -> bool:
        return self._deps.api_health.errors > 0 and not self._has_read_after_errors

    def _take(self, seen: Association, fenced: bool, until: Deadline) -> None:
        """Remove the association that was read, then associate the free address with this node.

        NAT is down in between, so the second call is retried without another read until the address is associated.
        """
        client, settings = self._deps.elastic_ip, self._settings
        refused = self._disassociate(seen, fenced, until) if seen.association_id else None
        self._log("notice", step="associate", interface=settings.interface_id, address=settings.private_ip)
        associate = partial(client.associate, settings.interface_id, settings.private_ip)
        try:
            self._retry("associate", until, associate, check=self.routes.prefetch)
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

        def end(timeout: float) -> None:
            if self._now() - self._read_at > READ_VALID_SECONDS:
                raise ApiError("Timeout", "the association was read too long ago")
            overdue = self._deps.api_health.overdue_after(DISASSOCIATE_SECONDS)
            self._deps.elastic_ip.disassociate(seen.association_id, min(timeout, overdue))

        busy_for = READ_VALID_SECONDS if fenced or self._has_read_after_errors else 0.0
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
        if self._is_claimed(seen) and not (self._has_peer_stopped and self._is_peer_member()):
            return "that node has claimed it, so it is active"  # a stop does not withdraw the claim
        if self._is_corosync_split() and self._has_peer_rejoined():
            return "that node has rejoined the cluster, and may be active"
        return ""

    def _is_peer_member(self) -> bool:
        return bool(self._reachable_hosts) and self._deps.are_members(self._reachable_hosts)

    def _has_peer_rejoined(self) -> bool:
        """Return whether the peer has been a member during this action, however briefly. That ends its claim."""
        return self._is_peer_member() or self._deps.count_joins(self._reachable_hosts) != self._joins

    def _is_corosync_split(self) -> bool:
        """Return whether the peer was reachable, but not a cluster member, when this action began."""
        return bool(self._reachable_hosts) and not self._has_peer_stopped

    def _max_staleness(self, seen: Association) -> float:
        """Return the maximum age of a response in seconds; infinity unless it contains a recent mark of this node."""
        age = claim_tags.age(seen.mark, self.instance_id, time.time())
        limit = claim_tags.MARK_VALID_SECONDS + MARK_CALLS * self._deps.api_health.latency
        return math.inf if age is None or age > limit else max(age, 0.0)

    def _is_claimed(self, seen: Association) -> bool:
        """Return whether the peer had a valid claim at the time that the response reflects; it may have renewed it."""
        age = self._max_staleness(seen)
        then = self._deps.elastic_ip.now() - (age if age < math.inf else 0.0)
        return seen.claimed_for(self.instance_id, self._settings.peer_ip, then) > 0

    def _is_foreign(self, seen: Association) -> bool:
        return seen.location(self._settings.private_ip, self._settings.peer_ip) == FOREIGN

    def _read_consistent(self, until: Deadline) -> Association:
        """Read the current association. A stale response could show the previous holder or miss a claim."""
        client = self._deps.elastic_ip
        try:
            return client.describe_consistent(self.instance_id, until.left())
        except ApiError as error:
            if error.code != UNAUTHORIZED_CODE:
                raise
            self._log(
                "warning",
                reason=f"EC2 reads may be stale, because this node may not write {claim_tags.MARK_TAG_KEY}: {error}",
            )
            if self._is_corosync_split():  # in a silence, the watcher has already waited
                self._deps.clock.sleep(min(claim_tags.UNMARKED_SECONDS, until.left()))
            return client.describe(min(CALL_SECONDS, until.left()))

    def _peer_interface_id(self, seen: Association) -> str:
        return seen.interface_id if seen.private_ip == self._settings.peer_ip else ""

    def _finish(self, seen: Association, until: Deadline, takes_foreign: bool = False) -> Outcome:
        """Record that this node has the Elastic IP, and move the routes. One that fails does not stop the others."""
        self._held.set()
        held_at = self._now()
        selected = self.routes.select(self._peer_interface_id(seen), takes_foreign)
        self.routes.write(selected, self._settings.interface_id, held_at, until)
        for table in self.routes.foreign:
            self._log("warning", table=table, reason="its default route stays with a target outside this cluster")
        self._seconds["routes"] = self._now() - held_at
        return EipOutcome(seen, self.instance_id, self._seconds)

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
            return request(min(CALL_SECONDS, until.left()))
        finally:
            self._seconds[phase] = self._seconds.get(phase, 0.0) + self._now() - began

    def _pause(self, seconds: float, until: Deadline, waited_for: str) -> None:
        if seconds >= until.left():
            raise MoveError(f"gave up after {until.spent():.1f} s, waiting for {waited_for}", "Timeout")
        self._deps.clock.sleep(seconds)
