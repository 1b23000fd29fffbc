# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restarts that an upgrade of Debian's packages asks for, and that wait while this host serves.

Whoever upgrades the packages, their own scripts restart the cluster, and ask /usr/sbin/policy-rc.d before. A company's
patch run does so on both hosts at once. A restart of the host that serves would move what it serves.
"""

from __future__ import annotations

import sys

from evernat.health import fixes
from evernat.state import managed, restarts
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

ALLOWED, FORBIDDEN = 104, 101  # as policy-rc.d's exit codes have it
COMMAND_SECONDS = 10.0


def main(arguments: Sequence[str]) -> int:
    """The answer to a package's script: `UNIT ACTION`, as policy-rc.d gets them. `waiting` lists what waits."""
    if list(arguments) == ["waiting"]:
        sys.stdout.write("".join(f"{unit}\n" for unit in restarts.waiting()))
        return 0
    unit, action = [*arguments, "", ""][:2]
    unit = unit if unit.endswith(".service") else f"{unit}.service"
    is_upgrade = action == "restart" or (action == "stop" and not _is_removed(unit))
    if unit not in restarts.DAEMONS or not is_upgrade or not _serves():
        return ALLOWED
    if unit not in restarts.waiting():
        restarts.record(unit, _process_of(unit))
    later = fixes.RESTART_LATER[managed.read_tool()]
    sys.stderr.write(f"evernat: {unit} is not restarted now, because this host serves. {later}\n")
    return FORBIDDEN


def _serves() -> bool:
    from evernat.health import snapshot  # takes a while to load, and packages ask for each of their services

    return any(True for _service in snapshot.settings_here())


def _is_removed(unit: str) -> bool:
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Want}", unit.partition(".")[0]]
    return run(query, COMMAND_SECONDS).stdout in ("deinstall", "purge")


def _process_of(unit: str) -> str:
    return run(["systemctl", "show", "--property=MainPID", "--value", unit], COMMAND_SECONDS).stdout.strip() or "0"
