# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat egress-daemon`: the main loop of evernat-egress.service.

Each packet names the policy of the rules that sent it, so both change at the same instant. The daemon also reloads the
policy whenever its file changes. An unexpected error ends the process, and systemd restarts it.
Accepted connections do not depend on it.
"""

from __future__ import annotations

import contextlib
import functools
import gc
import os
import select
import signal
import socket
import sys
import time
from typing import TYPE_CHECKING

from _evernat_core.egress import CHANNEL, DATA, GREETING, OPENING, POLICY_MASK, REVIEW
from evernat.egress import files, netfilter, packet, proof
from evernat.egress.decision import REASONS, UNVERIFIED, Decision
from evernat.egress.inspector import WATCH, Inspector
from evernat.egress.netfilter import Netfilter
from evernat.egress.reporter import Reporter
from evernat.egress.resolver import Resolver
from evernat.egress.verifier import Verifier
from evernat.egress.workers import Workers
from evernat.util.log import Log

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.egress.policy import Policy

TICK_SECONDS = 0.25  # the interval of timeouts, reports and checks for a new policy
STATUS_SECONDS = 1.0  # the interval of the status file and the watchdog notification
# By log prefix. The rules of earlier releases send data without one.
QUESTIONS = {"": DATA, "data": DATA, "watch": WATCH, "greeting": GREETING, "opening": OPENING, "review": REVIEW}


class StartError(Exception):
    """The daemon cannot start. The text includes the fix."""


class Daemon:
    """The connections between the kernel, the inspector and the reporter. Raises StartError."""

    def __init__(self, log: Callable[..., None]) -> None:
        self._log = log
        self._started = time.monotonic()
        self._is_stopping = False
        self._loaded = self._tried = _policy_version()
        self._unknown: set[int] = set()  # the policy IDs that were not found since the last status
        self._losses = (0, 0)
        policy = self._first_policy()
        self._reporter = Reporter(log, policy.mode, self._started)
        self._workers = Workers(functools.partial(proof.check, proof.trust_store()), UNVERIFIED)
        self._resolver = Resolver()
        self._verifier = Verifier(self._resolver.start, self._workers.start)
        try:
            self._kernel = Netfilter()
        except OSError as error:
            raise StartError(
                f"cannot bind NFQUEUE and NFLOG {CHANNEL}: {error}. "
                "Run the daemon only as evernat-egress.service, and stop any other program that uses this number."
            ) from error
        self._reporter.ipv6_clients.poll(policy.has_nat64)
        self._inspector = Inspector(policy, self._verifier, self._kernel, self._reporter)
        self._inspector.lost_at = time.monotonic()
        log("notice", event="started", mode=policy.mode, names=policy.size)

    def _first_policy(self) -> Policy:
        try:
            return files.read_policy()
        except (OSError, ValueError) as error:
            self._loaded = (0, 0)
            with contextlib.suppress(OSError, ValueError):
                return files.read_installed_policy()
            fix = "Delete it, and apply router_egress again"
            raise StartError(f"cannot load {files.POLICY_FILE}: {error}. {fix}.") from error

    def stop(self, *_signal: object) -> None:
        self._is_stopping = True

    def run(self) -> None:
        handlers: dict[int, Callable[[float], None]] = {
            self._kernel.queue.fileno(): self._read_queue,
            self._kernel.log.fileno(): self._read_log,
            self._workers.fileno(): self._read_results,
            self._resolver.fileno(): lambda _now: self._resolver.receive(),
        }
        poller = select.poll()
        for descriptor in handlers:
            poller.register(descriptor, select.POLLIN)
        now = next_tick = next_status = time.monotonic()
        _notify(b"READY=1")
        while not self._is_stopping:
            ready = poller.poll(max(0.0, next_tick - now) * 1000)
            now = time.monotonic()
            for descriptor, _events in ready:
                handlers[descriptor](now)
            self._settle(now)
            if now >= next_tick:
                self._tick(now)
                next_tick = now + TICK_SECONDS
            if now >= next_status:
                self._publish(now)
                next_status = now + STATUS_SECONDS
        self._reporter.flush(self._inspector.policy, now)
        self._reporter.close()

    def _read_queue(self, now: float) -> None:
        for raw, ticket in self._kernel.queued():
            if ticket[1] & POLICY_MASK != self._inspector.policy.id:
                self._select(ticket[1] & POLICY_MASK, now, files.read_installed_policy, files.read_policy)
            self._inspector.receive(raw, ticket[1], ticket, now)

    def _read_log(self, now: float) -> None:
        """Process copies. The prefix has a question, or the reason if the rules have decided, and the policy's ID."""
        for raw, prefix, routing in self._kernel.logged():
            topic, _space, number = prefix.partition(" ")
            wanted = int(number) & POLICY_MASK if number.isdecimal() else 0
            if wanted != self._inspector.policy.id:
                # Unlike queued packets, copies outlive their rules. They must not bring back the previous policy.
                self._select(wanted, now, files.read_installed_policy)
            if topic in QUESTIONS:
                self._inspector.receive(raw, QUESTIONS[topic] | wanted | routing, None, now)
            elif topic in REASONS and (ends := packet.endpoints(raw)):
                self._reporter.add(Decision(*ends, "", topic), packet.source_port(raw))

    def _read_results(self, now: float) -> None:
        for claim, reason in self._workers.results():
            self._verifier.probed(claim, reason, now)

    def _settle(self, now: float) -> None:
        """Pass on all results, each of which may produce further ones, and send the verdicts."""
        while self._resolver.results or self._verifier.finished:
            self._inspector.resume(now)
            if self._resolver.results:
                self._verifier.answered(*self._resolver.results.pop(), now)
        self._kernel.flush()

    def _tick(self, now: float) -> None:
        losses = netfilter.drops(self._kernel.queue), netfilter.throttled()
        # A missing segment may also be in the backlog.
        if losses != self._losses or select.select([self._kernel.queue], [], [], 0)[0]:
            self._losses, self._inspector.lost_at = losses, now
        self._reporter.ipv6_clients.poll(self._inspector.policy.has_nat64)
        self._resolver.expire(now)
        self._verifier.tick(self._inspector.policy.resolved, now)
        self._inspector.expire(now)
        self._settle(now)
        self._reporter.flush(self._inspector.policy, now)
        if (version := _policy_version()) != self._tried:
            self._tried = version
            self._reload(now)
            self._publish(now)

    def _reload(self, now: float) -> None:
        """Load the policy file. If that fails, the previous policy stays in effect."""
        try:
            policy = files.read_policy()
        except (OSError, ValueError) as error:
            self._log("error", event="reload_failed", file=files.POLICY_FILE, error=error)
            return
        self._loaded = self._tried
        self._use(policy, now)

    def _select(self, wanted: int, now: float, *readers: Callable[[], Policy]) -> None:
        """Switch to the policy with this ID. If no file has it, its rules have been replaced since."""
        if wanted in self._unknown:
            return
        for read in readers:
            with contextlib.suppress(OSError, ValueError):
                if (policy := read()).id == wanted:
                    self._use(policy, now)
                    return
        self._unknown.add(wanted)

    def _use(self, policy: Policy, now: float) -> None:
        self._reporter.flush(self._inspector.policy, now)
        self._unknown.clear()
        self._inspector.policy = policy
        self._reporter.ipv6_clients.poll(policy.has_nat64)
        self._inspector.lost_at = now  # loading rules empties the kernel's queue
        gc.collect()  # the previous policy and its cache refer to each other
        self._log("notice", event="reloaded", mode=policy.mode, names=policy.size)

    def _publish(self, now: float) -> None:
        self._unknown.clear()
        status = files.Status(
            connections=self._reporter.connections,
            started=int(self._started),
            updated=int(now),
            policy_mtime=self._loaded[0],
            policy_failed=int(self._loaded != self._tried),
            names=self._inspector.policy.size,
            pending=len(self._inspector.flows),
            overflows=self._inspector.overflows,
            suppressed=self._reporter.journal.suppressed,
            evicted=self._reporter.seen.evicted,
            queue_drops=netfilter.drops(self._kernel.queue),
            log_drops=netfilter.drops(self._kernel.log),
            late=self._inspector.late,
        )
        with contextlib.suppress(OSError):  # a full /run must not stop the filter; readers report the stale status
            files.write_status(status)
        _notify(b"WATCHDOG=1")


def _policy_version() -> tuple[int, ...]:
    """Return the policy file's mtime, followed by other values that change with the file."""
    try:
        found = os.stat(files.POLICY_FILE)
    except OSError:
        return (0,)
    return found.st_mtime_ns, found.st_ctime_ns, found.st_ino, found.st_size


def _notify(message: bytes) -> None:
    """Send a message to systemd, as sd_notify(3) does."""
    if path := os.environ.get("NOTIFY_SOCKET"):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
            sender.sendto(message, socket.MSG_DONTWAIT, f"\0{path[1:]}" if path.startswith("@") else path)


def main(log: Callable[..., None] | None = None) -> int:
    try:
        daemon = Daemon(log or Log("evernat-egress", os.environ))
    except StartError as error:
        print(f"evernat egress-daemon: {error}", file=sys.stderr)
        return 1
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, daemon.stop)
    # systemd restarts the daemon too quickly for a health check to find it down, so crashes leave a record.
    files.write_starts([*files.read_starts(time.time()), int(time.time())])
    daemon.run()
    files.write_starts([])
    return 0
