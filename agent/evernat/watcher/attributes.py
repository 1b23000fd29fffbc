# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Node attributes of Pacemaker, by which the watcher's answers reach the cluster."""

from __future__ import annotations

import time

from evernat.watcher.decision import Verdict

TYPE_CHECKING = False
if TYPE_CHECKING:
    import subprocess
    from collections.abc import Callable

    from evernat.replication.follower import Follower
    from evernat.util.log import Log


UPDATE_SECONDS, UPDATE_AGAIN_SECONDS = 5.0, 1.0

NOT_WHOLE_SECONDS = 10.0  # each write of an attribute is work for Pacemaker, and a planned move is over by then


class Attribute:
    """The node attribute, written by `attrd_updater` in the background, and only when its value changes."""

    def __init__(self, name: str, log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self.name = name
        self.written: int | None = None
        self.why = ""  # the present reason for the value that was written last
        self._log = log
        self._now = now
        self._verdict: Verdict | None = None
        self._child: subprocess.Popen[bytes] | None = None
        self._child_verdict: Verdict | None = None
        self._child_until = 0.0
        self._not_before = 0.0
        self._complained = False

    @property
    def settled(self) -> int | None:
        """The value that Pacemaker has; None while it is being written, or where the fate of a write is not known."""
        return self.written if self._child is None else None

    def set(self, verdict: Verdict) -> None:
        self._verdict = verdict
        if verdict.value == self.written:
            self.why = verdict.why

    def tick(self) -> None:
        """Start, look after, or end the child; never waits."""
        if self._child is not None:
            self._look_after(self._child)
        if self._child is None and self._verdict is not None and self._verdict.value != self.written:
            self._begin(self._verdict)

    def close(self) -> None:
        """No write of ours may come after this."""
        if self._child is not None:
            self._child.kill()
            self._child.wait()
            self._child = None

    def _begin(self, verdict: Verdict) -> None:
        if self._now() < self._not_before:
            return
        import subprocess  # a monitor needs the attributes' names alone

        self._not_before = self._now() + UPDATE_AGAIN_SECONDS
        try:
            self._child = subprocess.Popen(
                update_command(self.name, verdict.value),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
        except OSError as error:
            self._complain(str(error))
            return
        self._child_verdict = verdict
        self._child_until = self._now() + UPDATE_SECONDS

    def _look_after(self, child: subprocess.Popen[bytes]) -> None:
        code = child.poll()
        if code is None and self._now() < self._child_until:
            return
        self.written = None  # until it has ended well, Pacemaker may have either value
        if code is None:
            self.close()
            self._complain(f"attrd_updater did not end within {UPDATE_SECONDS:.0f} s")
            return
        self._child = None
        verdict = self._child_verdict
        if code != 0 or verdict is None:
            self._complain(f"attrd_updater ended with {code}")
            return
        self.written, self.why = verdict.value, verdict.why
        self._not_before = 0.0
        self._complained = False
        self._log("notice", attribute=self.name, value=verdict.value, why=verdict.why)

    def _complain(self, reason: str) -> None:
        """Once per trouble: Pacemaker may be away for long."""
        if not self._complained:
            self._log("warning", attribute=self.name, reason=reason)
        self._complained = True


def update_command(name: str, value: int) -> list[str]:
    return ["attrd_updater", "--name", name, "--update", str(value)]


class Replica:
    """What is known of the other host's connections here, as a node attribute: 1 if they are whole, 0 if not."""

    def __init__(self, follower: Follower, attribute: Attribute, now: Callable[[], float] = time.monotonic) -> None:
        self.attribute = attribute
        self._follower = follower
        self._now = now
        self._whole_at: float | None = None

    def tick(self, here: bool, answers: bool) -> None:
        """Tell the follower what was observed, and Pacemaker what it found. Never waits."""
        follower = self._follower
        follower.observe(here, answers)
        if follower.whole:
            self._whole_at = self._now()
        is_news = self._whole_at is None or self._now() - self._whole_at > NOT_WHOLE_SECONDS
        if follower.why and (follower.whole or is_news):
            self.attribute.set(Verdict(int(follower.whole), follower.why))
        self.attribute.tick()
