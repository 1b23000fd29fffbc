# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cgroup v2 operations that a lab host needs. Hybrid systems with v1 controllers are supported.

`cpu` and `memory` may be v1 controllers: each belongs to one hierarchy, which the machine's configuration determines.
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Sequence
from pathlib import Path

from lab.hosts.errors import HostError
from lab.hosts.wait import wait_until

PARENT = "evernat-lab"
CPU_V1 = Path("/sys/fs/cgroup/cpu")
MEMORY_V1 = Path("/sys/fs/cgroup/memory")
PIDS_V1 = Path("/sys/fs/cgroup/pids")
PERIOD = 100_000  # microseconds


def base(state_root: Path) -> Path:
    """The cgroup that holds all hosts of a state root. It need not exist."""
    return _v2_root() / PARENT / str(state_root.resolve()).strip("/").replace("/", "-")


def pids(group: Path) -> list[int]:
    """The machine's pids of everything in `group` and below, without zombies; empty if it is gone."""
    found: set[int] = set()
    folders = [group]
    for folder in folders:
        try:
            found.update(int(line) for line in (folder / "cgroup.procs").read_text().split())
        except OSError:  # a service that ended took its cgroup along (ENOENT, ENODEV)
            continue
        # Listed after the read, so a process that moves down is not missed: systemd does so as it starts.
        folders += [folder / name for name in next(os.walk(folder), ("", [], []))[1]]
    return sorted(found)


def kill(group: Path, timeout: float) -> None:
    """SIGKILL for everything in `group` at once, frozen or not; returns when nothing of it runs any more."""
    _write(group / "cgroup.kill", "1")
    wait_until(
        f"every process in {group} is dead",
        lambda: _events(group).get("populated") == "0",
        timeout,
        lambda: f"alive: {pids(group)}",
        interval=0.002,
    )


def freeze(group: Path, frozen: bool, timeout: float) -> None:
    """Stop (or resume) every process in `group`; returns when the kernel says it is done."""
    state = "1" if frozen else "0"
    _write(group / "cgroup.freeze", state)
    wait_until(
        f"{group} has frozen={state}",
        lambda: _events(group).get("frozen") == state,
        timeout,
        lambda: str(_events(group)),
        interval=0.002,
    )


def is_frozen(group: Path) -> bool:
    return _events(group).get("frozen") == "1"


def throttle(group: Path, share: float, timeout: float) -> None:
    """Let all of `group` together have only this share of one CPU; 0 ends it. On v1 that binds real-time ones, too."""
    quota = str(round(share * PERIOD))
    if CPU_V1.is_dir():
        normal = [("cpu.cfs_period_us", str(PERIOD)), ("cpu.cfs_quota_us", quota)]
        real_time = [("cpu.rt_period_us", str(PERIOD)), ("cpu.rt_runtime_us", quota)]
        _limit_v1(CPU_V1, group, [*normal, *real_time] if share else [], timeout)
        return
    _delegate(group, "cpu")
    _write(group / "cpu.max", f"{quota if share else 'max'} {PERIOD}")


def limit_memory(group: Path, room: int, timeout: float) -> None:
    """Let all of `group` together have only so many bytes more than they have; 0 ends it."""
    if MEMORY_V1.is_dir():  # what they have was charged elsewhere, and stays so
        _limit_v1(MEMORY_V1, group, [("memory.limit_in_bytes", str(room))] if room else [], timeout)
        return
    _delegate(group, "memory")
    _write(group / "memory.max", str(int((group / "memory.current").read_text()) + room) if room else "max")


def forbid_forks(group: Path, forbidden: bool, timeout: float) -> None:
    """Make every fork in `group` fail, or end that."""
    if PIDS_V1.is_dir():
        _limit_v1(PIDS_V1, group, [("pids.max", "0")] if forbidden else [], timeout)
        return
    _delegate(group, "pids")
    _write(group / "pids.max", "0" if forbidden else "max")


def oom_kills(group: Path) -> int:
    """How many processes of `group` the kernel has killed for want of memory, since that was limited."""
    v1 = _limited_v1(MEMORY_V1, group) / "memory.oom_control"
    told = (v1 if MEMORY_V1.is_dir() else group / "memory.events").read_text()
    return int(dict(line.split() for line in told.splitlines())["oom_kill"])


def _delegate(group: Path, controller: str) -> None:
    """Have `group` served by a controller of v2."""
    for parent in (group.parent.parent.parent, group.parent.parent, group.parent):
        _write(parent / "cgroup.subtree_control", f"+{controller}")


def _limit_v1(tree: Path, group: Path, limits: Sequence[tuple[str, str]], timeout: float) -> None:
    """v1 has trees of its own, in which the processes of `group` are moved to a limited one; without limits, back."""
    limited = _limited_v1(tree, group)
    if limits:
        limited.mkdir(exist_ok=True)
        for name, value in limits:
            _write(limited / name, value)
    target, source = (limited, group) if limits else (_own_v1(tree), limited)

    def all_moved() -> bool:
        for pid in pids(source):
            with contextlib.suppress(ProcessLookupError):
                (target / "cgroup.procs").write_text(str(pid))
        return set(pids(source)) <= set(pids(limited)) if limits else not pids(limited)

    if limits or limited.is_dir():
        wait_until(f"every process in {source} is in {target}", all_moved, timeout, lambda: str(pids(source)))
    if not limits:
        _remove(limited, timeout)


def _limited_v1(tree: Path, group: Path) -> Path:
    return tree / f"{PARENT}-{group.parent.name}-{group.name}"


def _own_v1(tree: Path) -> Path:
    """The group of this process, which is that of the hosts it has started."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if tree.name in controllers.split(","):
            return tree / path.lstrip("/")
    raise HostError(f"/proc/self/cgroup does not tell the group of this process in {tree}")


def cpu_seconds(group: Path) -> float:
    """CPU time that everything in `group` and below has used so far."""
    usage = next(line for line in (group / "cpu.stat").read_text().splitlines() if line.startswith("usage_usec "))
    return int(usage.split()[1]) / 1e6


def remove(group: Path, timeout: float) -> None:
    """Remove `group` and all below it, and its limits. Nothing may run in it any more."""
    for folder in (group, *(_limited_v1(tree, group) for tree in (CPU_V1, MEMORY_V1, PIDS_V1))):
        _remove(folder, timeout)


def _remove(group: Path, timeout: float) -> None:
    deadline = time.monotonic() + timeout
    while group.is_dir():
        try:
            for folder, _, _ in os.walk(group, topdown=False):
                Path(folder).rmdir()
        except OSError as error:  # busy for an instant after its last process died
            if time.monotonic() > deadline:
                raise HostError(f"cgroup {group} could not be removed within {timeout} s: {error}") from error
            time.sleep(0.005)


def purge(state_root: Path, timeout: float) -> None:
    """Kill and remove all that hosts of `state_root` left in cgroups."""
    group = base(state_root)
    if group.is_dir():
        kill(group, timeout)
        remove(group, timeout)
    for tree in (CPU_V1, MEMORY_V1):
        for limited in tree.glob(f"{PARENT}-{group.name}-*"):
            _remove(limited, timeout)
    with contextlib.suppress(OSError):  # other state roots may still be in use
        group.parent.rmdir()


def _v2_root() -> Path:
    for line in Path("/proc/self/mounts").read_text().splitlines():
        _, where, kind, *_ = line.split()
        if kind == "cgroup2":
            return Path(where)
    raise HostError("cgroup v2 is not mounted on this machine: hosts need it (kernel 5.14 or later, for cgroup.kill)")


def _events(group: Path) -> dict[str, str]:
    return dict(line.split() for line in (group / "cgroup.events").read_text().splitlines())


def _write(path: Path, value: str) -> None:
    try:
        path.write_text(value)
    except OSError as error:
        raise HostError(f"cannot write {value} to {path}: {error.strerror}") from error
