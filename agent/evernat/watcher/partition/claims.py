# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who serves, told and asked by way of EC2 while the two hosts cannot hear each other.

Two hosts in two availability zones may both be well, and cut off from each other. The one that serves claims the
Elastic IP (resources/eip/claim_tags.py). The other one asks for claims before it thinks of taking over. A host that has
lost the
Elastic IP meanwhile learns it here, and stops. How EC2 is asked, and why its old answers do no harm:
watcher/partition/eip_witness.py.

The host that serves is *sure* for a while that nobody else has the Elastic IP: while it hears the other host, and
while EC2 has its claim. After that it *doubts*, until EC2 has said who has it.
"""

from __future__ import annotations

import time

from evernat.util.background import Background
from evernat.watcher.decision import CLAIMED, UNKNOWN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.eip_witness import Witness


SILENT_SECONDS = 0.3  # of the other host, until the one that serves says so: three probes
ASK_AFTER = 0.9  # of silence, so that there was the time for it, and for a second try
SOONEST, LATEST = 5.0, 30.0  # seconds between two claims: rarer the longer the other host is away
RENEWAL = 7.0  # seconds that the next claim may take until the last one ends
ASK_SECONDS, ASK_LATEST = 2.0, 10.0  # between two questions of the host that does not serve: rarer, too
AT_ONCE, AGAIN_SECONDS = 0.1, 1.0  # after one error, and after many
# Where EC2 throttles or is away, the host that serves needs time to claim its service. So one answer says too little.
MORE_ANSWERS, MORE_SECONDS = 2, 0.8
ENDS_SECONDS = 0.3  # between two questions as a claim ends, because EC2's clock tells whole seconds
HEARD_SECONDS = 6.0  # until a claim is ended: a bad way between the zones has a short silence every second
UNHEARD = 1.5  # of silence, or of this host's own standstill: as long as a cluster takes to miss a host


class Answer:
    """What came of a question. is_lost: the Elastic IP leads to the other host.

    claimed: seconds for which this host has claimed it. others: for which the other one has; None if not asked for.
    """

    def __init__(self, is_lost: bool = False, claimed: float = 0.0, others: float | None = None) -> None:
        self.is_lost = is_lost
        self.claimed = claimed
        self.others = others


class NoAnswer:
    """EC2 has not answered. That says nothing of who serves."""


def claim_for(silent_for: float) -> tuple[float, float]:
    """Seconds until the next claim, and those for which this one is to hold: a lost host does not renew it."""
    pause = min(LATEST, max(SOONEST, silent_for / 10))
    return pause, pause + RENEWAL


class Claims:
    """Asks in the background, only while it matters. `tick()` never waits."""

    def __init__(
        self,
        witness: Witness,
        is_starting: Callable[[], bool],
        log: Log,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        self._witness = witness
        self._is_starting = is_starting  # a start may have taken it, and not be done
        self._log = log
        self._now = now
        self._background: Background[Answer | NoAnswer] = Background()
        self._due = self._asked_at = 0.0
        self._asked_in_silence = False
        # EC2's errors: in a row, whether the log has them, and whether there was one in this silence.
        self._errors, self._is_logged, self._has_trouble = 0, False, False
        self._wanted_answers = 0  # more of them, until this host believes that nobody claims it
        # What this host sees.
        self._here: bool | None = None
        self._silent_since: float | None = None
        self._heard_since = now()
        self._both_serve = self._missed = False
        # What this host knows while it serves.
        self._sure_until = 0.0
        self._claimed_until = self._renewed_at = 0.0  # its own claim's end, and when the next one is due
        self._lost = self._gives_way = False
        self._hidden_until = 0.0  # until then, its own claim may stand where the other host's was
        # And while it does not: the seconds for which the other host claims it, None if that is not known yet.
        self._others: float | None = None

    def tick(self, here: bool, answers: bool, host_answers: bool, missed: bool = False) -> bool:
        """What a round saw; returns whether this host has lost what it still serves.

        missed: the slow check found no Elastic IP here, so somebody may have given it to the other host.
        """
        now = self._now()
        if here != self._here:
            self._turn(here, host_answers, now)
        found = self._background.take(here)
        if found is not None:
            self._take(found, now)
        self._missed = here and missed
        self._hear(here, here and answers, host_answers, now)
        doubts = here and now >= self._sure_until
        if self._background.thread is None and now >= self._due and self._matters(doubts, now):
            self._ask(here, doubts, now)
        # The cluster comes together within a second, and would keep the service where it is not barred. So a host that
        # doubts gives way as soon as the other one serves, too, and goes on when EC2 says that it may.
        self._gives_way = doubts and (self._gives_way or (self._both_serve and not self._is_starting()))
        return here and (self._lost or self._gives_way)

    def is_claimed(self) -> str:
        """Why this host must leave it alone: CLAIMED or UNKNOWN. Empty if it need not."""
        if self._others is None:
            return UNKNOWN
        return CLAIMED if self._others > 0 else ""

    def _turn(self, here: bool, host_answers: bool, now: float) -> None:
        """A start or a stop is done. A start serves only after EC2 has associated the Elastic IP."""
        is_first = self._here is None  # this program is new, and not what it sees
        self._here = here
        self._background = Background()
        self._lost, self._others = False, None
        self._sure_until = now + (UNHEARD if here and (host_answers or not is_first) else 0.0)
        self._claimed_until = self._renewed_at = 0.0
        self._due = now if here else now + ASK_AFTER

    def _hear(self, here: bool, both_serve: bool, host_answers: bool, now: float) -> None:
        if both_serve and not self._both_serve:
            self._due = now
        self._both_serve = both_serve
        if not host_answers:
            if self._silent_since is None:
                self._begin_silence(here, now)
            return
        if self._silent_since is not None:
            self._silent_since = self._others = None
            self._heard_since = self._due = now
        if here and now < self._sure_until:
            self._sure_until = max(self._sure_until, now + UNHEARD)
        if not both_serve and not self._missed:
            self._lost = False

    def _begin_silence(self, here: bool, now: float) -> None:
        self._silent_since = now
        self._errors, self._has_trouble, self._wanted_answers = 0, False, 0  # what was long ago says nothing of EC2 now
        if not (here and self._asked_in_silence):  # only what a serving host asked in the last silence still counts
            self._background = Background()
        self._due = max(now + SILENT_SECONDS, self._renewed_at) if here else now + ASK_AFTER

    def _matters(self, doubts: bool, now: float) -> bool:
        if self._silent_since is not None or self._both_serve or self._missed or doubts:
            return True
        return self._claimed_until > 0 and now - self._heard_since >= HEARD_SECONDS

    def _ask(self, here: bool, doubts: bool, now: float) -> None:
        """Begin the question that fits."""
        witness, self._asked_at = self._witness, now
        self._asked_in_silence = self._silent_since is not None
        silent_for = 0.0 if self._silent_since is None else now - self._silent_since
        if not here:
            self._due = now + min(ASK_LATEST, max(ASK_SECONDS, silent_for / 10))
            if not self._is_starting():  # a start asks for itself
                is_patient = self._has_trouble  # the first trouble is to be known at once
                self._begin(lambda: Answer(others=witness.claimed_for(is_patient)))
        elif self._asked_in_silence and self._lost:  # a claim would be untrue, and hide the other host's
            self._due = now + ASK_SECONDS
            self._begin(lambda: Answer(witness.is_lost(False)))
        elif self._asked_in_silence:
            pause, seconds = claim_for(silent_for)
            self._due = self._renewed_at = now + pause
            asks = doubts or now < self._claimed_until  # the first claim of a silence is enough for a while
            self._begin(lambda: _claim(witness, seconds, asks, not doubts))
        elif self._both_serve or self._missed or doubts:
            self._due = now + (ASK_SECONDS if self._both_serve else LATEST)
            is_sure = not doubts and not self._both_serve
            self._begin(lambda: Answer(witness.is_lost(is_sure)))
        else:
            self._claimed_until = self._renewed_at = 0.0
            self._due = now + ASK_SECONDS
            self._begin(lambda: _claim(witness, 0.0, False, True))

    def _begin(self, question: Callable[[], Answer]) -> None:
        self._background.begin(self._here is True, lambda: self._answer(question))

    def _answer(self, question: Callable[[], Answer]) -> Answer | NoAnswer:
        try:
            return question()
        except Exception as error:
            if not self._is_logged:
                self._log("warning", action="claim", reason=f"{type(error).__name__}: {error}")
            self._is_logged = True
            return NoAnswer()

    def _take(self, found: Answer | NoAnswer, now: float) -> None:
        if isinstance(found, NoAnswer):
            self._errors += 1
            self._renewed_at = 0.0
            self._expect_trouble()
            if self._silent_since is not None or self._both_serve:
                self._due = min(self._due, now + min(AGAIN_SECONDS, AT_ONCE * 2 ** min(self._errors - 1, 10)))
            return
        self._errors, self._is_logged = 0, False
        if found.others is not None:
            self._take_others(found.others, now)
        elif found.is_lost:
            if not self._is_starting():
                self._lost, self._sure_until = True, 0.0
                if found.claimed:
                    self._hidden_until = self._asked_at + LATEST + RENEWAL
                elif not self._asked_in_silence:
                    self._hidden_until = 0.0
        else:
            if self._lost and self._silent_since is not None:  # it is back, and not claimed yet
                self._due = now
            self._lost = False
            if found.claimed:
                self._claimed_until = self._asked_at + found.claimed
            self._sure_until = max(self._sure_until, self._asked_at + found.claimed, now + UNHEARD)

    def _take_others(self, claimed_for: float, now: float) -> None:
        """What EC2 said of the other host's claim."""
        seconds = max(claimed_for, self._hidden_until - now)
        if self._silent_since is None:
            self._others = None
        elif seconds > 0:
            self._others = seconds
            self._due = max(now + ENDS_SECONDS, self._asked_at + seconds)  # a lost host does not renew its claim
            self._wanted_answers = MORE_ANSWERS if self._has_trouble else 0
        elif self._wanted_answers:
            self._wanted_answers -= 1
            self._due = now + MORE_SECONDS
        else:
            if self._others is None:
                self._due = now  # once more, because the cluster still waits for the other host
            self._others = 0.0

    def _expect_trouble(self) -> None:
        """EC2's first error in a silence: the other host may have met one, too."""
        if not self._has_trouble:
            self._has_trouble, self._wanted_answers, self._others = True, MORE_ANSWERS, None


def _claim(witness: Witness, seconds: float, asks: bool, is_sure: bool) -> Answer:
    """The claim comes before any question, because the other host may ask for it in a moment.

    asks: whether the Elastic IP leads here still.
    """
    witness.claim(seconds)
    try:
        return Answer(is_lost=asks and witness.is_lost(is_sure), claimed=seconds)
    except Exception:
        if not is_sure:
            raise
        return Answer(claimed=seconds)
