# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publish the verdicts of the monitoring daemon ("watcher") as Pacemaker node attributes, without blocking its loop.

A verdict is an attribute value with its reason. For example, the attribute `barred` is 1 if this node must not take
over, and the reason may be that the peer is still active.
"""

from __future__ import annotations

import time

from evernat.watcher.decision import Verdict

TYPE_CHECKING = False
if TYPE_CHECKING:
    import subprocess
    from collections.abc import Callable

    from evernat.replication.follower import Follower
    from evernat.util.log import Log


UPDATE_SECONDS = 5.0  # timeout for attrd_updater
UPDATE_RETRY_SECONDS = 1.0  # minimum time between attempts

# Delay before this node's copy of the peer's conntrack table is reported as incomplete. A switchover finishes within
# this time, so it causes no extra attribute writes, each of which creates load on Pacemaker.
INCOMPLETE_GRACE_SECONDS = 10.0


class Attribute:
    """A node attribute, written by an `attrd_updater` child process whenever its value changes."""

    def __init__(self, name: str, log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self.name = name
        self.written: int | None = None  # the last value written, or None if Pacemaker's value is unknown
        self.code = ""  # of the current reason for the last written value
        self._log = log
        self._now = now
        self._verdict: Verdict | None = None
        self._child: subprocess.Popen[bytes] | None = None
        self._child_verdict: Verdict | None = None
        self._child_until = 0.0  # the child process's deadline
        self._not_before = 0.0  # the earliest time for the next attempt
        self._warned = False

    @property
    def settled(self) -> int | None:
        """The value that Pacemaker has, or None while a write is in progress or its outcome is unknown."""
        return self.written if self._child is None else None

    def set(self, verdict: Verdict) -> None:
        self._verdict = verdict
        if verdict.value == self.written:
            self.code = verdict.code

    def tick(self) -> None:
        """Start, poll or kill the `attrd_updater` process. Never blocks."""
        if self._child is not None:
            self._poll_child(self._child)
        if self._child is None and self._verdict is not None and self._verdict.value != self.written:
            self._begin(self._verdict)

    def close(self) -> None:
        """Kill a write in progress, so that the attribute does not change after this call."""
        if self._child is not None:
            self._child.kill()
            self._child.wait()
            self._child = None

    def _begin(self, verdict: Verdict) -> None:
        if self._now() < self._not_before:
            return
        import subprocess  # imported late, because a monitor needs only the attribute names

        self._not_before = self._now() + UPDATE_RETRY_SECONDS
        try:
            self._child = subprocess.Popen(
                update_command(self.name, verdict.value),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
        except OSError as error:
            self._warn_once(str(error))
            return
        self._child_verdict = verdict
        self._child_until = self._now() + UPDATE_SECONDS

    def _poll_child(self, child: subprocess.Popen[bytes]) -> None:
        code = child.poll()
        if code is None and self._now() < self._child_until:
            return
        self.written = None  # unless the command succeeded, Pacemaker may have either value
        if code is None:
            self.close()
            self._warn_once(f"attrd_updater did not finish within {UPDATE_SECONDS:.0f} s")
            return
        self._child = None
        verdict = self._child_verdict
        if code != 0 or verdict is None:
            self._warn_once(f"attrd_updater exited with code {code}")
            return
        self.written, self.code = verdict.value, verdict.code
        self._not_before = 0.0
        self._warned = False
        self._log("notice", attribute=self.name, value=verdict.value, why=verdict.why)

    def _warn_once(self, reason: str) -> None:
        """Log only the first of consecutive failures, because Pacemaker may be down for a long time."""
        if not self._warned:
            self._log("warning", attribute=self.name, reason=reason)
        self._warned = True


def update_command(name: str, value: int) -> list[str]:
    return ["attrd_updater", "--name", name, "--update", str(value)]


class Replica:
    """The node attribute `replica`: 1 if this node has a complete copy of the peer's conntrack table, else 0."""

    def __init__(self, follower: Follower, attribute: Attribute, now: Callable[[], float] = time.monotonic) -> None:
        self.attribute = attribute
        self._follower = follower
        self._now = now
        self._whole_at: float | None = None

    def tick(self, here: bool, answers: bool) -> None:
        """Pass the probe results to the follower and publish its replication state. Never blocks."""
        follower = self._follower
        follower.observe(here, answers)
        if follower.whole:
            self._whole_at = self._now()
        grace_expired = self._whole_at is None or self._now() - self._whole_at > INCOMPLETE_GRACE_SECONDS
        if follower.why and (follower.whole or grace_expired):
            self.attribute.set(Verdict(int(follower.whole), follower.why))
        self.attribute.tick()
