# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that shuts down or reboots first hands over what it serves. Its clients notice nothing of it.

Pacemaker alone would stop a service on this host, and start it on the other one after that.
"""

from __future__ import annotations

import os
import time
from typing import TYPE_CHECKING

from evernat.pacemaker.commands import OWN_NAME
from evernat.util.log import Log
from evernat.util.process import failure_reason, run

if TYPE_CHECKING:
    import subprocess


MOVE = ["/usr/local/bin/evernat", "move", "--from"]
STATE = ["systemctl", "is-system-running"]
CALL_SECONDS = 2.0
MOVE_SECONDS = 20.0  # a shutdown waits no longer for it


def main() -> int:
    """systemd calls it when the unit stops. That has a meaning only in a shutdown: others restart the unit, too."""
    if run(STATE, CALL_SECONDS).stdout.strip() != "stopping":
        return 0
    log, began = Log("evernat-handover", os.environ), time.monotonic()
    done = hand_over(own_name(), MOVE_SECONDS)
    if done.returncode:
        log(
            "warning",
            action="handover",
            reason=f"the other host takes over only after this one: {failure_reason(done)}",
        )
    else:
        log("notice", action="handover", seconds=time.monotonic() - began, moved=done.stdout)
    return 0


def own_name() -> str:
    """What the cluster calls this host."""
    return run(OWN_NAME, CALL_SECONDS).stdout.strip()


def hand_over(name: str, seconds: float) -> subprocess.CompletedProcess[str]:
    """Have the other hosts serve what the host of this name does, by a planned move."""
    return run([*MOVE, name], seconds)
