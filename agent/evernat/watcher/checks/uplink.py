# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Does the internet answer by the path that counts here: from the interface's address on the active host, else by the
primary link?

`Health` is what is made of the answers, without I/O: the node attribute `path`, and when the active host gives the
interface up. `UplinkCheck` asks every few seconds, in a thread. A host gives up only what it had: the internet answered
here
since the interface came, it no longer does, and the other host's attribute says that it does there. So a fault that
follows the interface costs one move, and one that both hosts see costs none.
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


LOST, GOOD, UNKNOWN = 0, 1, 2
WHY = {
    LOST: "the internet no longer answers",
    GOOD: "the internet answers",
    UNKNOWN: "the internet has not answered, or not for long enough",
}

MUTE = {
    True: "no target has answered from the ENI's address yet: until one does, this host keeps the ENI",
    False: "no target has answered by the primary link yet, or the EC2 endpoint does not: until they do, the other host"
    " keeps the ENI",
}

INTERVAL = 2.0  # seconds between the beginnings of two rounds
# A standby's attribute falls long before a holder gives up, and rises late: an outage that both see moves nothing.
LOST_ROUNDS = 5
GOOD_ROUNDS = 5
GIVING_UP_SECONDS = 30.0  # as long does the old holder keep off; then it is a host like any other
QUERY_SECONDS = 2.0


class Health:
    """What the rounds tell of one host. Times are monotonic seconds; holddown: seconds after the ENI came."""

    def __init__(self, holddown: float) -> None:
        self.value: int | None = None  # of the attribute; None before the first round: what was told holds
        self._holddown = holddown
        self._here: bool | None = None
        self._since = 0.0
        self._good = self._bad = 0  # rounds in a row
        self._was_good = False
        self._given_up_at: float | None = None

    def place(self, here: bool, now: float) -> None:
        """Where the ENI is. When it comes or leaves, another path counts, of which nothing is known."""
        if here != self._here:
            self._here, self._since = here, now
            self._good = self._bad = 0
            self._was_good = False
            self.value = None

    def count(self, answered: bool) -> None:
        """One round: whether any target answered."""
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
        """Whether no round has ever been good by the path that counts, for long enough to be told of."""
        return not self._was_good and self._bad >= LOST_ROUNDS

    def may_give_up(self, now: float) -> bool:
        """Whether a holder should ask how the other host is."""
        is_old = now - self._since >= self._holddown
        return bool(self._here) and self.value == LOST and is_old and not self.is_giving_up(now)

    def give_up(self, now: float) -> None:
        """Once: if the ENI is still here when the time is over, it counts as having come then."""
        self._given_up_at = now
        self._since = now + GIVING_UP_SECONDS

    def is_giving_up(self, now: float) -> bool:
        return self._given_up_at is not None and now - self._given_up_at < GIVING_UP_SECONDS


class Round:
    """What one round brought. trouble: a fault of ours, which is no answer either."""

    def __init__(self, here: bool, answered: bool, other_is_good: bool = False, trouble: str = "") -> None:
        self.here = here
        self.answered = answered
        self.other_is_good = other_is_good
        self.trouble = trouble


class Prober:
    """Asks the targets, and how the other host is. Blocks: for half a second for each address that is silent."""

    def __init__(self, mac: str, ip: str, targets: Sequence[TcpProbe], endpoint: TcpProbe, name: str = PATH) -> None:
        """name: of the node attribute."""
        self._mac = mac
        self._ip = ip
        self._targets = targets
        self._name = name
        self._endpoint = endpoint  # a standby that cannot reach it could not take the ENI

    def ask(self, here: bool, ask_other: bool) -> Round:
        """ask_other: whether it matters how the other host is; the own attribute is not GOOD then."""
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
    """Whether `attrd_updater --query --all` shows a host whose attribute is GOOD."""
    return f'value="{GOOD}"' in output.split()


def _query(name: str) -> str:
    """All hosts' attributes, "" if nobody tells: then the other host is not known to be fine."""
    told, output = attrd(["--name", name, "--query", "--all"], Deadline(QUERY_SECONDS))
    return output if told else ""


class UplinkCheck:
    """Rounds of probes, their attribute, and the decision. `tick()` never waits."""

    def __init__(
        self,
        health: Health,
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
        self._told = ""

    def tick(self, here: bool) -> bool:
        """Whether this host gives the ENI up, or has just done so. here: the ENI's link is on this host."""
        now = self._now()
        self._health.place(here, now)
        brought = self._background.take(here)
        if brought is not None:
            self._take(brought, now)
        if self._background.thread is None and now >= self._due:
            self._begin(here, now)
        self.attribute.tick()
        return self._health.is_giving_up(now)

    def _begin(self, here: bool, now: float) -> None:
        self._due = now + INTERVAL
        # Only once the own attribute is no longer GOOD: then one that is GOOD is the other host's.
        ask_other = self._health.may_give_up(now) and self.attribute.settled == LOST
        self._background.begin(here, lambda: self._run(here, ask_other))

    def _run(self, here: bool, ask_other: bool) -> Round:
        try:
            return self._ask(here, ask_other)
        except Exception as error:  # a standby that cannot ask must not stay good
            return Round(here, False, trouble=f"{type(error).__name__}: {error}")

    def _take(self, brought: Round, now: float) -> None:
        self._health.count(brought.answered)
        value = self._health.value
        if value is not None:
            self.attribute.set(Verdict(value, WHY[value]))
        self._tell(brought.trouble or (MUTE[brought.here] if self._health.is_mute else ""))
        if brought.other_is_good and self._health.may_give_up(now):
            self._health.give_up(now)
            self._log("warning", action="path", reason="only the other host reaches the internet: the ENI is given up")

    def _tell(self, reason: str) -> None:
        """Once for as long as it is so."""
        if reason and reason != self._told:
            self._log("warning", action="path", reason=reason)
        self._told = reason
