# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher's part: keeps the standby's replica whole while the interface is elsewhere.

It asks the active host for all connections, knows when they have come, and clears this kernel of those that are over.
"""

from __future__ import annotations

import contextlib
import os
import threading
import time

from evernat.replication import conntrackd, markers
from evernat.replication.conntrackd import ReplicaError, Sample

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from contextlib import AbstractContextManager

    Run = Callable[[Sequence[str], float], str]


ANSWER_SECONDS = 2.5  # conntrackd says something each second, and asks again for what it missed
SETTLED_FLOWS, SETTLED_SHARE = 100, 0.01  # growth in a second that is everyday business, not the answer to a request
ANSWERED_SECONDS = 60.0  # by then the answer is here: a table that still grows as fast grows by itself
ASK_AGAIN_SECONDS = 10.0
SILENT_SECONDS = 10.0
BOOT_SECONDS = 2.0  # who is silent for less has not booted meanwhile, and has its connections still
SERVED_SECONDS = 2.0  # how long the ENI must have answered elsewhere for its connections here to be over
START_SECONDS = 600.0  # longer than any start takes


def is_whole(asked: Sample, before: Sample, now: Sample) -> bool:
    """Whether the answer to a request for all connections has come.

    asked: as the request was sent. before, now: two samples after it. The peer must have been heard since. What comes
    must be no more than what connections that come and go make up, because the answer comes at once and in one piece.
    """
    if now.at - asked.at < ANSWER_SECONDS or now.received <= asked.received or now.at <= before.at:
        return False
    growth = (now.flows - before.flows) / (now.at - before.at)
    return growth < max(SETTLED_FLOWS, SETTLED_SHARE * now.flows) or now.at - asked.at > ANSWERED_SECONDS


class Follower:
    """Looks after the replica, one step a second, in a thread of its own: conntrackd may be slow to answer.

    `whole` tells whether all connections of the other host are here, `why` why that is thought: empty before the first
    judgement.
    """

    def __init__(
        self,
        run: Run | None = None,
        daemon: Callable[[], object] | None = None,
        now: Callable[[], float] = time.monotonic,
        alone: Callable[[], AbstractContextManager[bool]] = lambda: contextlib.nullcontext(True),
        service: str = "",
    ) -> None:
        """alone: no start begins while it lasts, if it is true. service: which one, where the pair has several."""
        self.whole = False
        self.why = ""
        self._seen: tuple[bool, bool] | None = None  # nothing was observed yet
        self._changed = threading.Event()
        self._run = run or conntrackd.run_command
        self._daemon = daemon or conntrackd.identity
        self._now = now
        self._service = service
        self._alone = alone  # what a start has committed is needed as soon as it has the ENI
        self._known: object = None  # the daemon that was there in the last step
        self._was_here = self._answered = False
        self._served_since: float | None = None
        self._silent_since: float | None = None
        self._asked: Sample | None = None
        self._before: Sample | None = None
        self._heard = 0.0

    def start(self) -> None:
        threading.Thread(target=self._follow, daemon=True).start()

    def observe(self, here: bool, answers: bool) -> None:
        """What the watcher saw: the ENI is on this host; it answers from elsewhere. A change is looked into at once."""
        if (here, answers) != self._seen:
            self._seen = here, answers
            self._changed.set()

    def _follow(self) -> None:
        while True:
            self._changed.wait(1.0)
            self._changed.clear()
            self.step()

    def step(self) -> None:
        """Look, ask, judge."""
        if self._seen is None:
            return
        here, answers = self._seen
        daemon = self._daemon()
        is_new, self._known = daemon != self._known, daemon
        # A new holder has its connections in the kernel as soon as it answers, not when the old one loses the ENI.
        moved = (self._was_here and not here) or (answers and not self._answered)
        is_back = self._is_back(here, answers)
        self._was_here, self._answered = here, answers
        if here:
            self._hold(is_new)
        elif daemon is None:
            self._tell(False, "conntrackd does not run")
            self._asked = None
        else:
            try:
                self._stand_by(is_new or moved, answers, is_back)
            except ReplicaError as error:
                self._tell(False, str(error))
                self._asked = None

    def _hold(self, is_new: bool) -> None:
        """The holder's own kernel is the truth. What a new daemon has missed, the other host has missed, too."""
        self._served_since = self._asked = self._before = None
        self._tell(True, "it is here")
        if is_new and self._known is not None:
            with contextlib.suppress(ReplicaError):  # the other host asks as well, once it hears nothing
                self._run([conntrackd.COMMAND, "-B"], conntrackd.REQUEST_SECONDS)

    def _is_back(self, here: bool, answers: bool) -> bool:
        """Whether the ENI answers again after a silence that is long enough for its holder to have booted."""
        since = self._silent_since
        if here or answers:
            self._silent_since = None
        elif self._answered and since is None:
            self._silent_since = self._now()
        return answers and since is not None and self._now() - since >= BOOT_SECONDS

    def _stand_by(self, ask: bool, answers: bool, is_back: bool) -> None:
        self._clear_kernel()
        now = self._sample()
        if is_back or (answers and self._is_heard_again(now)):
            # Nobody has told what ended meanwhile. Such a connection would be in the way of a new one with its port.
            # While nobody serves the ENI this replica is all that is left of them.
            self._run([conntrackd.COMMAND, "-f", "external"], conntrackd.REQUEST_SECONDS)
            self._heard, ask = now.at, True
        if ask or self._asked is None or self._is_lost(now):
            self._run([conntrackd.COMMAND, "-n"], conntrackd.REQUEST_SECONDS)
            self._asked = self._before = now
            self._heard = self._heard or now.at
            self._tell(False, "the other host was asked for its connections")
        elif self._before is not None:
            if now.received > self._before.received:
                self._heard = now.at
            if not self.whole and is_whole(self._asked, self._before, now):
                self._tell(True, f"{now.flows} connections")
            elif self.whole and now.at - self._heard > SILENT_SECONDS:
                self._tell(False, f"conntrackd of the other host was not heard for {SILENT_SECONDS:.0f} s")
            self._before = now

    def _is_heard_again(self, now: Sample) -> bool:
        is_heard = self._before is not None and now.received > self._before.received
        return is_heard and now.at - self._heard > SILENT_SECONDS

    def _is_lost(self, now: Sample) -> bool:
        """Whether a request had no answer, or its answer has become old."""
        asked = self._asked
        return asked is not None and not self.whole and now.at - max(asked.at, self._heard) > ASK_AGAIN_SECONDS

    def _clear_kernel(self) -> None:
        """Connections that were here are the other host's now: one that has ended there must not come back."""
        now = self._now()
        if not self._answered:
            self._served_since = None
        elif self._served_since is None:
            self._served_since = now
        elif now - self._served_since >= SERVED_SECONDS and self._are_over(now, self._served_since):
            with self._alone() as alone:
                if alone and self._are_over(now, self._served_since):  # a start may have come and gone meanwhile
                    self._clear()

    def _clear(self) -> None:
        with contextlib.suppress(OSError):
            os.unlink(markers.MARK)
        self._run([conntrackd.COMMAND, "-F"], conntrackd.REQUEST_SECONDS)

    def _are_over(self, now: float, served_since: float) -> bool:
        """Not what a start has only just committed: the other host's last answers may be younger than that."""
        try:
            began = markers.marked(self._service)
        except (OSError, ValueError):
            return True
        return began is not None and not max(served_since, now - START_SECONDS) <= began <= now

    def _sample(self) -> Sample:
        return conntrackd.parse_statistics(
            self._run([conntrackd.COMMAND, "-s"], conntrackd.STATISTICS_SECONDS), self._now()
        )

    def _tell(self, whole: bool, why: str) -> None:
        file = markers.path_for(self._service, markers.STATE)
        # It may not have been written, for want of room.
        if whole != markers.read_state(self._service) or not os.path.exists(file):
            with contextlib.suppress(OSError):
                markers.write(file, "1" if whole else "0")
        self.whole, self.why = whole, why


class MultiServiceFollower(Follower):
    """For a pair with several services: this host may serve others, whose connections stay.

    public_ip: by which the connections of this service are known. A start of any service brings those of all.
    """

    def __init__(
        self,
        service: str,
        public_ip: str,
        alone: Callable[[], AbstractContextManager[bool]],
        run: Run | None = None,
        link: int = conntrackd.FIRST,
    ) -> None:
        """link: the number of the conntrackd that replicates this service's connections."""
        run = run or conntrackd.runner(link)
        super().__init__(run, lambda: conntrackd.identity(link), alone=alone, service=service)
        self._public_ip = public_ip
        self._cleared_at = 0.0

    def _are_over(self, now: float, served_since: float) -> bool:
        try:
            last = markers.marked()
        except (OSError, ValueError):
            last = now
        if last is None or last < self._cleared_at:
            return False
        is_new_here = not os.path.exists(markers.path_for(self._service, markers.MARK))
        return is_new_here or super()._are_over(now, served_since)

    def _clear(self) -> None:
        self._cleared_at = self._now()
        with contextlib.suppress(ReplicaError):  # it fails where there is none
            self._run(["conntrack", "-D", "-f", "ipv4", "--reply-dst", self._public_ip], conntrackd.REQUEST_SECONDS)
