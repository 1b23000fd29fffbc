# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move an Elastic IP, and the default routes of its clients' route tables, to this node.

The Pacemaker resource agent `eip` uses this for failovers; switchover_mover.py extends it. Each node has its own ENI,
so the Elastic IP can move between Availability Zones. takeover.py decides whether and how this node takes the address.
The watcher completes a move that stops halfway (watcher/partition/reconciler.py).
"""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from evernat.kernel import netconfig
from evernat.pacemaker.names import HOLDER
from evernat.pacemaker.ocf import Failure
from evernat.resources.eip import attributes, claim_tags
from evernat.resources.eip.association import FOREIGN
from evernat.resources.eip.client import CALL_SECONDS, ROUTE_SECONDS
from evernat.resources.eip.route_mover import RouteMover
from evernat.resources.eip.takeover_loop import TakeoverLoop
from evernat.resources.mover import Mover, retry_refused
from evernat.state import change_marker, cutover, managed
from evernat.state.flags import HELD, Flag

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from evernat.pacemaker.ocf import Call
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.settings import Settings
    from evernat.resources.mover import Outcome
    from evernat.util.deadline import Deadline

INSTANCE_ID_SECONDS = 20.0  # timeout for reading the instance ID
LINK_SECONDS = 5.0  # timeout for the network device to appear; short, because the ENI is attached at boot
RESUME_SECONDS = 1.0  # the last holder waits this long for EC2, and then starts regardless
UNDO_SECONDS = 15.0  # the time limit for returning the routes after a failure
NAT64_SECONDS = 2.0  # the longest wait for the NAT64 routes, which keeps the watcher from completing the move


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
    route_seconds = ROUTE_SECONDS  # the wait for the routes, during which no client has NAT

    def __init__(self, call: Call, deps: Dependencies) -> None:
        super().__init__(call, deps)
        self._settings: Settings = call.settings
        self._now = deps.clock.now
        self._held = Flag(self._settings.service_id, HELD)
        self._seconds: dict[str, float] = {}
        self.routes = RouteMover(self._settings, deps, self.log, self.route_seconds)
        self._takeover = TakeoverLoop(self, self._settings, deps)

    def is_ours(self) -> bool:
        """Return whether this node was the last to have the Elastic IP, unless EC2 promptly reports otherwise.

        A restart in place thus works during an EC2 outage. If the result is wrong, the watcher stops this node again.
        Also return True if the deployment tool is about to bring the Elastic IP here.
        """
        if self._awaits_cutover():
            self.log("notice", reason="starting without the Elastic IP, which the deployment will associate")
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
            self.log("warning", reason=f"this node had the Elastic IP last, but EC2 did not confirm that: {error}")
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
        try:
            seen = retry_refused(lambda: self._takeover.run(fenced, until), self.failed, self.log, self._deps.clock)
        except Failure:
            self.routes.early.undo(self._call.deadline.part(UNDO_SECONDS))
            raise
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

    def read_fresh(self, until: Deadline, unmarked_wait: float = 0.0) -> Association:
        """Read the current association. A stale response could show the previous holder or miss a claim.

        unmarked_wait: the seconds to wait instead, if this node may not write the mark.
        """
        client = self._deps.elastic_ip
        try:
            return client.describe_consistent(self.instance_id, until.left())
        except ApiError as error:
            if error.code != UNAUTHORIZED_CODE:
                raise
            self.log(
                "warning",
                reason=f"EC2 reads may be stale, because this node may not write {claim_tags.MARK_TAG_KEY}: {error}",
            )
            if unmarked_wait:
                self._deps.clock.sleep(min(unmarked_wait, until.left()))
            return client.describe(min(CALL_SECONDS, until.left()))

    @contextlib.contextmanager
    def timing(self, phase: str) -> Iterator[None]:
        """Add the duration of a block to one of the `phases`."""
        began = self._now()
        try:
            yield
        finally:
            self._seconds[phase] = self._seconds.get(phase, 0.0) + self._now() - began

    def _is_foreign(self, seen: Association) -> bool:
        return seen.location(self._settings.private_ip, self._settings.peer_ip) == FOREIGN

    def _peer_interface_id(self, seen: Association) -> str:
        return seen.interface_id if seen.private_ip == self._settings.peer_ip else ""

    def _finish(self, seen: Association, until: Deadline, takes_foreign: bool = False) -> Outcome:
        """Record that this node has the Elastic IP, and move the routes. One that fails does not stop the others."""
        self._held.set()
        held_at = self._now()
        selected = self.routes.select(self._peer_interface_id(seen), takes_foreign)
        self.routes.write(selected, self._settings.interface_id, held_at, until)
        for table in self.routes.foreign:
            self.log("warning", table=table, reason="its default route stays with a target outside this cluster")
        self._seconds["routes"] = self._now() - held_at
        return EipOutcome(seen, self.instance_id, self._seconds)
