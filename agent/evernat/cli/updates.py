# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which unattended upgrades may reach this host now: `evernat updates hold|tell`, for apt-daily-upgrade.service.

An upgrade of Corosync or Pacemaker ends it for a moment, and so moves the interface. The host that serves leaves those
packages alone; the other one takes them. What is left waits for a planned move, and `evernat status` says so.

`evernat updates boot` says why this host should boot, a reason a line: the playbook `upgrade` asks that.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys

from evernat.health import needs_restart, snapshot

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

    from evernat.health.snapshot import Snapshot


PACKAGES = ("^corosync$", "^pacemaker", "^conntrackd$")  # their own scripts restart what belongs to them
SETTINGS = "/run/evernat-apt.conf"  # apt reads it first (APT_CONFIG)
WAITING = snapshot.UPDATES
LIST_SECONDS = 60.0
UPGRADABLE = ["apt-get", "--simulate", "--quiet", "dist-upgrade"]


def main(arguments: Sequence[str]) -> int:
    try:
        if arguments == ["hold"]:
            _write(SETTINGS, settings(all(map(may_restart, snapshot.take(True)))))
        elif arguments == ["tell"]:
            _write(needs_restart.OLD, needs_restart.save_suspects())
            _write(WAITING, "".join(f"{name}\n" for name in waiting(_simulated())))
        elif arguments == ["boot"]:
            print("".join(f"{reason}\n" for reason in needs_restart.reasons(needs_restart.processes())), end="")
        else:
            sys.stderr.write("usage: evernat updates hold|tell|boot\n")
            return 2
    except (OSError, subprocess.SubprocessError) as error:
        sys.stderr.write(f"evernat updates: {error}\n")
        return 1
    return 0


def may_restart(seen: Snapshot) -> bool:
    """Whether the cluster may be restarted on this host: it does not serve, and is not about to."""
    if seen.here:
        return False
    return seen.cluster is None or seen.cluster.holder not in ("", seen.name) or seen.is_served_elsewhere


def settings(restart: bool) -> str:
    """For apt: the packages that unattended-upgrade leaves alone."""
    held = "" if restart else " ".join(f'"{pattern}";' for pattern in PACKAGES)
    return f"Unattended-Upgrade::Package-Blacklist {{ {held} }};\n"


def waiting(simulated: str) -> list[str]:
    """Of those packages the ones that an upgrade would install, by what `apt-get --simulate` prints."""
    names = re.findall(r"^Inst (\S+)", simulated, re.MULTILINE)
    return sorted(name for name in names if any(re.match(pattern, name) for pattern in PACKAGES))


def _simulated() -> str:
    done = subprocess.run(
        UPGRADABLE,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        encoding="utf-8",
        errors="replace",
        env={**os.environ, "LC_ALL": "C"},
        timeout=LIST_SECONDS,
        check=True,
    )
    return done.stdout


def _write(path: str, text: str) -> None:
    with open(f"{path}.new", "w") as file:
        file.write(text)
    os.replace(f"{path}.new", path)
