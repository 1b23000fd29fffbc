# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Suspend the kernel's pickup of unknown TCP connections, so that a node can forward during a commit.

By default, a segment without a conntrack entry opens one. It then leaves from another source port, and the server
resets the connection. Without pickup, the firewall drops the segment as invalid, and its sender retransmits it.
"""

from __future__ import annotations

import contextlib
import os

from evernat.replication import markers

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

SYSCTL = "/proc/sys/net/netfilter/nf_conntrack_tcp_loose"
# Both files are empty, so that they can be created while /run is full.
SUSPENDED_FILE = "/run/evernat-pickup"  # exists while the setting has to be restored
LOCK_FILE = "/run/evernat-pickup.lock"  # shared by all running commits


@contextlib.contextmanager
def suspended() -> Iterator[bool]:
    """Turn pickup off until the last of these contexts ends, in any process. Yield whether it is off."""
    try:
        with markers.shared(LOCK_FILE):
            yield _suspend()
    finally:
        resume()


def resume() -> None:
    """Restore the setting unless a commit is running. The follower also calls this, in case a commit was killed."""
    if not os.path.exists(SUSPENDED_FILE):
        return
    with markers.exclusive(LOCK_FILE) as is_alone, contextlib.suppress(OSError):
        if is_alone:
            markers.write(SYSCTL, "1")
            os.unlink(SUSPENDED_FILE)


def _suspend() -> bool:
    try:
        with open(SYSCTL) as file:
            is_on = file.read().strip() != "0"
        if is_on:
            markers.write(SUSPENDED_FILE, "")
            markers.write(SYSCTL, "0")
    except OSError:
        return False
    return True
