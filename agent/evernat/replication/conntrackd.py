# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""conntrackd, which replicates connections: its commands, and what it tells of itself."""

from __future__ import annotations

import os
import subprocess

from evernat.util import process
from evernat.util.parsers import number

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    Run = Callable[[Sequence[str], float], str]


COMMAND = "conntrackd"
FIRST = 1  # of this host's conntrackds. A second one is there for a second host that shares services with this one
SETTINGS = "/etc/conntrackd/conntrackd-{}.conf"  # of a further one
REQUEST_SECONDS = 5.0
STATISTICS_SECONDS = 2.0


class ReplicaError(Exception):
    """conntrackd did not do what it was asked to."""


class Statistics:
    """What `conntrackd -s` told. replicated: connections of the other host; received: packets.

    errors: events and messages that were lost or could not be used, since conntrackd began.
    """

    def __init__(self, replicated: int, received: int, errors: int) -> None:
        self.replicated = replicated
        self.received = received
        self.errors = errors


class Sample:
    """Statistics at a time (monotonic seconds): connections in the external cache, packets from the peer."""

    def __init__(self, at: float, flows: int, received: int) -> None:
        self.at = at
        self.flows = flows
        self.received = received


def parse_statistics(text: str, at: float) -> Sample:
    """Raises ReplicaError where one of the two numbers is not told."""
    statistics = read_statistics(text)
    return Sample(at, statistics.replicated, statistics.received)


def read_statistics(text: str) -> Statistics:
    """Raises ReplicaError where it is not told how many connections are replicated, or what the other host has sent."""
    _unused, _unused, external = text.partition("cache external:")
    cache, _unused, network = external.partition("UDP traffic")
    replicated = _number_after("current active connections:", cache)
    received = _number_before("Pckts recv", network)
    if replicated is None or received is None:
        raise ReplicaError(f"conntrackd -s told neither of cache and traffic: {text[:200]!r}")
    errors = sum(
        _number_before(name, network) or 0 for name in ("Error send", "Error recv", "Malformed msgs", "Lost msgs")
    )
    return Statistics(replicated, received, errors)


def read_backlog(text: str) -> int | None:
    """Out of `conntrackd -s queue`: messages that the other host has not confirmed yet; None if it does not tell."""
    return _number_after("current elements:", text.partition("queue rsqueue:")[2])


def command(number: int) -> list[str]:
    """By which one of this host's conntrackds is asked."""
    return [COMMAND] if number == FIRST else [COMMAND, "-C", SETTINGS.format(number)]


def run_in_background(options: Sequence[str], number: int = FIRST) -> None:
    """Ask conntrackd for one thing after the other, without waiting. Raises ReplicaError."""
    asked = " ".join(command(number))
    try:
        subprocess.Popen(
            ["sh", "-c", "; ".join(f"{asked} {option}" for option in options)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
    except OSError as error:
        raise ReplicaError(f"sh: {error}") from error


def run_command(argv: Sequence[str], seconds: float) -> str:
    """What a command printed. Raises ReplicaError if it fails or takes longer."""
    done = process.run(argv, seconds)
    if done.returncode != 0:
        raise ReplicaError(process.failure_reason(done))
    return done.stdout


def runner(number: int) -> Run:
    """As run_command. What is for conntrackd goes to this one."""

    def run(argv: Sequence[str], seconds: float) -> str:
        return run_command([*command(number), *argv[1:]] if argv[0] == COMMAND else argv, seconds)

    return run


def identity(number: int = FIRST) -> object:
    """What tells one conntrackd from the next: each makes its socket anew. None without one."""
    try:
        found = os.stat("/run/conntrackd.ctl" if number == FIRST else f"/run/conntrackd-{number}.ctl")
    except OSError:
        return None
    return found.st_ino, found.st_ctime_ns


def _number_after(name: str, text: str) -> int | None:
    words = text.partition(name)[2].split()
    return number(words[0]) if words else None


def _number_before(name: str, text: str) -> int | None:
    words = text.partition(name)[0].split()
    return number(words[-1]) if name in text and words else None
