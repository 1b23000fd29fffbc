# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Context managers that inject faults involving several lab components, such as overload or Corosync packet loss.

Times are in seconds.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import shlex
import signal
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial

from lab.cluster import wait_for
from lab.hosts.host import Host
from lab.lab import Lab, LabError
from lab.vpc.delay import Delay, Lateness, Way
from lab.vpc.rules import device_name

RING_PORT = 5405
SHARE = 0.1  # of one CPU, for a host that is throttled
ROOM = 128 << 20  # bytes that a host may have more than it has, when its memory is short
EATERS = 6  # each is smaller than the cluster's daemons by then
CLUSTER = ("corosync", "pacemaker")  # units
EATER = "import time; kept = [];\nwhile True: kept.append(b'x' * (1 << 20)); time.sleep(0.1)"


@contextmanager
def busy(hosts: list[Host], seconds: float, nice: int = 0, loops: int | None = None) -> Iterator[None]:
    """On each host endless loops, by default one for each core, for `seconds` at most, also if nobody ends them."""
    # Each turn makes a system call: only these use up the time of lab/own-kernel.
    loop = f"nice --adjustment={nice} sh -c 'while kill -0 $$; do :; done'"
    with _loops(hosts, loop, loops or os.cpu_count() or 1, seconds):
        yield


@contextmanager
def out_of_memory(host: Host, seconds: float, spared: Sequence[str] = CLUSTER) -> Iterator[None]:
    """The host has hardly any memory, and small programs that take all there is: the kernel kills, again and again.

    Whom it kills depends on how scores differ. Not every machine lets its hosts lower one (CAP_SYS_RESOURCE), so the
    programs' own are raised by as much as the settings of the units `spared` spare these. LabError at the end if
    nothing was killed. `seconds`: see busy().
    """
    score = _spared_by(host.run(["systemctl", "show", "--property=OOMScoreAdjust", *spared], check=True).stdout)
    eaters = f"echo {score} >/proc/self/oom_score_adj; while :; do python3 -c {shlex.quote(EATER)}; done"
    loop = f"sh -c {shlex.quote(eaters)}"
    with _loops([host], loop, EATERS, seconds):
        host.limit_memory(ROOM)
        try:
            yield
            if not host.oom_kills():
                raise LabError(f"host {host.key} had {ROOM} bytes left, and its kernel has killed nothing")
        finally:
            host.limit_memory(0)


def _spared_by(properties: str) -> int:
    """Pure: by how much the least spared of some units is better off than other processes."""
    return -max(int(value) for _, value in (line.split("=") for line in properties.splitlines() if line))


@contextmanager
def _loops(hosts: list[Host], loop: str, count: int, seconds: float) -> Iterator[None]:
    """On each host so many endless loops, for `seconds` at most."""
    loops = " & ".join([f"timeout {seconds:g} {loop}"] * count) + " & wait"
    with ThreadPoolExecutor(len(hosts)) as pool:
        runs = [pool.submit(host.run, ["sh", "-c", loops], timeout=seconds + 60) for host in hosts]
        try:
            for host in hosts:
                wait_for(f"{host.key} is busy", partial(_is_busy, host), 30, lambda: "no loop")
            yield
        finally:
            for pid in itertools.chain.from_iterable(map(_bounds, hosts)):
                with contextlib.suppress(ProcessLookupError):  # its time was up
                    os.kill(pid, signal.SIGTERM)
        for run in runs:
            run.result()


def _is_busy(host: Host) -> bool:
    return bool(_bounds(host))


def _bounds(host: Host) -> list[int]:
    """The machine's pids of the timeout(1) processes that bound the loops."""
    return [pid for pid, command in host.commands().items() if command[0] == "timeout"]


@contextmanager
def throttled(
    lab: Lab, instance_id: str, seconds: float, share: float = SHARE, loops: int | None = None
) -> Iterator[None]:
    """The host has this share of a CPU, and endless loops that would use all."""
    host = lab.hosts[instance_id]
    with busy([host], seconds, loops=loops):
        host.throttle(share)
        try:
            yield
        finally:
            host.throttle(0)


@contextmanager
def frozen(lab: Lab, instance_id: str) -> Iterator[None]:
    """User space stands still; the kernel goes on forwarding, and answers."""
    lab.freeze(instance_id)
    try:
        yield
    finally:
        lab.thaw(instance_id)


@contextmanager
def paused(lab: Lab, instance_id: str) -> Iterator[None]:
    """The whole machine stands still, as in a live migration: user space, and the kernel on the network."""
    number = lab.fabric.isolate(instance_id)
    try:
        with frozen(lab, instance_id):
            yield
    finally:
        lab.fabric.heal(number)


@contextmanager
def ring_lossy(lab: Lab, percent: float) -> Iterator[None]:
    """So many of Corosync's packets are lost, both ways."""
    first, second = lab.pair()
    number = lab.fabric.cut(first, second, [RING_PORT], percent=percent)
    try:
        yield
    finally:
        lab.fabric.heal(number)


@contextmanager
def ring_delayed(lab: Lab, seconds: float, jitter: float = 0.0, duplicates: float = 0.0) -> Iterator[None]:
    """Corosync's packets come so much later, both ways; see Lateness."""
    ends = []
    instances = lab.aws.snapshot().instances
    for instance_id in lab.pair():
        primary = instances[instance_id].interfaces[0]
        ends.append((device_name(primary.id), primary.mac))
    (first, first_mac), (second, second_mac) = ends
    late = Lateness(seconds, jitter, duplicates)
    ways = [Way(first, second, second_mac), Way(second, first, first_mac)]
    with ring_lossy(lab, 100), Delay(lab.fabric.vpc_netns, ways, [RING_PORT], late):
        yield
