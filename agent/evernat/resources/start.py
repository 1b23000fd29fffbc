# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""start: brings the service here.

Guard against a leak, have AWS move it, wait until it has arrived in this kernel, configure, verify. Meanwhile the
replica of the other host's connections is committed to the kernel, so that the link finds them there. A step that
fails is tried again for some seconds; then the start fails, and Pacemaker makes another one, here or on the other host.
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
from evernat.replication.conntrackd import ReplicaError
from evernat.resources import repair
from evernat.resources.dependencies import READ_SECONDS, Dependencies
from evernat.state import failed_starts, moves
from evernat.util.lock import Lock

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.replication.commit import Commit
    from evernat.resources.mover import Mover, Outcome
    from evernat.resources.settings import Settings

GIVE_BACK_SHARE, GIVE_BACK_MAX = 0.2, 10.0  # what a start keeps of its time to undo its own attach
CONFIGURE_SECONDS = 5.0  # of the first start; see failed_starts.step_timeout
VERIFY_INTERVAL = 0.05


def start(call: Call, tools: Dependencies, mover: Callable[[Call, Any], Mover]) -> int:
    """Returns 0, or raises Failure with code 1. mover: made of the call and the tools."""
    until = call.deadline.part(call.deadline.left() / 2)
    with Lock(call.settings.service_id, until, "start") as locked:
        if not locked:
            call.log("warning", action="start", reason="no lock: another start or stop may be under way")
        try:
            return _Start(call, tools, mover(call, tools)).run()
        except netconfig.HostError as error:
            raise Failure(str(error)) from error


class _Start:
    def __init__(self, call: Call, tools: Dependencies, mover: Mover) -> None:
        self.call = call
        self.settings: Settings = call.settings
        self.tools = tools
        self.config = call.settings.link_config()
        self.began = tools.clock.now()
        left = call.deadline.left()
        self.until = call.deadline.part(left - min(GIVE_BACK_MAX, left * GIVE_BACK_SHARE))
        self.mover = mover
        self.outcome: Outcome | None = None
        self.commit: Commit | None = None
        self.phases: dict[str, float] = {}
        self.failed = 0  # starts before this one

    def run(self) -> int:
        view = netconfig.read_view(self.config)
        if view.link is not None and not netconfig.faults(view, self.config):
            self.call.log("info", action="start", rc=0, **self.settings.named, already="running")
            self.failed = failed_starts.undo(self.settings.service_id)
            self._forget_failures()
            return ocf.OCF_SUCCESS
        self.failed = self.mover.failed = failed_starts.begin(self.settings.service_id)
        self._prepare_host()
        self._pause_after_failures()
        if self.settings.replication:
            self.commit = self.tools.commit()
        if view.link is None or not self.mover.is_ours():
            self._take()
        self._wait_until_here()
        self._wait_for_connections()
        self._configure()
        self._log_success()
        self._tidy_up_replica()
        self._forget_failures()
        self._remember()
        return ocf.OCF_SUCCESS

    def _prepare_host(self) -> None:
        """A host that cannot forward must not have the interface. Raises Failure."""
        missing = netconfig.missing_for_start(self.config)
        if missing:
            repair.apply_for_start(self.call, DataPath(self.settings.data_path, self.settings.service_id), missing)
            missing = netconfig.missing_for_start(self.config)
        if missing:
            raise Failure(f"this host cannot forward: {'; '.join(missing)}")
        netconfig.prepare(self.config)

    def _pause_after_failures(self) -> None:
        seconds = min(failed_starts.pause(self.failed), self.until.left() / 2)
        if seconds > 0:
            self.call.log("warning", action="start", failed_before=self.failed, pause=seconds)
            self.tools.clock.sleep(seconds)

    def _forget_failures(self) -> None:
        """Pacemaker prefers the host with fewer starts that failed: those from before this one count no more."""
        failed_starts.forget(self.settings.service_id)
        if self.failed:
            name = f"fail-count-{self.call.environ.get('OCF_RESOURCE_INSTANCE', 'eni')}#start_0"
            self.tools.attrd(["--name", name, "--delete"], self.call.deadline.part(READ_SECONDS))

    def _take(self) -> None:
        fenced = self.settings.fencing and self.tools.is_alone(self.until.left())
        self.outcome = self.mover.take(fenced, self.until)
        self.phases.update(self.outcome.phases)

    def _wait_until_here(self) -> None:
        began = self.tools.clock.now()
        is_here = self.mover.wait_until_here(self.until)
        self.phases["link"] = waited = self.tools.clock.now() - began
        if not is_here:
            given_back = self._give_back()
            raise Failure(
                f"{self.settings.service_id} is {self.mover.moved}, but no link with the MAC {self.config.mac} came"
                f" within {waited:.1f} s; {given_back}"
            )

    def _wait_for_connections(self) -> None:
        """A packet that came before its connection is there would begin another one, from another port."""
        if self.commit is None:
            return
        began = self.tools.clock.now()
        self.commit.join(self.until.part(self.until.left() / 2))
        self.phases["connections"] = self.tools.clock.now() - began
        if self.commit.error:
            self.call.log("warning", action="start", commit="failed", reason=self.commit.error)

    def _tidy_up_replica(self) -> None:
        if self.commit is None:
            return
        try:
            self.tools.ask_conntrackd(self.commit.afterwards())
        except ReplicaError as error:
            self.call.log("warning", action="start", reason=str(error))

    def _give_back(self) -> str:
        """The interface is no use here, and must not be kept from others. Returns what came of it."""
        try:
            self.mover.give_back(self.call.deadline)
        except (MoveError, ApiError, Failure) as error:
            return f"it could not be {self.mover.undone}: {error}"
        return f"it was {self.mover.undone}"

    def _configure(self) -> None:
        """Configure and verify, again if another tool came between. Never leaves half of it up."""
        began = self.tools.clock.now()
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
        self.phases["configure"] = self.tools.clock.now() - began

    def _try_to_configure(self) -> list[str]:
        """Returns what keeps the interface from serving."""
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
            seconds=self.tools.clock.now() - self.began,
        )

    def _remember(self) -> None:
        """For `evernat status`, once the interface is in service. A start in place is no move."""
        outcome = self.outcome
        if outcome is None:
            return
        moves.record(
            {
                "at": time.time(),
                **self.settings.named,
                "previous": outcome.previous_instance_id,
                "forced": outcome.forced,
                "seconds": round(self.tools.clock.now() - self.began, 3),
                "why": why_moved(outcome.previous_instance_id, self.tools.has_lost_a_host(READ_SECONDS)),
                "phases": {phase: round(self.phases.get(phase, 0.0), 3) for phase in self.mover.phases},
                "connections": self.commit and self.commit.flows,
            }
        )


def why_moved(previous: str | None, is_lost: bool) -> str:
    """previous: the instance that had the interface. is_lost: a host is not in this one's partition."""
    if is_lost:
        return "the other host was lost"
    return "the other host had lost it" if previous else "the other host had given it up, or nobody had it"
