# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep clients off a node with outdated NAT settings while its peer has the current ones.

Each node publishes the revision of the settings on its disk as a private node attribute. Pacemaker keeps those out of
the CIB, so an old image cannot bring a wrong value back, and a write triggers no transition. No constraint is involved:
an outdated node still takes over from a failed peer. It requests no failback, and returns the clients when it can.
"""

from __future__ import annotations

import contextlib
import os
import time

from evernat.kernel import uptime
from evernat.pacemaker import commands
from evernat.pacemaker.names import PATH, PATH_FAILED, REPLICA, REVISION, TAKEN_BACK
from evernat.state import findings, managed
from evernat.util.background import Background
from evernat.util.deadline import Deadline
from evernat.util.process import failure_reason, run
from evernat.watcher import revisions
from evernat.watcher.revisions import Revision

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from evernat.pacemaker.names import Service
    from evernat.util.log import Log

DIGESTS_FILE = "/etc/evernat/digests"  # from the router role: one line per service, "DIGEST [ELASTIC_IP]"
POLL_SECONDS = 10.0
SILENT_PEER_POLLS = 3  # a cluster member that publishes no revision for this many polls runs an earlier release
# How long the peer must be ready before a switchover. This doubles with each attempt, since a failed one is downtime.
FIRST_SWITCHOVER_SECONDS = 20.0
SWITCHOVER_TIMEOUT_SECONDS = 300.0  # longer than the timeouts of `evernat move`


class Node:
    """This node's access to its settings and to Pacemaker, for one service."""

    def __init__(self, name: str, service: Service, public_ip: str, replicates: bool) -> None:
        self.name = name
        self._service = service
        self._public_ip = public_ip
        self._replicates = replicates
        self._booted = int(max(0.0, time.time() - uptime.seconds()))
        self._move = ["/usr/local/bin/evernat", "move", f"--from={name}", f"--service={service.name}"]

    def revision(self) -> Revision | None:
        """Return the revision on disk, or None if an earlier release has configured the router."""
        try:
            with open(DIGESTS_FILE, encoding="ascii") as file:
                rows, applied = [line.strip().partition(" ") for line in file], os.fstat(file.fileno()).st_mtime
        except (OSError, ValueError):
            return None
        digest = next((digest for digest, _space, address in rows if address == self._public_ip), "none")
        return Revision(digest, int(applied), self._booted)

    def exchange(self, own: Revision) -> dict[str, Revision]:
        """Publish this node's revision unless Pacemaker has it, and return those of the peers."""
        name, deadline = ["--name", REVISION + self._service.suffix], Deadline(2 * commands.ATTRD_SECONDS)
        published = revisions.parse(commands.attrd([*name, "--query", "--all"], deadline)[1])
        if published.pop(self.name, None) != own:
            commands.attrd([*name, "--update", own.as_attribute(), "--private"], deadline)
        return published

    def peers_with(self, attribute: str, value: str) -> list[str]:
        """Return the other nodes on which this service's attribute has the value."""
        query = ["--name", attribute + self._service.suffix, "--query", "--all"]
        output = commands.attrd(query, Deadline(commands.ATTRD_SECONDS))[1]
        return [name for name, each in commands.attribute_values(output).items() if each == value and name != self.name]

    def may_switch_over(self, peer: str) -> bool:
        """Return whether the peer has all connections and internet access, will stay, and could take over."""
        found, suffix = commands.attributes_in_cib(peer, Deadline(commands.ATTRD_SECONDS)), self._service.suffix
        if not found or TAKEN_BACK in found or found.get(PATH + suffix) == "0" or PATH_FAILED + suffix in found:
            return False
        if self._replicates and found.get(REPLICA + suffix) != "1":
            return False
        return run([*self._move, "--check"], SWITCHOVER_TIMEOUT_SECONDS).returncode == 0

    def switch_over(self) -> str:
        """Move the service to the peer. Return an error message or ""."""
        done = run(self._move, SWITCHOVER_TIMEOUT_SECONDS)
        return failure_reason(done) if done.returncode else ""


class OutdatedCheck:
    """Watcher component that compares the revisions in a thread. `is_current` is whether this node may fail back."""

    def __init__(self, service_id: str, node: Node, log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self.is_current = False
        self._service_id = service_id
        self._node = node
        self._log = log
        self._now = now
        self._background: Background[None] = Background()
        self._due = 0.0
        self._silent_polls = 0
        self._reported: list[str] | None = None  # None forces a write, as the file may be from an earlier daemon
        self._ready_since: float | None = None
        self._switchover_delay = FIRST_SWITCHOVER_SECONDS

    def tick(self, here: bool) -> None:
        """Start a poll if one is due. Never blocks."""
        self._background.take(here)
        if self._background.thread is None and self._now() >= self._due:
            self._due = self._now() + POLL_SECONDS
            self._background.begin(here, lambda: self.poll(here))

    def poll(self, here: bool) -> None:
        own = self._node.revision()
        if own is None:
            self.is_current = True
            self._report([])
            return
        peers = self._node.exchange(own)
        self.is_current = self._may_fail_back(own, peers)
        if managed.read_tool() == managed.TERRAFORM:
            self._report([])  # these nodes update themselves, and the later settings may be about to be rolled back
            return
        self._report(revisions.outdated({**peers, self._node.name: own}, time.time()))
        current = [name for name, peer in peers.items() if own.has_missed(peer)]
        self._return_clients(here and any(map(self._node.may_switch_over, current)))

    def close(self) -> None:
        self._report([])

    def _may_fail_back(self, own: Revision, peers: Mapping[str, Revision]) -> bool:
        """Return False also for a node outside the cluster, for example with an old Corosync key: it cannot compare."""
        if peers:
            self._silent_polls = 0
            return not any(map(own.is_behind, peers.values()))
        self._silent_polls = self._silent_polls + 1 if commands.sees_others() else 0
        return self._silent_polls >= SILENT_PEER_POLLS

    def _return_clients(self, is_possible: bool) -> None:
        if not is_possible:
            self._ready_since = None
        elif self._ready_since is None:
            self._ready_since = self._now()
        elif self._now() - self._ready_since >= self._switchover_delay:
            self._ready_since, self._switchover_delay = None, 2 * self._switchover_delay
            self._log("notice", action="handover", reason="this node has outdated settings")
            error = self._node.switch_over()
            if error:
                self._log("warning", action="handover", reason=error)

    def _report(self, nodes: list[str]) -> None:
        if nodes == self._reported:
            return
        if nodes:
            self._log("warning", action="check", found=f"outdated settings on {' and '.join(nodes)}")
        with contextlib.suppress(OSError):  # the next poll retries
            findings.write(self._service_id, nodes, findings.OUTDATED)
            self._reported = nodes
