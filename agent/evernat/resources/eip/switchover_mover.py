# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The EC2 calls of a switchover, for migrate.py: take the Elastic IP from a cooperating peer, or hand it back.

Time is not critical, because both nodes forward meanwhile. The methods raise Failure.
"""

from __future__ import annotations

import contextlib
import random
from functools import partial
from typing import TYPE_CHECKING, Callable, TypeVar

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError, retry_api_call
from _evernat_core.eni_move import MoveError
from evernat.pacemaker.ocf import Failure
from evernat.resources.eip import late_writes, routes
from evernat.resources.eip.association import OUTSIDE_CLUSTER_MESSAGE, Association
from evernat.resources.eip.client import CALL_SECONDS, WRITE_SECONDS, retry_delay
from evernat.resources.eip.confirmation import Confirmation
from evernat.resources.eip.last_known import LastKnown
from evernat.resources.eip.mover import INSTANCE_ID_SECONDS, EipMover
from evernat.resources.mover import retry_refused
from evernat.state import nat64
from evernat.state.flags import RETURNING, Flag

if TYPE_CHECKING:
    from evernat.pacemaker.ocf import Call
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.mover import Outcome
    from evernat.util.deadline import Deadline

Result = TypeVar("Result")

RETRY_SECONDS = 10.0  # a step fails after this many seconds of errors
PAUSE_SECONDS = 2.5  # time between attempts after a lost response, and between those for a route
ROUTES_SECONDS = 20.0  # how long routes are retried; enough for EC2 to refill its token bucket
CONFIRM_SECONDS = 5.0  # a switchover that is slow to take effect reads the association this often
PAUSED_SECONDS = 1.5  # a longer time between two calls of `confirm` may have let the peer fail over


class SwitchoverMover(EipMover):
    """The mover on the target of a switchover."""

    route_seconds = WRITE_SECONDS  # both nodes forward meanwhile, and a route that times out causes a rollback

    def __init__(self, call: Call, deps: Dependencies) -> None:
        super().__init__(call, deps)
        self._source = Association(self._settings.allocation_id)
        self._confirmation = Confirmation(self._settings.interface_id, self._settings.private_ip)
        self._last_known = LastKnown(self._settings.allocation_id)
        self._checked_at = self._running_at = 0.0
        self._backoff = partial(retry_delay, rng=random.Random())

    def check(self, why_unfit: Callable[[float], str], until: Deadline) -> None:
        """Check that the switchover can succeed, before anything changes.

        why_unfit: returns why this node's ENI cannot carry traffic, or "". Its argument is a timeout.
        """
        self._find_own_id(until.part(INSTANCE_ID_SECONDS))
        self._source = self._retry_step("describe", lambda: self.read_fresh(until), until)
        if self._is_foreign(self._source):
            raise Failure(f"{self._source}: {OUTSIDE_CLUSTER_MESSAGE}")
        problem = self._retry_step("describe", lambda: why_unfit(until.left()), until)
        if problem:
            raise Failure(problem)
        try:
            self._retry_step("describe", lambda: self._check_routes(until.part(CALL_SECONDS)), until)
        except Failure as failure:
            raise Failure(f"the routes cannot be moved: {failure}") from failure

    def switch_over(self, has_arrived: Callable[[], bool], until: Deadline) -> Outcome:
        """Move the Elastic IP in one call, so that it is never unassociated, and then the routes."""
        lost_before = self._deps.api_health.lost
        try:
            self._reassociate(self._settings.interface_id, self._settings.private_ip, has_arrived, until)
        finally:
            if self._deps.api_health.lost > lost_before:
                late_writes.record(self._settings.allocation_id)
        self._confirmation.record_move(self._source)
        self._checked_at = self._running_at = self._now()
        return self._finish(self._source, until)

    def confirm(self) -> None:
        """Fail if the peer has taken the Elastic IP back, as it does if this node pauses. Call this in a loop."""
        was_paused = self._now() - self._running_at > PAUSED_SECONDS
        if was_paused:
            self._confirmation.invalidate()
        if was_paused or self._now() - self._checked_at > CONFIRM_SECONDS:
            with contextlib.suppress(ApiError):  # an EC2 outage must not stop a working service
                self._require_address(CONFIRM_SECONDS)
            self._checked_at = self._now()
        self._running_at = self._now()

    def complete_routes(self, deadline: Deadline) -> str:
        """Repeat the route writes that have failed. Return why some routes have not moved, or ""."""
        until = deadline.part(ROUTES_SECONDS)
        self.routes.finish(until)
        while self.routes.unwritten and until.left() > 0:
            with contextlib.suppress(ApiError):
                self.routes.prefetch()
                self._require_address(until.left())
                held_at, selected = self._now(), self.routes.select(self._peer_interface_id(self._source))
                left = [route for route in selected if route in self.routes.unwritten]
                self.routes.write(left, self._settings.interface_id, held_at, until)
                self.routes.finish(until)
            self._deps.clock.sleep(min(PAUSE_SECONDS, deadline.left()))  # also lets a written route take effect
        self._last_known.set_stuck([*self.routes.unwritten])
        unwritten = [*self.routes.unwritten.items()]
        if not unwritten:
            return ""
        others = f" and {len(unwritten) - 1} more" if len(unwritten) > 1 else ""
        return f"the route {unwritten[0][0]}{others} did not move: {unwritten[0][1]}"

    def roll_back(self, has_left: Callable[[], bool], until: Deadline) -> bool:
        """Return the Elastic IP and the routes to the source. Return False if EC2 or the source is unavailable."""
        source = self._source
        self._confirmation.invalidate()
        try:
            self._require_address(min(RETRY_SECONDS, until.left()))
        except ApiError:
            return False
        if not (self._peer_interface_id(source) and self._deps.answers()):
            return False
        returning = Flag(self._settings.service_id, RETURNING)
        returning.set()  # the address leaves before EC2 responds, and the watcher must not claim it then
        try:
            self._reassociate(source.interface_id, source.private_ip, has_left, until)
        except Failure as failure:
            returning.clear()
            self.log("warning", reason=f"the Elastic IP could not be returned to the peer: {failure}")
            return False
        returned_at = self._now()
        self._held.clear()
        self.routes.write(self.routes.select(source.interface_id), source.interface_id, returned_at, until)
        self.routes.finish(until.part(PAUSE_SECONDS))
        return True

    def _check_routes(self, until: Deadline) -> None:
        """Read the routes, and dry-run one write. The drift check covers the permissions for the other tables.

        A dry run can pass while the write fails. A route that failed the last switchover is therefore really written,
        to the source, or each retry of a failback would move the Elastic IP here and back.
        """
        client = self._deps.elastic_ip
        try:
            self.routes.read(client, until.left())
        except ApiError as error:
            if error.code != UNAUTHORIZED_CODE or nat64.is_on():  # a role from before NAT64 may lack this permission
                raise
        source_id = self._peer_interface_id(self._source)
        selected = self.routes.select(source_id)
        stuck = [route for route in self._last_known.stuck() if route in selected]
        try:
            if selected:
                client.ec2.dry_run(routes.write(selected[0], self._settings.interface_id), until.left())
            if stuck and source_id:
                client.put_route(stuck[0], source_id, until.left())
        except ApiError as error:
            if not routes.is_gone(error):
                raise

    def _require_address(self, timeout: float) -> None:
        """Fail unless this node has the Elastic IP. Raise ApiError if that is unknown."""
        client = self._deps.elastic_ip
        if not self._confirmation.is_here(client, client.call_with_retries(client.describe, timeout), timeout):
            self._held.clear()
            raise Failure("the peer has taken the Elastic IP back")

    def _reassociate(self, interface_id: str, private_ip: str, has_moved: Callable[[], bool], until: Deadline) -> None:
        """Move the Elastic IP from one node to the other.

        After a lost response, either node may have it, so both continue until EC2 responds. At the deadline,
        `has_moved` decides.
        """
        self.log("notice", step="associate", interface=interface_id, address=private_ip)
        move = partial(self._deps.elastic_ip.associate, interface_id, private_ip, from_other=True)
        health = self._deps.api_health
        lost_before = health.lost

        def attempt() -> None:
            self.routes.prefetch()
            move(min(CALL_SECONDS, until.left()))

        while True:
            try:
                return self._retry_step("associate", attempt, until)
            except Failure:
                if health.lost == lost_before:
                    raise
                if until.left() > 2 * PAUSE_SECONDS:
                    self._deps.clock.sleep(PAUSE_SECONDS)
                elif has_moved():
                    return None
                else:
                    raise

    def _retry_step(self, phase: str, request: Callable[[], Result], until: Deadline) -> Result:
        """Retry one step, briefly even if EC2 refuses it."""
        end = until.part(RETRY_SECONDS)

        def call() -> Result:
            with self.timing(phase):
                return request()

        def attempt() -> Result:
            try:
                return retry_api_call(call, self._deps.clock, self._now() + end.left(), self._backoff)
            except ApiError as error:
                raise MoveError(str(error), "Timeout" if error.lost or error.busy else error.code) from error

        return retry_refused(attempt, 0, self.log, self._deps.clock)
