# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat policy`: defer the daemon restarts of a Debian package upgrade while clients depend on this node.

Before a package script restarts a cluster daemon, it asks /usr/sbin/policy-rc.d, which calls this module. A restart on
the active node would cause a failover, just when a company-wide patch run may be upgrading the standby too.
A restart on a standby whose peer has just failed would delay the failover.
"""

from __future__ import annotations

import sys

from evernat.state import restarts
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

ALLOWED, FORBIDDEN = 104, 101  # exit codes of the policy-rc.d interface
COMMAND_SECONDS = 10.0  # timeout for dpkg-query and systemctl


def main(arguments: Sequence[str]) -> int:
    """Allow or forbid the request `UNIT ACTION`. If the only argument is "waiting", list the deferred restarts."""
    if list(arguments) == ["waiting"]:
        sys.stdout.write("".join(f"{unit}\n" for unit in restarts.waiting()))
        return 0
    unit, action = [*arguments, "", ""][:2]
    unit = unit if unit.endswith(".service") else f"{unit}.service"
    is_upgrade = action == "restart" or (action == "stop" and not _is_removed(unit))
    if unit not in restarts.DAEMONS or not is_upgrade:
        return ALLOWED
    reason = _why_needed()
    if not reason:
        return ALLOWED
    if unit not in restarts.waiting():
        restarts.record(unit, _main_pid(unit))
    sys.stderr.write(f"evernat: {unit} is not restarted now, because {reason}. Run the playbook upgrade.\n")
    return FORBIDDEN


def _why_needed() -> str:
    from evernat.health import drained, saved_config  # slow to import, and policy-rc.d runs for every upgraded unit

    # In this order, so that a takeover between the two reads is not missed.
    if drained.is_peer_silent():
        return "this node may have to take over"
    if any(True for _service in saved_config.settings_here()):
        return "this node is active"
    return ""


def _is_removed(unit: str) -> bool:
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Want}", unit.partition(".")[0]]
    return run(query, COMMAND_SECONDS).stdout in ("deinstall", "purge")


def _main_pid(unit: str) -> str:
    return run(["systemctl", "show", "--property=MainPID", "--value", unit], COMMAND_SECONDS).stdout.strip() or "0"
