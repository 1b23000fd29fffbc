# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the calls with which a failover takes the Elastic IP. takeover.py chooses each of them."""

from __future__ import annotations

import contextlib
import random
import time
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol

from _evernat_core.api import ApiError
from evernat.aws.responses import STALE_SECONDS
from evernat.resources.eip import claim_tags, late_writes, takeover
from evernat.resources.eip.association import Association
from evernat.resources.eip.client import CALL_SECONDS, WRITE_SECONDS, retry_delay
from evernat.resources.eip.renewals import Renewals
from evernat.resources.eip.takeover import Reading, State, View
from evernat.state import failed_starts
from evernat.state.flags import PEER_UP, UNCLAIMED, UNRENEWED, Flag

if TYPE_CHECKING:
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.route_mover import RouteMover
    from evernat.resources.eip.settings import Settings
    from evernat.util.deadline import Deadline

# If the peer could start instead, a start gives up after this many seconds of errors. The limit grows with each start.
GIVE_WAY_SECONDS = 5.0
MARK_CALLS = 3  # the calls from the watcher's mark to the end of the start's first read


class MoveContext(Protocol):
    """What the loop shares with the rest of the move. See EipMover."""

    instance_id: str
    failed: int
    routes: RouteMover

    def log(self, level: str, **fields: Any) -> None:
        """Log a line for this action."""

    def read_fresh(self, until: Deadline, unmarked_wait: float) -> Association:
        """Read the association after a mark."""

    def timing(self, phase: str) -> contextlib.AbstractContextManager[None]:
        """Add the duration of a block to a phase."""


class Peer:
    """The peer's state when a start began, as one of SILENT, STOPPED and SPLIT."""

    def __init__(self, service_id: str, deps: Dependencies) -> None:
        self._deps = deps
        self._hosts = Flag(service_id, PEER_UP).read().split()  # empty unless the peer replies on its primary address
        self._joins: list[str] = []
        if not self._hosts:
            self.state = takeover.SILENT
        elif deps.are_members(self._hosts):
            self.state = takeover.STOPPED
        else:
            self.state = takeover.SPLIT
            self._joins = deps.count_joins(self._hosts)

    def is_member(self) -> bool:
        """Return whether the peer is a cluster member, or has rejoined during the start, however briefly."""
        if self._deps.are_members(self._hosts):
            return True
        return self.state == takeover.SPLIT and self._deps.count_joins(self._hosts) != self._joins


class TakeoverLoop:
    """The attempts of one start. Create it as the start begins, while the watcher's flags still apply."""

    def __init__(self, mover: MoveContext, settings: Settings, deps: Dependencies) -> None:
        self._mover = mover
        self._settings = settings
        self._deps = deps
        self._client = deps.elastic_ip
        self._address = settings.interface_id, settings.private_ip
        self._peer = Peer(settings.service_id, deps)
        # A switchover request can cause a start before the watcher has read the claim. An earlier mark proves nothing.
        self._trusts_mark = self._peer.state == takeover.STOPPED or Flag(settings.service_id, UNCLAIMED).is_set()
        is_unrenewed = Flag(settings.service_id, UNRENEWED).is_set()
        self._state = State(accepts_stale_reads=is_unrenewed)
        self._renewals = Renewals()
        self._backoff = partial(retry_delay, rng=random.Random())
        self._seen = Association(settings.allocation_id)
        self._read_at = 0.0
        self._peer_answers = False
        self._is_peer_member = False

    def run(self, is_fenced: bool, until: Deadline) -> Association:
        """Associate the Elastic IP with this node, and return the first read. Raise MoveError."""
        give_way = until.part(failed_starts.step_timeout(GIVE_WAY_SECONDS, self._mover.failed))
        self._state = State(
            accepts_stale_reads=self._state.accepts_stale_reads, has_read_after_errors=self._state.has_read_after_errors
        )
        error = None
        while True:
            state = self._enter(takeover.decide(self._state, self._view(error, is_fenced, until, give_way)))
            if state.failure is not None:
                raise state.failure
            if state.step == takeover.DONE:
                return state.first or self._seen
            try:
                error = None
                self._perform(state, until)
            except ApiError as raised:
                error = raised

    def _view(self, error: ApiError | None, is_fenced: bool, until: Deadline, give_way: Deadline) -> View:
        return View(
            error=error,
            peer_answers=self._peer_answers,
            is_peer_member=self._is_peer_member,
            reading=self._reading(),
            peer=self._peer.state,
            is_fenced=is_fenced,
            trusts_mark=self._trusts_mark,
            have_renewals_ended=self._renewals.have_ended,
            has_api_errors=self._deps.api_health.errors > 0,
            follows_failed_start=self._mover.failed > 0,
            has_tried_long=give_way.left() <= 0,
            seconds_spent=until.spent(),
            seconds_left=until.left(),
            backoff=self._backoff,
        )

    def _reading(self) -> Reading:
        seen, settings, own_id = self._seen, self._settings, self._mover.instance_id
        limit = claim_tags.MARK_VALID_SECONDS + MARK_CALLS * self._deps.api_health.latency
        mark_age = claim_tags.age(seen.mark, own_id, time.time())
        is_marked = mark_age is not None and mark_age <= limit
        # The response may be as old as its mark. The peer may since have renewed a claim that was valid then.
        staleness = max(mark_age or 0.0, 0.0) if is_marked else 0.0
        return Reading(
            seen=seen,
            location=seen.location(settings.private_ip, settings.peer_ip),
            is_here=seen.leads_to(*self._address),
            age=self._deps.clock.now() - self._read_at,
            is_marked=is_marked,
            is_claimed=seen.claimed_for(own_id, settings.peer_ip, self._client.now() - staleness) > 0,
        )

    def _enter(self, state: State) -> State:
        """Log a new state, and wait for its delay."""
        if state.accepts_stale_reads and self._state.step == takeover.READ_WITHOUT_MARK:
            reason = f"continuing with EC2 reads that may be stale: {self._state.mark_error}"
            self._mover.log("warning", reason=reason)
        self._mover.log("debug", step=state.step, seen=str(self._seen))
        if state.delay:
            self._deps.clock.sleep(state.delay)
        if self._needs_routes_soon(state.step):
            self._mover.routes.prefetch()
        self._state = state
        return state

    def _needs_routes_soon(self, step: str) -> bool:
        """Return whether the routes may be written after this step, so that their read should begin."""
        if step == takeover.DONE:
            return self._seen.leads_to(*self._address)  # no write has preceded this step
        if step == takeover.READ and self._state.step == takeover.BEGIN:
            return self._trusts_mark  # the writes are then likely to follow this read
        return step in takeover.AFTER_READS

    def _perform(self, state: State, until: Deadline) -> None:
        """Carry out a step. Raise ApiError."""
        timeout = min(CALL_SECONDS, until.left())
        take_timeout = min(timeout, self._deps.api_health.overdue_after(WRITE_SECONDS))
        if state.step in (takeover.READ, takeover.READ_WITHOUT_MARK):
            self._read(timeout)
        elif state.step == takeover.READ_FRESH:
            self._read_fresh(until)
        elif state.step == takeover.PING:
            self._peer_answers = self._deps.answers()
        elif state.step == takeover.CHECK_MEMBERSHIP:
            self._is_peer_member = self._peer.is_member()
        elif state.step == takeover.REASSOCIATE:
            self._reassociate(take_timeout, state.with_routes)
        elif state.step == takeover.DISASSOCIATE:
            self._disassociate(take_timeout)
        elif state.step == takeover.ASSOCIATE:
            self._associate(timeout, is_retry=state.retries > 0)
        else:
            self._confirm(timeout)

    def _read(self, timeout: float) -> None:
        with self._mover.timing("describe"):
            self._seen = self._client.describe(timeout)
        self._read_at = self._deps.clock.now()
        self._renewals.record(self._seen, self._read_at)

    def _read_fresh(self, until: Deadline) -> None:
        attempt = until.part(STALE_SECONDS + MARK_CALLS * max(1.0, self._deps.api_health.latency))
        # For a silent peer, the watcher has already waited.
        unmarked_wait = claim_tags.UNMARKED_SECONDS if self._peer.state == takeover.SPLIT else 0.0
        with self._mover.timing("describe"):
            self._seen = self._mover.read_fresh(attempt, unmarked_wait)
        self._read_at = self._deps.clock.now()

    def _reassociate(self, timeout: float, with_routes: bool) -> None:
        interface_id, private_ip = self._address
        if with_routes:
            self._mover.routes.write_early(self._seen.interface_id)
        self._log_write(step="associate", interface=interface_id, address=private_ip)
        try:
            with self._mover.timing("associate"):
                self._client.reassociate(interface_id, private_ip, timeout)
        except ApiError as error:
            if error.lost:
                late_writes.record(self._settings.allocation_id)
            raise

    def _disassociate(self, timeout: float) -> None:
        self._log_write(step="disassociate")
        with self._mover.timing("disassociate"):
            self._client.disassociate(self._seen.association_id, timeout)

    def _log_write(self, **fields: str) -> None:
        seen = self._seen
        self._mover.log("notice", **fields, association=seen.association_id, previous=seen.instance_id or None)

    def _associate(self, timeout: float, is_retry: bool) -> None:
        interface_id, private_ip = self._address
        if not is_retry:
            self._mover.log("notice", step="associate", interface=interface_id, address=private_ip)
        with self._mover.timing("associate"):
            self._client.associate(interface_id, private_ip, timeout)

    def _confirm(self, timeout: float) -> None:
        with self._mover.timing("associate"):
            is_here = self._client.keep(*self._address, timeout)
        if not is_here:
            raise ApiError("Resource.AlreadyAssociated", "the Elastic IP has left this node")
