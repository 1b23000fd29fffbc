# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run conntrackd commands and parse their output.

conntrackd is the daemon that replicates the kernel's connection tracking table between the NAT nodes. It holds the
peer's connections in its "external cache" (called the replica here) until a failover commits them to the kernel.
"""

from __future__ import annotations

import os
import subprocess

from _evernat_core.parsers import number
from evernat.util import process

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    CommandRunner = Callable[[Sequence[str], float], str]  # (argv, timeout in seconds) -> output


COMMAND = "conntrackd"
DEFAULT_DAEMON = 1  # a node runs one conntrackd per peer, numbered 1 and 2
CONFIG_FILE = "/etc/conntrackd/conntrackd-{}.conf"  # configuration file of an additional daemon, by number
REQUEST_SECONDS = 5.0  # timeout of a flush or resync command
STATISTICS_SECONDS = 2.0  # timeout of `conntrackd -s`
COMMIT_SECONDS = 120.0  # timeout of a commit, which takes 10 to 20 us per connection


class ReplicaError(Exception):
    """A failed conntrackd command, or output that cannot be parsed."""


class CommandTimeout(ReplicaError):
    """A command that was killed at its timeout."""


class Statistics:
    """The counters of `conntrackd -s`.

    replicated: the peer's connections in the external cache.
    received: packets received from the peer.
    errors: events and messages that were lost or unusable since conntrackd started.
    """

    def __init__(self, replicated: int, received: int, errors: int) -> None:
        self.replicated = replicated
        self.received = received
        self.errors = errors


class Sample:
    """A reading of conntrackd's counters.

    at: the monotonic time of the reading.
    flows: the number of connections in the external cache.
    received: the number of packets received from the peer.
    local: the number of connections in the internal cache, which mirrors this kernel.
    """

    def __init__(self, at: float, flows: int, received: int, local: int = 0) -> None:
        self.at = at
        self.flows = flows
        self.received = received
        self.local = local


def parse_statistics(text: str, at: float) -> Sample:
    """Parse `conntrackd -s` into a sample. Raise ReplicaError if either counter is missing."""
    statistics = read_statistics(text)
    local = _number_after("current active connections:", text.partition("cache external:")[0])
    return Sample(at, statistics.replicated, statistics.received, local or 0)


def read_statistics(text: str) -> Statistics:
    """Parse `conntrackd -s`. Raise ReplicaError if the cache size or the received packet count is missing."""
    _unused, _unused, external = text.partition("cache external:")
    cache, _unused, network = external.partition("UDP traffic")
    replicated = _number_after("current active connections:", cache)
    received = _number_before("Pckts recv", network)
    if replicated is None or received is None:
        raise ReplicaError(f"conntrackd -s printed no cache or traffic statistics: {text[:200]!r}")
    errors = sum(
        _number_before(name, network) or 0 for name in ("Error send", "Error recv", "Malformed msgs", "Lost msgs")
    )
    return Statistics(replicated, received, errors)


def read_backlog(text: str) -> int | None:
    """Return the number of unacknowledged messages in the output of `conntrackd -s queue`, or None if absent."""
    return _number_after("current elements:", text.partition("queue rsqueue:")[2])


def read_overruns(text: str) -> int | None:
    """Return how often the event buffer has overflowed, from `conntrackd -s runtime`, or None if absent."""
    return _number_after("netlink overrun:", text)


def command(number: int) -> list[str]:
    """Return the command prefix that addresses the conntrackd with this number."""
    return [COMMAND] if number == DEFAULT_DAEMON else [COMMAND, "-C", CONFIG_FILE.format(number)]


def run_in_background(options: Sequence[str], number: int = DEFAULT_DAEMON) -> None:
    """Run conntrackd once per option, in order, without waiting. Raise ReplicaError if the launch fails."""
    prefix = " ".join(command(number))
    try:
        subprocess.Popen(
            ["sh", "-c", "; ".join(f"{prefix} {option}" for option in options)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
    except OSError as error:
        raise ReplicaError(f"sh: {error}") from error


def run_command(argv: Sequence[str], seconds: float) -> str:
    """Run a command and return its output. Raise ReplicaError if it fails or times out."""
    done = process.run(argv, seconds)
    if done.returncode != 0:
        kind = CommandTimeout if done.returncode == process.TIMED_OUT else ReplicaError
        raise kind(process.failure_reason(done))
    return done.stdout


def runner(number: int) -> CommandRunner:
    """Return a variant of `run_command` that directs conntrackd commands to the daemon with this number."""

    def run(argv: Sequence[str], seconds: float) -> str:
        return run_command([*command(number), *argv[1:]] if argv[0] == COMMAND else argv, seconds)

    return run


def socket_identity(number: int = DEFAULT_DAEMON) -> object:
    """Return a value that changes when conntrackd restarts and recreates its socket; None without a socket."""
    try:
        found = os.stat("/run/conntrackd.ctl" if number == DEFAULT_DAEMON else f"/run/conntrackd-{number}.ctl")
    except OSError:
        return None
    return found.st_ino, found.st_ctime_ns


def _number_after(name: str, text: str) -> int | None:
    words = text.partition(name)[2].split()
    return number(words[0]) if words else None


def _number_before(name: str, text: str) -> int | None:
    words = text.partition(name)[0].split()
    return number(words[-1]) if name in text and words else None
