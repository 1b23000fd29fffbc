# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The start action of the `eni` and `eip` agents, which Pacemaker calls to make this node active in a failover.

1. Prepare routing, so that no client packet leaks.
2. Move the ENI or Elastic IP to this node in AWS.
3. Wait for the ENI's network device (the "link"), configure it and verify it.

Meanwhile, the connections replicated from the peer are loaded into the kernel. A failing step is retried for a few
seconds. Then the start fails, and Pacemaker tries again on this node or the peer.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any

from _evernat_core.api import ApiError
from _evernat_core.eni_move import MoveError
from evernat.kernel import netconfig
from evernat.kernel.data_path import DataPath
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.resources import repair
from evernat.resources.dependencies import READ_SECONDS, Dependencies
from evernat.state import failed_starts, moves
from evernat.util.lock import Lock

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.replication.commit import Commit
    from evernat.resources.mover import Mover, Outcome
    from evernat.resources.settings import Settings

# Reserve 20% of the action's timeout, but at most 10 s, for undoing the attach if the start fails.
ROLLBACK_FRACTION, ROLLBACK_MAX_SECONDS = 0.2, 10.0
CONFIGURE_SECONDS = 5.0  # timeout for configuring the link; failed_starts.step_timeout extends it after failures
VERIFY_INTERVAL = 0.05  # seconds between checks of the configured link


def start(call: Call, deps: Dependencies, mover: Callable[[Call, Any], Mover]) -> int:
    """Start the resource. Return 0 or raise Failure with code 1.

    `mover` creates the object that moves the ENI or Elastic IP in AWS.
    """
    until = call.deadline.part(call.deadline.left() / 2)
    with Lock(call.settings.service_id, until, "start") as locked:
        if not locked:
            call.log("warning", action="start", reason="no lock: another start or stop may be in progress")
        try:
            return _Start(call, deps, mover(call, deps)).run()
        except netconfig.HostError as error:
            raise Failure(str(error)) from error


class _Start:
    """The steps and the state of one start."""

    def __init__(self, call: Call, deps: Dependencies, mover: Mover) -> None:
        self.call = call
        self.settings: Settings = call.settings
        self.deps = deps
        self.config = call.settings.link_config()
        self.began = deps.clock.now()
        left = call.deadline.left()
        self.until = call.deadline.part(left - min(ROLLBACK_MAX_SECONDS, left * ROLLBACK_FRACTION))
        self.mover = mover
        self.outcome: Outcome | None = None
        self.commit: Commit | None = None
        self.phases: dict[str, float] = {}
        self.failed = 0  # consecutive failed starts before this one

    def run(self) -> int:
        view = netconfig.read_view(self.config)
        if view.link is not None and not netconfig.faults(view, self.config):
            self.call.log("info", action="start", rc=0, **self.settings.named, already="running")
            self.failed = failed_starts.record_stop(self.settings.service_id)
            self._forget_failures()
            return ocf.OCF_SUCCESS
        self.failed = self.mover.failed = failed_starts.record_start(self.settings.service_id)
        self._prepare_host()
        self._pause_after_failures()
        if self.settings.replication:
            self.commit = self.deps.commit(self.call.log)
        if view.link is None or not self.mover.is_ours():
            self._take()
        self._wait_until_here()
        self._wait_for_connections()
        self._configure()
        self._log_success()
        if self.commit is not None:
            self.commit.finish()
        self._forget_failures()
        self._record_move()
        self.mover.complete()
        return ocf.OCF_SUCCESS

    def _prepare_host(self) -> None:
        """Make sure that this node can forward before it takes the service. Raise Failure if it cannot."""
        missing = netconfig.missing_for_start(self.config)
        if missing:
            repair.apply_for_start(self.call, DataPath(self.settings.data_path, self.settings.service_id), missing)
            missing = netconfig.missing_for_start(self.config)
        if missing:
            raise Failure(f"this node cannot forward: {'; '.join(missing)}")
        netconfig.prepare(self.config)

    def _pause_after_failures(self) -> None:
        seconds = min(failed_starts.pause(self.failed), self.until.left() / 2)
        if seconds > 0:
            self.call.log("warning", action="start", failed_before=self.failed, pause=seconds)
            self.deps.clock.sleep(seconds)

    def _forget_failures(self) -> None:
        """Reset the count of failed starts, because Pacemaker prefers the node with fewer of them."""
        failed_starts.forget(self.settings.service_id)
        if self.failed:
            name = f"fail-count-{self.call.environ.get('OCF_RESOURCE_INSTANCE', 'eni')}#start_0"
            self.deps.attrd(["--name", name, "--delete"], self.call.deadline.part(READ_SECONDS))

    def _take(self) -> None:
        fenced = self.settings.fencing and self.deps.is_alone(self.until.left())
        self.outcome = self.mover.take(fenced, self.until)
        self.phases.update(self.outcome.phases)

    def _wait_until_here(self) -> None:
        began = self.deps.clock.now()
        is_here = self.mover.wait_until_here(self.until)
        self.phases["link"] = waited = self.deps.clock.now() - began
        if not is_here:
            given_back = self._give_back()
            # tests/faults matches this text in the journal.
            raise Failure(
                f"{self.settings.service_id} is {self.mover.moved}, but no link with the MAC {self.config.mac} came"
                f" within {waited:.1f} s; {given_back}"
            )

    def _wait_for_connections(self) -> None:
        """Wait briefly for the commit. A slow one continues while this node forwards."""
        if self.commit is None:
            return
        began = self.deps.clock.now()
        self.commit.join(self.until.part(self.until.left() / 2))
        self.phases["connections"] = self.deps.clock.now() - began
        if self.commit.error:
            self.call.log("warning", action="start", commit="failed", reason=self.commit.error)

    def _give_back(self) -> str:
        """Release a service that does not work here, so that the peer can take it. Return the result as a message."""
        try:
            self.mover.give_back(self.call.deadline)
        except (MoveError, ApiError, Failure) as error:
            return f"it could not be {self.mover.undone}: {error}"
        return f"it was {self.mover.undone}"

    def _configure(self) -> None:
        """Configure and verify the link, retrying if another tool interferes. On failure, remove all of it."""
        began = self.deps.clock.now()
        deadline = self.call.deadline.part(failed_starts.step_timeout(CONFIGURE_SECONDS, self.failed))
        try:
            while True:
                found = self._try_to_configure()
                if not found:
                    break
                if deadline.left() <= VERIFY_INTERVAL:
                    break
                time.sleep(VERIFY_INTERVAL)
        except BaseException:
            netconfig.tear_down(self.config)
            raise
        if found:
            netconfig.tear_down(self.config)
            raise Failure(f"{'; '.join(found)}; {self._give_back()}")
        self.phases["configure"] = self.deps.clock.now() - began

    def _try_to_configure(self) -> list[str]:
        """Configure the link once and return the remaining faults."""
        try:
            netconfig.configure(self.config)
            return netconfig.faults(netconfig.read_view(self.config), self.config)
        except netconfig.HostError as error:
            return [str(error)]

    def _log_success(self) -> None:
        outcome = self.outcome
        self.call.log(
            "notice",
            action="start",
            rc=0,
            **self.settings.named,
            instance=self.mover.instance_id or None,
            previous=outcome and outcome.previous_instance_id,
            **self.mover.log_fields(),
            **{phase: self.phases.get(phase, 0.0) for phase in self.mover.phases},
            flows=self.commit and self.commit.flows,
            commit=self.commit and self.commit.seconds,
            whole=self.commit and str(self.commit.whole).lower(),
            seconds=self.deps.clock.now() - self.began,
        )

    def _record_move(self) -> None:
        """Record the completed move for `evernat status`. A restart in place is not a move."""
        outcome = self.outcome
        if outcome is None:
            return
        moves.record(
            {
                "at": time.time(),
                **self.settings.named,
                "previous": outcome.previous_instance_id,
                "forced": outcome.forced,
                "seconds": round(self.deps.clock.now() - self.began, 3),
                "why": why_moved(outcome.previous_instance_id, self.deps.has_lost_a_host(READ_SECONDS)),
                "phases": {phase: round(self.phases.get(phase, 0.0), 3) for phase in self.mover.phases},
                "connections": self.commit and self.commit.flows,
            }
        )


def why_moved(previous: str | None, is_lost: bool) -> str:
    """Return the cause of a move, which is stored in the move history and appears in the JSON status.

    previous: the instance that had the service.
    is_lost: whether a node is missing from this node's partition.
    """
    if is_lost:
        return "the peer was lost"
    return "the peer was no longer active" if previous else "a switchover, or no node was active"
