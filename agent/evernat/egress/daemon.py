# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat egress-daemon`: the main loop of evernat-egress.service.

The daemon reloads the policy whenever its file changes. An unexpected error ends the process, and systemd restarts it.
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

from _evernat_core.egress import CHANNEL
from evernat.egress import files, packet, proof
from evernat.egress.decision import REASONS, Decision
from evernat.egress.inspector import Inspector
from evernat.egress.netfilter import Netfilter
from evernat.egress.reporter import Reporter
from evernat.egress.verifier import Verifier
from evernat.egress.workers import Workers
from evernat.util.log import Log

if TYPE_CHECKING:
    from collections.abc import Callable

TICK_SECONDS = 0.25  # the interval of timeouts, reports and checks for a new policy
STATUS_SECONDS = 1.0  # the interval of the status file and the watchdog notification


class StartError(Exception):
    """The daemon cannot start. The text includes the fix."""


class Daemon:
    """The connections between the kernel, the inspector and the reporter. Raises StartError."""

    def __init__(self, log: Callable[..., None]) -> None:
        self._log = log
        self._started = time.monotonic()
        self._is_stopping = False
        self._loaded = self._tried = _policy_version()
        try:
            policy = files.read_policy()
        except (OSError, ValueError) as error:
            raise StartError(f"cannot load {files.POLICY_FILE}: {error}. Apply router_egress again.") from error
        self._reporter = Reporter(log, policy.mode, self._started)
        self._workers = Workers(functools.partial(proof.check, proof.trust_store()))
        try:
            self._kernel = Netfilter()
        except OSError as error:
            raise StartError(
                f"cannot bind NFQUEUE and NFLOG {CHANNEL}: {error}. "
                "Run the daemon only as evernat-egress.service, and stop any other program that uses this number."
            ) from error
        self._inspector = Inspector(policy, Verifier(self._workers.start), self._kernel, self._reporter.add)
        log("notice", event="started", mode=policy.mode, names=policy.size)

    def stop(self, *_signal: object) -> None:
        self._is_stopping = True

    def run(self) -> None:
        handlers = {
            self._kernel.queue.fileno(): self._read_queue,
            self._kernel.log.fileno(): self._read_log,
            self._workers.fileno(): self._read_results,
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
            self._kernel.flush()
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
            self._inspector.receive(raw, ticket, now)

    def _read_log(self, now: float) -> None:
        """Process copies: data in monitor mode, and packets that the rules have decided, with the reason as prefix."""
        for raw, prefix in self._kernel.logged():
            if not prefix:
                self._inspector.receive(raw, None, now)
            elif prefix in REASONS and (ends := packet.endpoints(raw)):
                self._reporter.add(Decision(*ends, "", prefix))

    def _read_results(self, now: float) -> None:
        for claim, reason in self._workers.results():
            self._inspector.verified(claim, reason, now)

    def _tick(self, now: float) -> None:
        self._inspector.expire(now)
        self._kernel.flush()
        self._reporter.flush(self._inspector.policy, now)
        if (version := _policy_version()) != self._tried:
            self._tried = version
            self._reload()
            self._publish(now)

    def _reload(self) -> None:
        """Load the policy file. If that fails, the previous policy stays in effect."""
        try:
            policy = self._inspector.policy = files.read_policy()
        except (OSError, ValueError) as error:
            self._log("error", event="reload_failed", file=files.POLICY_FILE, error=error)
            return
        self._loaded = self._tried
        gc.collect()  # the previous policy and its cache refer to each other
        self._log("notice", event="reloaded", mode=policy.mode, names=policy.size)

    def _publish(self, now: float) -> None:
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
