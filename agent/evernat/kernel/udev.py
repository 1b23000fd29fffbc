# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether udev has named a network link. Until then it may rename it: `eth0` becomes `ens6`.

A link that is up can be renamed only since Linux 6.2. On an older kernel, whoever sets it up too early keeps `eth0`.
"""

from __future__ import annotations

import os
import socket
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.kernel.netlink import Link
    from evernat.util.deadline import Deadline


RUN = "/run/udev"
FIRST_PROCESS = "/proc/1"
INTERVAL = 0.001  # seconds


def wait_until_named(link: Link, deadline: Deadline) -> bool:
    """Whether udev has named a link that just came, at the deadline at the latest. True where no udev runs."""
    if not _serves_this_network():
        return True
    while not _is_named(link):
        if deadline.left() <= 0:
            return False
        time.sleep(INTERVAL)
    return True


def _is_named(link: Link) -> bool:
    """It has another name by now, or udev's record of it says that it is initialized, and not being renamed."""
    try:
        if socket.if_indextoname(link.index) != link.name:
            return True
        with open(f"{RUN}/data/n{link.index}", "rb") as file:
            record = file.read().splitlines()
    except OSError:  # no record yet; or the link has gone, which the caller will see
        return False
    return any(line.startswith(b"I:") for line in record) and b"E:ID_RENAMING=1" not in record


def _serves_this_network() -> bool:
    """udev hears of the links of the first process' network namespace alone."""
    try:
        own, first = os.stat("/proc/self/ns/net"), os.stat(f"{FIRST_PROCESS}/ns/net")
        return os.path.exists(f"{RUN}/control") and os.path.samestat(own, first)
    except OSError:
        return False
