# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check this node's internet access ("uplink"), and fail over if the active node has lost it but the standby has not.

Every few seconds, a thread of the monitoring daemon connects to the servers in the resource parameter `path_targets`.
The active node connects from the floating ENI, the interface that moves on failover. The standby connects from its
primary interface. Each node publishes the result in the Pacemaker node attribute `path`.

The active node releases the ENI only if its uplink first worked with the ENI and then failed, and the standby reports
GOOD. A fault that moves with the ENI thus causes only one failover, and a fault on both nodes causes none.
"""

from __future__ import annotations

import time

from evernat.kernel import netconfig
from evernat.pacemaker.commands import attrd
from evernat.pacemaker.names import PATH
from evernat.util.background import Background
from evernat.util.deadline import Deadline
from evernat.watcher.decision import Verdict

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.util.log import Log
    from evernat.watcher.attributes import Attribute
    from evernat.watcher.tcp_probe import TcpProbe


LOST, GOOD, UNKNOWN = 0, 1, 2  # uplink states, as stored in the node attribute
STATE_REASONS = {
    LOST: "the internet is no longer reachable",
    GOOD: "the internet is reachable",
    UNKNOWN: "the internet has not been reachable, or not for long enough",
}

# Warnings for an uplink that has never worked, keyed by whether this node is active.
NEVER_REACHED_WARNINGS = {
    True: "no target has answered from the ENI's address yet: until one does, this node keeps the ENI",
    False: "no target has answered over the primary link yet, or the EC2 endpoint does not: until both do, the peer"
    " keeps the ENI",
}

INTERVAL_SECONDS = 2.0  # seconds between the starts of two rounds of probes
# An outage that affects both nodes must cause no failover. The standby therefore stops reporting GOOD long before the
# active node would release the ENI, and is slow to report GOOD again.
LOST_ROUNDS = 5  # consecutive failures before the active node reports LOST
GOOD_ROUNDS = 5  # consecutive successes before the standby reports GOOD
RELEASE_SECONDS = 30.0  # how long a node stays barred after it decides to release the ENI
QUERY_SECONDS = 2.0  # timeout for reading the peer's attribute


class UplinkState:
    """One node's internet access, derived from the probe rounds. Times are monotonic seconds.

    holddown: the minimum number of seconds for which the node keeps the ENI after taking it.
    """

    def __init__(self, holddown: float) -> None:
        self.value: int | None = None  # None before the first round, which leaves the attribute unchanged
        self._holddown = holddown
        self._here: bool | None = None
        self._since = 0.0
        self._good = self._bad = 0  # consecutive successful and failed rounds
        self._was_good = False
        self._given_up_at: float | None = None

    def place(self, here: bool, now: float) -> None:
        """Record whether the ENI is on this node. A change resets the state, because the probes take another path."""
        if here != self._here:
            self._here, self._since = here, now
            self._good = self._bad = 0
            self._was_good = False
            self.value = None

    def count(self, answered: bool) -> None:
        """Record one round. `answered` is whether any target responded."""
        self._good, self._bad = (self._good + 1, 0) if answered else (0, self._bad + 1)
        self._was_good = self._was_good or answered
        if self._good >= (1 if self._here else GOOD_ROUNDS):
            self.value = GOOD
        elif self._bad >= (LOST_ROUNDS if self._here else 1):
            self.value = LOST if self._was_good else UNKNOWN
        elif self.value is None:
            self.value = UNKNOWN

    @property
    def is_mute(self) -> bool:
        """Whether the current uplink has never worked and has failed often enough for a warning."""
        return not self._was_good and self._bad >= LOST_ROUNDS

    def may_give_up(self, now: float) -> bool:
        """Return whether this node should release the ENI, provided that the peer has internet access."""
        holddown_expired = now - self._since >= self._holddown
        return bool(self._here) and self.value == LOST and holddown_expired and not self.is_giving_up(now)

    def give_up(self, now: float) -> None:
        """Start releasing the ENI. If it is still here after RELEASE_SECONDS, the hold-down restarts from then."""
        self._given_up_at = now
        self._since = now + RELEASE_SECONDS

    def is_giving_up(self, now: float) -> bool:
        return self._given_up_at is not None and now - self._given_up_at < RELEASE_SECONDS


class Round:
    """The result of one probe round. `trouble` describes an internal error, which counts as a failed round."""

    def __init__(self, here: bool, answered: bool, other_is_good: bool = False, trouble: str = "") -> None:
        self.here = here
        self.answered = answered
        self.other_is_good = other_is_good
        self.trouble = trouble


class Prober:
    """Probe of the targets and of the peer's attribute. Blocks for half a second per unresponsive address."""

    def __init__(self, mac: str, ip: str, targets: Sequence[TcpProbe], endpoint: TcpProbe, name: str = PATH) -> None:
        """Set up the probe. `name` is the name of the node attribute."""
        self._mac = mac
        self._ip = ip
        self._targets = targets
        self._name = name
        self._endpoint = endpoint  # a standby that cannot reach the EC2 endpoint could not take the ENI

    def ask(self, here: bool, ask_other: bool) -> Round:
        """Run one round. If it fails and `ask_other` is set, check whether the peer's attribute is GOOD."""
        source = self._ip if here else self._primary()
        answered = source is not None and self._answered(source, here)
        return Round(here, answered, ask_other and not answered and is_any_good(_query(self._name)))

    def _answered(self, source: str, here: bool) -> bool:
        for server in (*self._targets, self._endpoint):
            server.refresh()
        return any(server.answers(source) for server in self._targets) and (here or self._endpoint.is_reachable())

    def _primary(self) -> str | None:
        try:
            found = netconfig.read_primary(self._mac)
        except OSError:
            return None
        return None if found is None else found.ip


def is_any_good(output: str) -> bool:
    """Return whether the output of `attrd_updater --query --all` shows a node whose attribute is GOOD."""
    return f'value="{GOOD}"' in output.split()


def _query(name: str) -> str:
    """Return the attribute of all nodes, or "" on failure, so that the peer does not count as healthy."""
    succeeded, output = attrd(["--name", name, "--query", "--all"], Deadline(QUERY_SECONDS))
    return output if succeeded else ""


class UplinkCheck:
    """Watcher component that runs the probes, publishes `path` and releases the ENI. `tick()` never blocks."""

    def __init__(
        self,
        health: UplinkState,
        ask: Callable[[bool, bool], Round],
        attribute: Attribute,
        log: Log,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        self.attribute = attribute
        self._health = health
        self._ask = ask
        self._log = log
        self._now = now
        self._due = 0.0
        self._background: Background[Round] = Background()
        self._last_warning = ""

    def tick(self, here: bool) -> bool:
        """Return whether this node is releasing the ENI or has just done so. `here` is whether it has the ENI."""
        now = self._now()
        self._health.place(here, now)
        result = self._background.take(here)
        if result is not None:
            self._handle_round(result, now)
        if self._background.thread is None and now >= self._due:
            self._begin(here, now)
        self.attribute.tick()
        return self._health.is_giving_up(now)

    def _begin(self, here: bool, now: float) -> None:
        self._due = now + INTERVAL_SECONDS
        # Wait until this node's attribute is LOST, so that any GOOD value must be the peer's.
        ask_other = self._health.may_give_up(now) and self.attribute.settled == LOST
        self._background.begin(here, lambda: self._run(here, ask_other))

    def _run(self, here: bool, ask_other: bool) -> Round:
        try:
            return self._ask(here, ask_other)
        except Exception as error:  # a standby that cannot probe must not stay GOOD
            return Round(here, False, trouble=f"{type(error).__name__}: {error}")

    def _handle_round(self, result: Round, now: float) -> None:
        self._health.count(result.answered)
        value = self._health.value
        if value is not None:
            self.attribute.set(Verdict(value, STATE_REASONS[value]))
        self._warn_once(result.trouble or (NEVER_REACHED_WARNINGS[result.here] if self._health.is_mute else ""))
        if result.other_is_good and self._health.may_give_up(now):
            self._health.give_up(now)
            # tests/faults/faults.yml matches this message in the journal.
            self._log("warning", action="path", reason="only the peer reaches the internet: this node releases the ENI")

    def _warn_once(self, reason: str) -> None:
        """Log a warning unless the previous round had the same one."""
        if reason and reason != self._last_warning:
            self._log("warning", action="path", reason=reason)
        self._last_warning = reason
