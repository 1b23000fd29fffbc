# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Monitor the fast path: the nftables flowtable that lets established connections bypass the firewall rules.

The role `router` sets up the fast path, and kernel updates have broken it before. If packets arrive but do not leave,
this check disables it as a test. If traffic then flows, it stays off until an operator enables it again.

The fast path must not bypass the firewall rules of other software. The script `evernat-router` detects such rules, so
this check runs it again whenever the ruleset changes.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import time

from evernat.kernel import netlink, translator
from evernat.kernel.data_path import FAST_PATH_RULES_FILE
from evernat.util.background import Background

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.util.log import Log


DISABLED_FILE = "/run/evernat-fast-path.given-up"  # exists while disabled; holds the reason, or is empty during a test
FOREIGN_CHAINS_FILE = (
    "/run/evernat-fast-path.others"  # other software's chains, one per line, written by evernat-router
)
ELECTION_LOCK_FILE = "/run/evernat-fast-path.lock"  # of a node's daemons, only the lock's owner runs this check
COUNTERS_FILE = "/proc/net/dev"
NFT_TABLE = "evernat_fast"
ROUTER_SECONDS = 20.0  # timeout for evernat-router, which needs a few seconds per 100,000 connections
INTERVAL_SECONDS = 1.0  # seconds between counter samples
WINDOW_SAMPLES = 3  # number of samples that are evaluated together
MIN_PACKETS = 2  # a window with fewer incoming packets is inconclusive
RULES_SECONDS = 10.0  # minimum time between checks for other software's rules
REPAIR_SECONDS = 10.0  # delay before the next sample after the link's tc filters were found missing
STALLED_RATIO, FLOWING_RATIO = 0.25, 0.5  # thresholds for the ratio of bytes sent to bytes received
RETEST_SECONDS = 60.0  # delay before another test if disabling the fast path did not help
ON, OFF, BROKEN = "on", "off", "broken"  # decisions of StallDetector: enable, disable as a test, keep disabled
RECHECK_ARGUMENT = "again"  # argument for evernat-router: act only if other software's rules were added or removed


class FiltersGone(Exception):
    """The link's address-rewriting tc filters are missing, so fast path packets leave with the wrong address."""


class Sample:
    """One reading of the cumulative traffic counters.

    packets: incoming packets from or for clients.
    received, sent: incoming and outgoing traffic, in bytes or in packets.
    slow: packets that went through the rules. Subtracting them keeps unsolicited traffic out of the fast path's count.
    counted: the underlying kernel counters, which only increase unless they are reset.
    """

    def __init__(self, packets: int, received: int, sent: int, slow: int, counted: Sequence[int]) -> None:
        self.packets, self.received, self.sent, self.slow = packets, received, sent, slow
        self.counted = counted

    def was_reset(self, last: Sample) -> bool:
        return any(number < before for number, before in zip(self.counted, last.counted))


class StallDetector:
    """Detector for a fast path that drops packets. `take()` returns ON, OFF, BROKEN, or "" for no change. No I/O."""

    def __init__(self) -> None:
        self._samples: list[Sample] = []
        self._is_testing = False  # the fast path is off, to test whether packets leave without it
        self._quiet_until = 0.0

    def take(self, sample: Sample, now: float) -> str:
        if self._samples and sample.was_reset(self._samples[-1]):
            self._samples = []
        # Clients back off when they get no reply, so the window covers the whole duration of a test.
        self._samples = [*(self._samples if self._is_testing else self._samples[-WINDOW_SAMPLES:]), sample]
        first, is_window_full = self._samples[0], len(self._samples) > WINDOW_SAMPLES
        arrived, share = (
            sample.packets - first.packets,
            (sample.sent - first.sent) / max(1, sample.received - first.received),
        )
        if self._is_testing:
            if arrived >= MIN_PACKETS and share >= FLOWING_RATIO:
                return self._begin(BROKEN)
            if arrived >= MIN_PACKETS and is_window_full:
                self._quiet_until = now + RETEST_SECONDS
                return self._begin(ON)
        elif (
            is_window_full
            and arrived - (sample.slow - first.slow) >= MIN_PACKETS
            and share < STALLED_RATIO
            and now >= self._quiet_until
        ):
            return self._begin(OFF)
        return ""

    def _begin(self, action: str) -> str:
        self._samples, self._is_testing = [], action == OFF
        return action


class Election:
    """Election of one of a node's watchers by file lock. Another one takes over when the winner exits."""

    def __init__(self, path: str = "") -> None:
        self._file = os.open(path or ELECTION_LOCK_FILE, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)

    def is_mine(self) -> bool:
        try:
            fcntl.lockf(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            return False
        return True


class RulesetMonitor:
    """Change detector for the node's nftables ruleset, based on its generation number."""

    def __init__(self) -> None:
        self._generation: int | None = None
        self._due = 0.0

    def have_changed(self, now: float) -> bool:
        """Return whether the ruleset has changed. After a change, skip the check for RULES_SECONDS."""
        if now < self._due:
            return False
        last = self._generation
        with contextlib.suppress(OSError, ValueError):  # the next call tries again
            self._generation = netlink.ruleset_generation()
        if self._generation == last:
            return False
        self._due = now + RULES_SECONDS
        return last is not None


class FastPath:
    """Watcher component that monitors the fast path while the ENI is attached. `tick()` never blocks."""

    def __init__(
        self,
        find_link: Callable[[], str],
        run_router: Callable[[str], object],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        is_chosen: Callable[[], bool] | None = None,
    ) -> None:
        """Set up the check.

        find_link: returns the name of the ENI's link.
        run_router: runs `evernat-router fast-path` with one argument.
        is_chosen: if several watchers share a permanently attached link, returns whether this one monitors it.
        """
        self._find_link = find_link
        self._run_router = run_router
        self._log = log
        self._now = now
        self._is_chosen = is_chosen
        self._here = False
        self._due = 0.0
        self._rules = RulesetMonitor()
        self._detector = StallDetector()
        self._background: Background[object] = Background()

    def tick(self, here: bool) -> None:
        """Run the check if it is due. `here` is whether the ENI is attached to this node."""
        now = self._now()
        self._background.take(here)
        if self._background.thread is not None or now < self._due:
            return
        self._due = now + INTERVAL_SECONDS
        here = self._is_chosen() if self._is_chosen else here
        if not os.path.exists(FAST_PATH_RULES_FILE):
            self._here = False
            return
        if here and not self._here:  # the ENI has a new link, and the flowtable has dropped the old one
            self._detector = StallDetector()
            self._rules.have_changed(now)
            self._background.begin(here, lambda: self._run_router(""))
        elif here and self._rules.have_changed(now):
            self._background.begin(here, lambda: self._run_router(RECHECK_ARGUMENT))
        elif here and not why_off():
            self._check_counters(now)
        self._here = here

    def _check_counters(self, now: float) -> None:
        try:
            sample = read_counters(self._find_link())
        except FiltersGone:
            self._due = now + REPAIR_SECONDS
            self._background.begin(True, lambda: self._run_router(""))
            return
        wanted = self._detector.take(sample, now) if sample else ""
        if wanted:
            self._background.begin(True, lambda: self._change(wanted))

    def _change(self, wanted: str) -> None:
        if wanted != BROKEN:
            self._run_router(wanted)
        else:  # the test has already disabled the fast path
            self._detector = StallDetector()
            text = "packets of established connections arrived but were not forwarded, so the fast path is off"
            self._log("error", action="fast-path", found=text)
            with contextlib.suppress(OSError), open(DISABLED_FILE, "w") as file:  # the reason is already logged
                file.write(f"{text}\n")


def why_off() -> str:
    """Return why the fast path was disabled, or "" if it is enabled or was never configured."""
    with contextlib.suppress(OSError, ValueError), open(DISABLED_FILE) as file:
        return file.read().strip()
    return ""


def yields_to() -> list[str]:
    """Return other software's chains that must see every packet, as arguments for `nft list chain`."""
    with contextlib.suppress(OSError, ValueError), open(FOREIGN_CHAINS_FILE) as file:
        return file.read().splitlines()
    return []


def read_counters(link: str) -> Sample | None:
    """Read the traffic counters. Return None if the link or the fast path does not exist. Raises FiltersGone."""
    with contextlib.suppress(OSError, ValueError, IndexError, KeyError):
        counted = netlink.counters(NFT_TABLE)
        slow = counted["slow"]
        if "own_in" in counted:  # the link also carries the node's own traffic
            seen_in, seen_out = (netlink.seen_by_filters(link, place) for place in (netlink.INGRESS, netlink.EGRESS))
            if seen_in is None or seen_out is None:
                raise FiltersGone
            arrived, departed = seen_in - counted["own_in"], seen_out - counted["own_out"]
            return Sample(arrived, arrived, departed, slow, [seen_in, seen_out, *counted.values()])
        with open(COUNTERS_FILE) as file:
            (line,) = [line for line in file if line.partition(":")[0].strip() == link]
        numbers = [int(word) for word in line.partition(":")[2].split()]
        slow += translator.packets_received(link)  # the link's counters include IPv6, which has no fast path
        return Sample(numbers[1], numbers[0], numbers[8], slow, [numbers[1], slow])
    return None
