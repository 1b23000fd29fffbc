# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat policy`: defer the daemon restarts of a Debian package upgrade while this node is active.

Before a package script restarts a cluster daemon, it asks /usr/sbin/policy-rc.d, which calls this module. A restart on
the active node would cause a failover, just when a company-wide patch run may be upgrading the standby too.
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
    if unit not in restarts.DAEMONS or not is_upgrade or not _is_active():
        return ALLOWED
    if unit not in restarts.waiting():
        restarts.record(unit, _main_pid(unit))
    sys.stderr.write(f"evernat: {unit} is not restarted now, because this node is active. Run the playbook upgrade.\n")
    return FORBIDDEN


def _is_active() -> bool:
    from evernat.health import saved_config  # slow to import, and policy-rc.d runs for every upgraded unit

    return any(True for _service in saved_config.settings_here())


def _is_removed(unit: str) -> bool:
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Want}", unit.partition(".")[0]]
    return run(query, COMMAND_SECONDS).stdout in ("deinstall", "purge")


def _main_pid(unit: str) -> str:
    return run(["systemctl", "show", "--property=MainPID", "--value", unit], COMMAND_SECONDS).stdout.strip() or "0"
