# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attach or detach the floating Elastic Network Interface (ENI) when Pacemaker starts or stops NAT on this node.

The private address, MAC, Elastic IP and routes all move with the ENI. `_evernat_core.eni_move` decides when to detach,
force-detach and attach. This module connects it to the resource agent's settings and log.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from _evernat_core.api import ApiError
from _evernat_core.eni_move import MoveError, move
from _evernat_core.eni_plan import Wanted
from evernat.kernel import netconfig
from evernat.pacemaker.ocf import Failure
from evernat.resources.dependencies import READ_SECONDS
from evernat.resources.guard import HolderGuard
from evernat.resources.mover import Mover, retry_refused
from evernat.state import failed_starts
from evernat.util.deadline import Deadline

if TYPE_CHECKING:
    from collections.abc import Mapping

    from _evernat_core.eni_move import Outcome
    from evernat.pacemaker.ocf import Call
    from evernat.resources.dependencies import Dependencies
    from evernat.resources.eni.settings import Settings

INSTANCE_ID_SECONDS = 20.0  # timeout for reading the instance ID
# Timeout for the network device to appear after the attach; AWS documents no limit. It grows after failed starts
# (failed_starts.step_timeout).
LINK_SECONDS = 10.0


class EniMover(Mover):
    """The steps that bring the floating ENI to this node.

    `phases` names the steps: "link" waits for the network device, and "connections" loads the peer's conntrack entries.
    `moved` and `undone` are the words that messages use for a move and for its rollback.
    """

    phases = ("describe", "detach", "attach", "link", "connections", "configure")
    moved = "attached"
    undone = "detached again"

    def __init__(self, call: Call, deps: Dependencies) -> None:
        super().__init__(call, deps)
        self._settings: Settings = call.settings
        self._last_error = ""
        self._outcome: Outcome | None = None

    def is_ours(self) -> bool:
        try:
            own_id = self._find_own_id(Deadline(READ_SECONDS, self._deps.clock.now))
            attachment = self._deps.client.describe(self._settings.interface_id, READ_SECONDS).held
        except (ApiError, Failure) as error:
            self.log("warning", reason=f"the link is present, but EC2 could not be queried: {error}")
            return True
        return attachment is not None and attachment.instance_id == own_id and attachment.status != "detaching"

    def take(self, fenced: bool, until: Deadline) -> Outcome:
        own_id = self._find_own_id(until.part(INSTANCE_ID_SECONDS))
        wanted = Wanted(
            interface_id=self._settings.interface_id,
            instance_id=own_id,
            used_indexes=frozenset(range(1, self._settings.device_index)),
            force="always" if fenced else "on_timeout",
            detach_grace=float(self._settings.detach_grace),
            wait=False,  # wait for the link in the kernel instead of the API status `attached`
        )
        end = self._deps.clock.now() + until.left()
        guard = HolderGuard(
            own_id,
            float(self._settings.holddown),
            self._deps.answers,
            self._deps.client.attached_for,
            fenced,
            self._deps.clock,
            end,
        )
        clock, client = self._deps.clock, self._deps.client
        # If the peer is online, Pacemaker has stopped the resource there before this start.
        is_free = not (fenced or self.failed) and self._deps.sees_others()

        def move_it() -> Outcome:
            may_be_free = is_free and not self._last_error
            return move(client, clock, wanted, end, self._log_event, guard, is_free=may_be_free)

        self._outcome = retry_refused(move_it, self.failed, self.log, clock, self._explain)
        return self._outcome

    def wait_until_here(self, until: Deadline) -> bool:
        """Wait LINK_SECONDS for the link, and longer while EC2 reports the ENI as attaching."""
        while until.left() > 0:
            timeout = until.part(failed_starts.step_timeout(LINK_SECONDS, self.failed))
            if netconfig.wait_for_link(self._settings.mac_address, timeout) is not None:
                return True
            if not self._is_attaching(until):
                break
        return False

    def complete(self) -> None:
        """Do nothing: all routes move with the ENI."""

    def give_back(self, deadline: Deadline) -> None:
        """Request the detach from this node, without Force and without waiting for it to finish."""
        own_id = self.instance_id or self._deps.instance_id(min(READ_SECONDS, deadline.left()))
        wanted = Wanted(self._settings.interface_id, None, from_instance_id=own_id, force="never", wait=False)
        move(self._deps.client, self._deps.clock, wanted, self._deps.clock.now() + deadline.left(), self._log_event)

    def log_fields(self) -> dict[str, object]:
        outcome = self._outcome
        held = outcome.interface.held if outcome else None
        return {"attachment": held and held.attachment_id, "forced": str(bool(outcome and outcome.forced)).lower()}

    def _is_attaching(self, until: Deadline) -> bool:
        """Return whether EC2 is still attaching the ENI. Assume so on an error: a detach would fail as well."""
        try:
            seen = self._deps.client.describe(self._settings.interface_id, min(READ_SECONDS, until.left()))
        except ApiError:
            return True
        return seen.held is not None and seen.held.instance_id == self.instance_id and seen.held.status == "attaching"

    def _log_event(self, event: Mapping[str, Any]) -> None:
        """Log attach and detach decisions as notices, and all other events at debug level."""
        if event["event"] == "call" and event["result"] != "ok":
            self._last_error = f"{event['action']} answered {event['result']}"
        is_write = event["event"] == "decision" and event["step"] in ("detach", "attach")
        fields = {"call" if key == "action" else key: value for key, value in event.items()}
        self.log("notice" if is_write else "debug", **fields)

    def _explain(self, error: MoveError) -> str:
        """Format a failed move: the ENI's holder, the last API error if the reason omits it, and the reason.

        The holder comes first, because Pacemaker truncates long exit reasons and EC2's authorization errors are long.
        """
        names_holder = error.code == "HolderAlive"
        seen = "" if error.last_seen is None or names_holder else f"{error.last_seen}: "
        known = not self._last_error or self._last_error.split()[-1] in error.reason
        return f"{seen}{error.reason}" if known else f"{seen}{self._last_error}; {error.reason}"
