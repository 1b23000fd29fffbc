# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check and repair this node's NAT64 translator and rules, and switch over if only the peer's work.

No monitor fails and no constraint is involved, so a fault on both nodes leaves IPv4 NAT alone, and a node without NAT64
still takes over from a failed peer. The watcher's monitor publishes the result as the node attribute `nat64-down`.
translator_state.py makes the decisions.
"""

from __future__ import annotations

import math
import time

from evernat.kernel import translator
from evernat.kernel.data_path import APPLY_SECONDS, CHECK_SECONDS, MISPLACED, DataPath, PathError
from evernat.pacemaker.names import NAT64_DOWN
from evernat.state import change_marker, nat64
from evernat.util import process
from evernat.util.background import Background
from evernat.util.deadline import Deadline
from evernat.watcher.checks.translator_state import Repairs, Switchovers

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.checks.outdated import Node

ELECTION_LOCK_FILE = "/run/evernat-nat64-watcher.lock"
INTERVAL_SECONDS = 1.0
PROBE_SECONDS = 0.9
RULES_SECONDS = 5.0  # time between checks of the rules, which can take several child processes
NOT_INSTALLED = "cluster_nat64 is on, but the role router has not installed the translator (router_nat64)"


class LocalTranslator:
    """This node's translator, with its rules and routes. The methods block."""

    def __init__(self) -> None:
        self._path = DataPath(translator.COMMAND, "nat64")
        self._missing: list[str] = []
        self._rules_due = 0.0

    def check(self) -> str:
        """Return why this node cannot translate, or ""."""
        if not translator.is_enabled():
            return NOT_INSTALLED
        if problem := translator.probe(PROBE_SECONDS):
            return problem
        if time.monotonic() >= self._rules_due:
            before, self._missing = self._missing, self._read_missing()
            is_new = bool(self._missing) and not before  # the rules may be reloading, so confirm that at once
            self._rules_due = time.monotonic() + (0.0 if is_new else RULES_SECONDS)
        return "; ".join(self._missing)

    def repair(self) -> str:
        """Restore what is missing, and replace a dead or hung process. Return an error message or ""."""
        commands = [[translator.COMMAND, "apply"]]
        if translator.probe(PROBE_SECONDS):
            process.run(["systemctl", "kill", "--signal=KILL", translator.UNIT], CHECK_SECONDS)  # fails if it is dead
            commands.append(["systemctl", "--no-block", "start", translator.UNIT])
        results = [process.run(command, APPLY_SECONDS) for command in commands]
        self._rules_due = 0.0
        return "; ".join(process.failure_reason(result) for result in results if result.returncode)

    def _read_missing(self) -> list[str]:
        try:
            lines = [] if self._path.is_unchanged() else self._path.missing(Deadline(CHECK_SECONDS))
        except PathError:
            return self._missing  # a check that fails proves nothing
        return [line for line in lines if not line.startswith(MISPLACED)]  # the monitor corrects those


class TranslatorCheck:
    """Watcher component. The checks and the switchovers each run in a thread, and share the stored health.

    is_chosen: returns whether this one of the node's watchers checks the translator, which all services share.
    """

    def __init__(
        self,
        local: LocalTranslator,
        node: Node,
        is_chosen: Callable[[], bool],
        may_repair: bool,
        log: Log,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        self._local = local
        self._node = node
        self._is_chosen = is_chosen
        self._may_repair = may_repair
        self._log = log
        self._now = now
        self._checks: Background[None] = Background()
        self._moves: Background[None] = Background()
        self._repairs: Repairs | None = None
        self._switchovers = Switchovers()
        self._due = 0.0
        self.may_fail_back = True

    def tick(self, here: bool) -> None:
        """Start the work that is due. Never blocks."""
        now = self._now()
        if now < self._due:
            return
        self._due = now + INTERVAL_SECONDS
        self._checks.take(here)
        self._moves.take(here)
        is_on, health = _is_on(), nat64.read_health()
        is_down = is_on and health is not None and bool(health.problem)
        self.may_fail_back = not (is_down or self._switchovers.is_held_down(now))
        if self._checks.thread is None and is_on:
            self._checks.begin(here, self._check)
        elif self._checks.thread is None and self._repairs is not None:
            self._repairs = None
            nat64.forget_health()
        if not (here and is_down):
            self._switchovers.postpone()
        elif self._moves.thread is None:
            self._moves.begin(here, self._consider_switchover)

    def _check(self) -> None:
        if not self._is_chosen():
            return
        repairs = self._repairs = self._repairs or Repairs(self._resume())
        before, problem = repairs.health.problem, self._local.check()
        is_due = repairs.record_check(problem, self._now())
        nat64.write_health(repairs.health)
        if repairs.health.problem and not before:
            self._log("warning", action="nat64", found=problem)
        elif before and not repairs.health.problem:
            self._log("notice", action="nat64", gone=before)
        if is_due and self._may_repair and translator.is_enabled():
            self._log("warning", action="nat64", step="repair", error=self._local.repair() or None)
            repairs.record_repair(self._now())

    def _resume(self) -> nat64.Health:
        """Return the previous watcher's result, or only its count of repairs if the result has expired."""
        last = nat64.read_health(math.inf)
        return nat64.read_health() or nat64.Health(since=self._now(), repairs=last.repairs if last else 0)

    def _consider_switchover(self) -> None:
        peers = self._node.peers_with(NAT64_DOWN, "0")
        if not self._switchovers.is_due(bool(peers), self._now()):
            return
        self._switchovers.postpone()
        if any(map(self._node.may_switch_over, peers)):
            self._switchovers.record_attempt(self._now())
            self._log("warning", action="handover", reason="NAT64 works only on the peer")
            if error := self._node.switch_over():
                self._log("warning", action="handover", reason=error)


def _is_on() -> bool:
    """Return whether NAT64 should work. A run that turns it off removes the translator before the setting."""
    return nat64.is_on() and (translator.is_enabled() or not change_marker.is_set())
