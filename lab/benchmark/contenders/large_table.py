# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The contender elastic-ip from any commit, with many connections in its conntrack table."""

from __future__ import annotations

import contextlib
import os
import re
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from lab.account import CLIENT_ADDRESS
from lab.benchmark.contenders.contender import measure
from lab.benchmark.contenders.elastic_ip import ElasticIp
from lab.benchmark.runs import POWER_CUT
from lab.cluster import wait_for
from lab.lab import Lab
from lab.pair import Pair
from lab.released import unpack
from lab.vpc import conntrack

IDLE_SERVER = "192.0.2.30"  # receives no packets
SHORT_SERVER = "192.0.2.31"  # the same, for the short connections of `sustain`
SHORT_SECONDS = 55  # the TIME_WAIT timeout of a busy node
BATCH = 100  # new connections, of which one is long-lived
REPLICATION_SECONDS = 2.0  # allowed for the last events; much less than conntrackd waits before it repairs a loss
LIMIT = 180.0  # seconds for replicating or committing a table


class LargeTable(ElasticIp):
    def __init__(self, lab: Lab, say: Callable[[str], None], commit: str | None, entries: int) -> None:
        """commit: the version to deploy; None for the working tree. entries: the size of the kernel's table."""
        super().__init__(lab, say)
        self._pair = Pair(lab)
        self._commit = commit
        self._entries = entries

    def build(self) -> None:
        if self._commit:
            self.source = self.lab.state / "released"
            self.source.mkdir()
            unpack(self._commit, self.source)
        self._pair.set_variables({"router_conntrack": {"nf_conntrack_max": self._entries}})  # sizes conntrackd
        super().build()

    def cut_power(self, idle: int, one_vcpu: bool = False) -> dict[str, Any]:
        """Measure one failover with this many idle connections, and remove them.

        arrived: the idle connections that the new node has, with their public ports.
        standby_mib, peak_mib: conntrackd's memory on the new node, before the failover and at its maximum.
        """
        active = self.holder()
        standby = self.lab.peer(active)
        if one_vcpu:
            self._confine(standby)
        expected = self.fill(active, idle) if idle else set()
        began, record = time.monotonic(), self.lab.state / "traffic.jsonl"
        memory = self._memory(standby, "VmRSS")
        result = measure(self, POWER_CUT, record)
        journal = "\n".join(self._pair.journal(standby, began))
        commits = re.findall(r"(?:action=commit (?:flows=\d+ )?seconds| commit)=([\d.]+)", journal)
        result.update(
            arrived=len(expected & self.idle_connections(standby)),
            commit_ms=round(float(commits[-1]) * 1000) if commits else 0,
            standby_mib=memory,
            peak_mib=self._memory(standby, "VmHWM"),
        )
        if idle:
            self._flush(standby)
        return result

    def sustain(self, rate: int, seconds: float) -> dict[str, Any]:
        """Add `rate` conntrack entries a second to the active node, and count the long ones that the replica lacks."""
        active = self.holder()
        standby, namespace = self.lab.peer(active), self.lab.fabric.namespace(active)
        batches, began = max(1, round(rate * seconds / BATCH)), time.monotonic()
        for batch in range(batches):
            short = range(batch * BATCH + 1, (batch + 1) * BATCH)
            conntrack.add_idle(namespace, CLIENT_ADDRESS, SHORT_SERVER, self._elastic_ip, short, SHORT_SECONDS)
            conntrack.add_idle(namespace, CLIENT_ADDRESS, IDLE_SERVER, self._elastic_ip, range(batch, batch + 1))
            time.sleep(max(0.0, began + short.stop / rate - time.monotonic()))
        reached = round(batches * BATCH / (time.monotonic() - began))
        time.sleep(REPLICATION_SECONDS)
        replicated = self._pair.run(standby, "sh", "-c", f"conntrackd -e | grep -F 'dst={IDLE_SERVER} ' | wc -l")
        runtime = self._pair.run(active, "conntrackd", "-s", "runtime")
        result = {
            "rate": rate,
            "seconds": seconds,
            "reached_rate": reached,
            "long": batches,
            "missing": batches - int(replicated),
            "overruns": int(runtime.partition("netlink overrun:")[2].split()[0]),
            "entries": int(self._pair.run(active, "conntrack", "-C")),
        }
        for node in (active, standby):
            self._flush(node)
        self.settle()
        return result

    def _flush(self, node: str) -> None:
        self._pair.run(node, "sh", "-ec", "systemctl stop conntrackd; conntrack -F; systemctl start conntrackd")

    def _confine(self, node: str) -> None:
        """Restrict a node to one core until its next boot, and start conntrackd as it would on such an instance."""
        host, core = self.lab.hosts[node], {max(os.sched_getaffinity(0))}
        if os.sched_getaffinity(host.init_pid()) == core:
            return
        for pid in host.pids():
            with contextlib.suppress(FileNotFoundError):  # the process has ended
                for thread in os.listdir(f"/proc/{pid}/task"):
                    with contextlib.suppress(ProcessLookupError):
                        os.sched_setaffinity(int(thread), core)
        self._pair.run(node, "systemctl", "restart", "conntrackd")
        self.settle()

    def connections_loaded(self, flowing: float) -> float:
        active = self.holder()
        wait_for("the commit ends", lambda: not self._commits(active), LIMIT, lambda: self._commits(active))
        return time.monotonic()

    def fill(self, active: str, idle: int) -> set[bytes]:
        """Add idle connections, wait until the standby has them, and return them."""
        standby = self.lab.peer(active)
        self._pair.run(active, "systemctl", "stop", "conntrackd")  # one resync is much faster than an event for each
        namespace = self.lab.fabric.namespace(active)
        conntrack.add_idle(namespace, CLIENT_ADDRESS, IDLE_SERVER, self._elastic_ip, range(idle))
        self._pair.run(active, "systemctl", "start", "conntrackd")
        added = self.idle_connections(active)
        wait_for(
            f"the standby has {idle} connections",
            lambda: self._services.is_settled() and self._pair.replica(standby) >= idle,
            LIMIT,
            lambda: self._pair.run(standby, "conntrackd", "-s"),
        )
        return added

    def idle_connections(self, node: str) -> set[bytes]:
        return conntrack.translations(self.lab.fabric.namespace(node), IDLE_SERVER)

    def _commits(self, node: str) -> str:
        return self._pair.run(node, "pgrep", "--list-name", "evernat-commit", check=False)

    def _memory(self, node: str, field: str) -> int:
        status = Path(f"/proc/{self.lab.hosts[node].daemon_pid('conntrackd')}/status").read_text()
        return int(status.partition(f"{field}:")[2].split()[0]) // 1024
