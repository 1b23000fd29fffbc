# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat updates`: keep package upgrades from causing a failover.

Upgrading Corosync or Pacemaker restarts it, which causes a failover on the active node. So only the standby upgrades
those packages. On the active node they wait for a switchover, and `evernat status` reports them.
With a maintenance window, unattended upgrades install nothing (roles/cluster/templates/apt-window.conf.j2).

Subcommands:
hold: write the list of packages that apt must skip. Runs before apt-daily-upgrade.service.
tell: record the pending upgrades and the processes that still use replaced libraries. Runs after that service.
boot: print why this node needs a reboot, one reason per line, for the `upgrade` playbook.

That playbook also runs the following, which fail unless other nodes carry all traffic within SECONDS. The check and the
action are one command, because Ansible may wait for other nodes between two tasks.
drained SECONDS: only check.
restart SECONDS: run the deferred service restarts.
reboot SECONDS: reboot.
"""

from __future__ import annotations

import os
import re
import sys

from _evernat_core import upgrades
from _evernat_core.apt import PackageError
from evernat.health import collector, drained, needs_restart
from evernat.state import restarts

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

    from evernat.health.snapshot import Snapshot


CLUSTER_PACKAGE_PATTERNS = ("^corosync$", "^pacemaker", "^conntrackd$")  # their maintainer scripts restart the daemons
APT_CONFIG_FILE = "/run/evernat-apt.conf"  # apt reads it first (APT_CONFIG)
PENDING_UPGRADES_FILE = collector.PENDING_UPGRADES_FILE  # file that lists the pending upgrades
LIST_SECONDS = 60.0  # timeout for apt to list them
USAGE = "usage: evernat updates hold|tell|boot\n       evernat updates drained|restart|reboot SECONDS\n"
REFUSALS = {"drained": "was not upgraded", "restart": "has not restarted its services", "reboot": "was not rebooted"}
REBOOT_COMMAND = ["/sbin/shutdown", "-r", "now"]


def main(arguments: Sequence[str]) -> int:
    try:
        if arguments == ["hold"]:
            _write(APT_CONFIG_FILE, settings(all(map(may_restart, collector.take(True)))))
        elif arguments == ["tell"]:
            _write(needs_restart.OUTDATED_PIDS_FILE, needs_restart.format_outdated_pids())
            deferred = cluster_packages(upgrades.simulate_upgrade(LIST_SECONDS).packages)
            _write(PENDING_UPGRADES_FILE, "".join(f"{name}\n" for name in deferred))
        elif arguments == ["boot"]:
            print("".join(f"{reason}\n" for reason in needs_restart.reasons(needs_restart.processes())), end="")
        elif len(arguments) == 2 and arguments[0] in REFUSALS and arguments[1].isdecimal():
            return _act_if_drained(arguments[0], int(arguments[1]))
        else:
            sys.stderr.write(USAGE)
            return 2
    except (OSError, PackageError) as error:
        sys.stderr.write(f"evernat updates: {error}\n")
        return 1
    return 0


def _act_if_drained(action: str, seconds: int) -> int:
    """Replace this process with the action's command, if there is one. Raises OSError."""
    if reason := drained.wait(seconds):
        sys.stderr.write(
            f"This node {REFUSALS[action]}, because {reason}. Run `sudo evernat status` on it, and fix the reported"
            " problems. Then run the playbook upgrade again, which does the remaining restarts and reboots.\n"
        )
        return 1
    if action == "reboot":
        os.execv(REBOOT_COMMAND[0], REBOOT_COMMAND)
    elif action == "restart" and (units := restarts.waiting()):
        # In one command: if Pacemaker starts twice within a few seconds, the node is out of the cluster for a minute.
        os.execvp("systemctl", ["systemctl", "restart", *units])
    return 0


def may_restart(seen: Snapshot) -> bool:
    """Return whether the cluster daemons may restart here: this node is neither active nor about to take over."""
    if seen.here:
        return False
    return seen.cluster is None or seen.cluster.holder not in ("", seen.name) or seen.is_served_elsewhere


def settings(restart: bool) -> str:
    """Return the apt configuration that lists the packages for unattended-upgrade to skip."""
    held = "" if restart else " ".join(f'"{pattern}";' for pattern in CLUSTER_PACKAGE_PATTERNS)
    return f"Unattended-Upgrade::Package-Blacklist {{ {held} }};\n"


def cluster_packages(names: Sequence[str]) -> list[str]:
    return sorted(name for name in names if any(re.match(pattern, name) for pattern in CLUSTER_PACKAGE_PATTERNS))


def _write(path: str, text: str) -> None:
    with open(f"{path}.new", "w") as file:
        file.write(text)
    os.replace(f"{path}.new", path)
