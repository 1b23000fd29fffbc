# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject storage faults on a host's disk and in /run."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Iterator
from typing import Literal

from lab.hosts import disk
from lab.hosts.errors import HostError
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

STATE = ("/var/lib/pacemaker", "/var/lib/corosync")
CIB_BACKUPS = "/var/lib/pacemaker/cib/cib-*.raw*"
# Has its own mount namespace (PrivateTmp), so new mounts must be added there too.
APART = ("corosync",)
RUN_FULL = """
set -eu
size=$(findmnt --noheadings --output OPTIONS /run | tr , '\\n' | sed -n 's/^size=//p')
for try in 1 2 3 4 5; do
    mount -o "remount,size=$(df --output=used -B1 /run | tail -n 1 | tr -d ' ')" /run && break
done
if echo full 2>/dev/null >/run/evernat-full; then echo "/run still takes what is written to it" >&2; exit 1; fi
rm -f /run/evernat-full
printf %s "$size"
"""

Trouble = Literal[tuple(disk.TROUBLES)]  # type: ignore[valid-type]


@injector
def state_disk(scene: Scene, instance: str, *, trouble: Trouble) -> Iterator[None]:
    """Make the disk with the state of Corosync and Pacemaker full, read-only or frozen.

    Pacemaker disables its writes after the first failure, so enable them again at the end, as an operator would.
    """
    host = scene.lab.hosts[instance]
    if trouble == "full":
        # Once it has 100 backups, Pacemaker deletes one before each write, which frees enough space for that write.
        scene.pair.run(instance, "sh", "-c", f"rm -f {CIB_BACKUPS}")
    with disk.trouble(host, trouble, STATE, APART):
        yield
    with contextlib.suppress(HostError):  # a daemon that starts later has writes enabled
        os.kill(host.daemon_pid("pacemaker-based"), signal.SIGPIPE)


@injector
def run_full(scene: Scene, instance: str) -> Iterator[None]:
    """Fill /run."""
    size = scene.pair.run(instance, "sh", "-c", RUN_FULL)
    try:
        yield
    finally:
        scene.pair.run(instance, "mount", "-o", f"remount,size={size}", "/run")
