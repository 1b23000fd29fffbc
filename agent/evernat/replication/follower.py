# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the standby's copy (the "replica") of the active node's conntrack table complete.

The watcher, each node's monitoring daemon, runs a Follower in a thread. The Follower requests a full resync from the
peer's conntrackd and detects when it has finished. It also deletes the stale conntrack entries that remain from when
this node was active.
"""

from __future__ import annotations

import contextlib
import math
import os
import threading
import time

from evernat.kernel import netconfig, translator
from evernat.replication import conntrackd, markers, overruns, pickup
from evernat.replication.conntrackd import CommandTimeout, ReplicaError, Sample

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from contextlib import AbstractContextManager

    CommandRunner = Callable[[Sequence[str], float], str]  # (argv, timeout in seconds) -> output


# The minimum wait for a resync. It allows for conntrackd sending a message every second and requesting lost ones again.
RESYNC_MIN_SECONDS = 2.5
# A resync counts as finished once the replica grows by less than 100 entries, or 1% of its size, per second. Such slow
# growth is normal traffic.
SETTLED_FLOWS, SETTLED_FRACTION = 100, 0.01
RESYNC_MAX_SECONDS = 60.0  # a resync has finished by then; further rapid growth is real traffic
RETRY_SECONDS = 10.0  # an unanswered resync request is repeated after this time
SILENT_SECONDS = 10.0  # without packets from the peer for this long, the replica is out of date
BOOT_SECONDS = 2.0  # a peer that was silent for this long may have rebooted and lost its connections
PEER_ACTIVE_SECONDS = 2.0  # once the peer has been active for this long, local conntrack entries are stale
HANDSHAKE_SECONDS = 10.0  # a restarted conntrackd recovers no lost message before its handshake, so it resends twice
MIN_DELETED = 1000  # a deletion that times out is continued if it has removed this many entries
SECONDS_PER_ENTRY = 100e-6  # allowed for the peer's commit: five times its usual duration


def is_resync_complete(requested: Sample, before: Sample, now: Sample) -> bool:
    """Return whether a requested resync has finished, so that the replica is complete.

    `requested` was sampled when the request was sent; `before` and `now` are later samples. The peer must have sent
    packets since the request. A resync arrives at once in a single burst, so growth must be back to normal.
    """
    if now.at - requested.at < RESYNC_MIN_SECONDS or now.received <= requested.received or now.at <= before.at:
        return False
    growth = (now.flows - before.flows) / (now.at - before.at)
    return growth < max(SETTLED_FLOWS, SETTLED_FRACTION * now.flows) or now.at - requested.at > RESYNC_MAX_SECONDS


def seconds_until_stale(is_whole: bool, entries: int) -> float:
    """Return for how long the peer must have been active before this node deletes its own conntrack entries.

    The deletions are replicated, so they must not overtake the peer's commit. Until the peer's conntrackd has answered
    a resync request (`is_whole`), it may be stalled.
    """
    return PEER_ACTIVE_SECONDS + (entries * SECONDS_PER_ENTRY if is_whole else conntrackd.COMMIT_SECONDS)


class Follower:
    """A thread that maintains the replica once a second, so that a slow conntrackd cannot block the watcher.

    whole: whether this node has all of the peer's connections.
    why: the reason for that value; empty before the first evaluation.
    """

    def __init__(
        self,
        run: CommandRunner | None = None,
        daemon: Callable[[], object] | None = None,
        now: Callable[[], float] = time.monotonic,
        alone: Callable[[], AbstractContextManager[bool]] = lambda: contextlib.nullcontext(True),
        service: str = "",
        link: int = conntrackd.DEFAULT_DAEMON,
    ) -> None:
        """Set up the follower without starting its thread.

        alone: returns a lock that keeps a start from beginning, and yields whether it was acquired.
        service: the service to follow, if the cluster has several.
        link: the number of the conntrackd that `run` addresses.
        """
        self.whole = False
        self.why = ""
        self._seen: tuple[bool, bool] | None = None  # None until the first observation
        self._changed = threading.Event()
        self._run = run or conntrackd.run_command
        self._daemon = daemon or conntrackd.socket_identity
        self._now = now
        self._service = service
        self._link = link
        self._alone = alone  # protects the entries that a concurrent start has just committed
        self._last_daemon: object = None  # identity of conntrackd in the previous step
        self._must_resend = False  # conntrackd has restarted, so the peer may have missed connections
        self._resend_again_at = math.inf
        self._must_flush = False  # the replica may contain connections that the peer no longer has
        self._was_loading = False
        self._was_here = self._answered = False
        self._served_since: float | None = None
        self._silent_since: float | None = None
        self._requested: Sample | None = None
        self._previous: Sample | None = None
        self._received_at = 0.0

    def start(self) -> None:
        threading.Thread(target=self._follow, daemon=True).start()

    def observe(self, here: bool, answers: bool) -> None:
        """Record whether the service is active here and whether the peer answers for it. A change wakes the thread."""
        if (here, answers) != self._seen:
            self._seen = here, answers
            self._changed.set()

    def _follow(self) -> None:
        detector = overruns.Detector(self._run, self._link)
        while True:
            self._changed.wait(1.0)
            self._changed.clear()
            self.step()
            detector.step(self._was_here, self._now())

    def step(self) -> None:
        """Sample conntrackd, request a resync if needed, and update `whole`."""
        pickup.resume()
        if self._seen is None:
            return
        here, answers = self._seen
        daemon = self._daemon()
        is_new, self._last_daemon = daemon != self._last_daemon, daemon
        # The new active node has its connections once it answers probes, not when the old one loses the ENI.
        moved = (self._was_here and not here) or (answers and not self._answered)
        self._must_flush = (self._is_back(here, answers) or self._must_flush) and answers
        self._was_here, self._answered = here, answers
        # While no node is active, this one may be starting. The resend then follows once it is active.
        self._must_resend = (self._must_resend or is_new) and (here or not answers)
        if here:
            self._step_active()
        elif daemon is None:
            self._publish(False, "conntrackd is not running")
            self._requested = None
        else:
            try:
                self._step_standby(is_new or moved, answers)
            except ReplicaError as error:
                self._publish(False, str(error))
                self._requested = None

    def _step_active(self) -> None:
        """Treat the local kernel as authoritative. After a conntrackd restart, resend what the peer has missed."""
        self._served_since = self._requested = self._previous = None
        self._was_loading = False
        self._publish(True, "this node is active")
        is_due = self._must_resend or self._now() >= self._resend_again_at
        if is_due and self._last_daemon is not None:
            with contextlib.suppress(ReplicaError):  # retried in the next step: the peer does not notice a short outage
                self._run([conntrackd.COMMAND, "-B"], conntrackd.REQUEST_SECONDS)
                self._resend_again_at = self._now() + HANDSHAKE_SECONDS if self._must_resend else math.inf
                self._must_resend = False

    def _is_back(self, here: bool, answers: bool) -> bool:
        """Return whether the active node answers again after a silence long enough for a reboot."""
        since = self._silent_since
        if here or answers:
            self._silent_since = None
        elif self._answered and since is None:
            self._silent_since = self._now()
        return answers and since is not None and self._now() - since >= BOOT_SECONDS

    def _step_standby(self, resync: bool, answers: bool) -> None:
        self._clear_kernel()
        now = self._sample()
        is_loading = markers.is_loading(self._link)
        resync = resync or (self._was_loading and not is_loading)  # the loader may have flushed the replica
        self._was_loading = is_loading
        self._must_flush = self._must_flush or (answers and self._is_receiving_again(now))
        # The peer may have failed while a slow conntrackd delayed the sample.
        if self._must_flush and not is_loading and self._seen == (False, True):
            # Flush the replica: connections that closed during the silence were not reported and would block new ones
            # on the same port. Do so only now: while no node is active, the replica is the only copy.
            self._run([conntrackd.COMMAND, "-f", "external"], conntrackd.REQUEST_SECONDS)
            self._received_at, self._must_flush, resync = now.at, False, True
        if resync or self._requested is None or self._is_lost(now):
            self._run([conntrackd.COMMAND, "-n"], conntrackd.REQUEST_SECONDS)
            self._requested = self._previous = now
            self._received_at = self._received_at or now.at
            self._publish(False, "requested a resync from the peer")
        elif self._previous is not None:
            if now.received > self._previous.received:
                self._received_at = now.at
            if not self.whole and is_resync_complete(self._requested, self._previous, now):
                self._publish(True, f"{now.flows} connections")
            elif self.whole and now.at - self._received_at > SILENT_SECONDS:
                self._publish(False, f"the peer's conntrackd has been silent for {SILENT_SECONDS:.0f} s")
            self._previous = now

    def _is_receiving_again(self, now: Sample) -> bool:
        has_received = self._previous is not None and now.received > self._previous.received
        return has_received and now.at - self._received_at > SILENT_SECONDS

    def _is_lost(self, now: Sample) -> bool:
        """Return whether a resync request went unanswered or its result is out of date."""
        requested = self._requested
        return (
            requested is not None and not self.whole and now.at - max(requested.at, self._received_at) > RETRY_SECONDS
        )

    def _clear_kernel(self) -> None:
        """Delete local conntrack entries once the peer is active, so that connections closed there cannot revive."""
        now = self._now()
        wait = seconds_until_stale(self.whole, self._previous.local if self._previous else 0)
        if not self._answered:
            self._served_since = None
        elif self._served_since is None:
            self._served_since = now
        elif now - self._served_since >= wait and self._has_stale_entries(now, self._served_since):
            with self._alone() as alone:
                # Check again under the lock: a start may have run in the meantime.
                if alone and not markers.is_loading(self._link) and self._has_stale_entries(now, self._served_since):
                    self._clear()

    def _clear(self) -> None:
        with contextlib.suppress(OSError):
            os.unlink(markers.START_TIME_FILE)
        self._run([conntrackd.COMMAND, "-F"], conntrackd.REQUEST_SECONDS)

    def _has_stale_entries(self, now: float, served_since: float) -> bool:
        """Return whether local entries are stale. Spare a fresh commit: the peer's last replies may come after it."""
        try:
            began = markers.read_start_time(self._service)
        except (OSError, ValueError):
            return True
        return began is not None and not max(served_since, now - markers.START_SECONDS) <= began <= now

    def _sample(self) -> Sample:
        return conntrackd.parse_statistics(
            self._run([conntrackd.COMMAND, "-s"], conntrackd.STATISTICS_SECONDS), self._now()
        )

    def _publish(self, whole: bool, why: str) -> None:
        file = markers.path_for(self._service, markers.REPLICA_COMPLETE_FILE)
        # An earlier write may have failed because /run was full.
        if whole != markers.is_replica_complete(self._service) or not os.path.exists(file):
            with contextlib.suppress(OSError):
                markers.write(file, "1" if whole else "0")
        self.whole, self.why = whole, why


class MultiServiceFollower(Follower):
    """A follower for one of several services. It keeps the entries of other services, which may be active here.

    `public_ip` identifies this service's connections. A start of any service commits the connections of all.
    """

    def __init__(
        self,
        service: str,
        public_ip: str,
        alone: Callable[[], AbstractContextManager[bool]],
        run: CommandRunner | None = None,
        link: int = conntrackd.DEFAULT_DAEMON,
        mark: int | None = None,
    ) -> None:
        """Follow `service` through the conntrackd with the number `link`. `mark` is that of its clients' packets."""
        run = run or conntrackd.runner(link)
        super().__init__(run, lambda: conntrackd.socket_identity(link), alone=alone, service=service, link=link)
        self._public_ip = public_ip
        self._mark = mark
        self._cleared_at = 0.0

    def _has_stale_entries(self, now: float, served_since: float) -> bool:
        try:
            last = markers.read_start_time()
        except (OSError, ValueError):
            last = now
        if last is None or last < self._cleared_at:
            return False
        is_new_here = not os.path.exists(markers.path_for(self._service, markers.START_TIME_FILE))
        return is_new_here or super()._has_stale_entries(now, served_since)

    def _clear(self) -> None:
        began, before = self._now(), self._sample().local
        address = netconfig.tracked_address(self._mark) or self._public_ip
        selectors = [("ipv4", "--reply-dst", address)]
        if translator.is_enabled() and self._mark:
            selectors.append(("ipv6", "--mark", str(self._mark)))
        for selector in selectors:
            try:
                self._run(["conntrack", "-D", "-f", *selector], conntrackd.REQUEST_SECONDS)
            except CommandTimeout:
                if before - self._sample().local >= MIN_DELETED:
                    return  # a large table takes several steps, between which a start can take the lock
            except ReplicaError:
                pass  # conntrack -D fails if nothing matches
        self._cleared_at = began
