# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat handover`: switch traffic over to the peer before this node shuts down or reboots.

A switchover does not interrupt the clients. Without it, Pacemaker would first stop NAT on this node and only then start
it on the peer. The command runs when its systemd unit is stopped.
"""

from __future__ import annotations

import os
import time
from typing import TYPE_CHECKING

from evernat.pacemaker.commands import NODE_NAME_COMMAND
from evernat.util.log import Log
from evernat.util.process import failure_reason, run

if TYPE_CHECKING:
    import subprocess


SWITCHOVER_COMMAND = ["/usr/local/bin/evernat", "move", "--from"]
SYSTEM_STATE_COMMAND = ["systemctl", "is-system-running"]
CALL_SECONDS = 2.0  # timeout of a local query
SWITCHOVER_SECONDS = 20.0  # the longest that the switchover may delay a shutdown


def main() -> int:
    """Switch over if the system is shutting down. systemd calls this on every stop of the unit, even a restart."""
    if run(SYSTEM_STATE_COMMAND, CALL_SECONDS).stdout.strip() != "stopping":
        return 0
    log, began = Log("evernat-handover", os.environ), time.monotonic()
    move = hand_over(own_name(), SWITCHOVER_SECONDS)
    if move.returncode:
        log(
            "warning",
            action="handover",
            reason=f"the switchover failed, so the peer takes over only after this node stops: {failure_reason(move)}",
        )
    else:
        log("notice", action="handover", seconds=time.monotonic() - began, moved=move.stdout)
    return 0


def own_name() -> str:
    """Return this node's name in the cluster."""
    return run(NODE_NAME_COMMAND, CALL_SECONDS).stdout.strip()


def hand_over(name: str, seconds: float) -> subprocess.CompletedProcess[str]:
    """Run `evernat move` to switch all services of the named node over to other nodes."""
    return run([*SWITCHOVER_COMMAND, name], seconds)
