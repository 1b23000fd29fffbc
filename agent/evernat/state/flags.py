# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Flags about one Elastic IP that the resource agent's actions and the watcher share. A reboot clears them.

Each flag is a file in /run. Errors are ignored: without a flag, a failover is slower or needs EC2, but still works.
"""

from __future__ import annotations

import contextlib
import os

FLAG_FILE = "/run/evernat-{}.{}"  # filled with the allocation ID and the name of the flag

HELD = "held"  # EC2 last reported the Elastic IP on this node. A stop does not change that.
PEER_UP = "peer-up"  # the peer replies only on its primary address. Content: the primary addresses of both nodes.
LEAVING = "leaving"  # this node is the source of an unfinished switchover
ARRIVING = "arriving"  # this node is the target of an unfinished switchover. Content: the name of the source.
RETURNING = "returning"  # the target of a switchover is handing the Elastic IP back
UNCLAIMED = "unclaimed"  # the watcher has found no lease of the peer since it lost contact
UNRENEWED = "unrenewed"  # it has found that by waiting for a renewal, because no read could be proven fresh
# The watcher's parameters that a move needs. Adding them to the resource would make Pacemaker restart it.
PEER_ENI = "peer-eni"  # Content: the ID of the peer's ENI.
REPAIRS_ROUTES = "repairs-routes"  # `repair_drift` includes routes
# See resources/eip/last_known.py.
ASSOCIATIONS, ROUTES, UNROUTED, SKIPPED, STUCK = "associations", "routes", "unrouted", "skipped", "stuck"
BYPASSED = "bypassed"
PEER_ERROR = "peer-error"  # see peer_errors.py, which also uses it for a floating ENI
# See resources/eip/late_writes.py. Content: the monotonic time until which the write may arrive.
LATE_ASSOCIATION = "late-association"


class Flag:
    """One flag, with optional content."""

    def __init__(self, service_id: str | None, name: str) -> None:
        self._path = FLAG_FILE.format(service_id, name)

    def is_set(self) -> bool:
        return os.path.exists(self._path)

    def read(self) -> str:
        """Return the content, or "" if the flag is not set."""
        try:
            with open(self._path) as file:
                return file.read()
        except (OSError, ValueError):
            return ""

    def set(self, content: str = "") -> None:
        """Set the flag. Without content, this also works if /run is full."""
        with contextlib.suppress(OSError), open(self._path, "w") as file:
            file.write(content)

    def set_if(self, condition: bool) -> None:
        if condition:
            self.set()
        else:
            self.clear()

    def clear(self) -> None:
        with contextlib.suppress(OSError):
            os.unlink(self._path)
