# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until udev has given a hot-plugged network device ("link") its final name, such as `ens6` instead of `eth0`.

`kernel.netconfig` calls this before it brings a link up, because kernels older than 6.2 cannot rename a link that is
up. It would stay `eth0`.
"""

from __future__ import annotations

import os
import socket
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.kernel.netlink import Link
    from evernat.util.deadline import Deadline


UDEV_RUN_DIR = "/run/udev"
INIT_PROC_DIR = "/proc/1"
POLL_SECONDS = 0.001  # seconds


def wait_until_named(link: Link, deadline: Deadline) -> bool:
    """Wait until udev has named a new link. Return False on timeout, and True at once if udev is not running."""
    if not _manages_this_namespace():
        return True
    while not _is_named(link):
        if deadline.left() <= 0:
            return False
        time.sleep(POLL_SECONDS)
    return True


def _is_named(link: Link) -> bool:
    """Return True if the link was renamed, or udev's database shows it as initialized and not being renamed."""
    try:
        if socket.if_indextoname(link.index) != link.name:
            return True
        with open(f"{UDEV_RUN_DIR}/data/n{link.index}", "rb") as file:
            record = file.read().splitlines()
    except OSError:  # no record yet, or the link has disappeared, which the caller detects
        return False
    return any(line.startswith(b"I:") for line in record) and b"E:ID_RENAMING=1" not in record


def _manages_this_namespace() -> bool:
    """Return True if udev runs for this network namespace. udev sees only the links in PID 1's namespace."""
    try:
        own, first = os.stat("/proc/self/ns/net"), os.stat(f"{INIT_PROC_DIR}/ns/net")
        return os.path.exists(f"{UDEV_RUN_DIR}/control") and os.path.samestat(own, first)
    except OSError:
        return False
