# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a host serve alone where EC2 shows that the other one does not. systemd starts it with Corosync.

A Corosync that starts alone has no quorum before it hears the other host, because that one may serve. But EC2 attaches
the interface to one host only. So a host that has it, or could take it from nobody who runs, need not wait.
"""

from __future__ import annotations

import time

from _evernat_core.api import ApiError
from evernat.kernel import netconfig
from evernat.kernel.netlink import Netlink
from evernat.pacemaker import cluster
from evernat.pacemaker.ocf import Failure
from evernat.pacemaker.saved_cib import NOTHING_SEEN, STORED_CIB
from evernat.util.log import Log
from evernat.util.process import failure_reason, run
from evernat.watcher.partition import eni_witness
from evernat.watcher.partition.eni_witness import IMPAIRED, NOBODY, OFF, OURS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eni.settings import Settings

JOIN_SECONDS = 10.0  # for the other host, which may be booting too
POLL_SECONDS, ASK_SECONDS = 1.0, 10.0  # between two looks: until then, and after it
COMMAND_SECONDS = 5.0
WAITS = ["corosync-cmapctl", "-g", "runtime.votequorum.wait_for_all_status"]
WAIT_NO_LONGER = ["corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1"]


def main() -> int:
    """Ends when Corosync no longer waits, or does not run."""
    log = Log("evernat-alone", {})
    settings = _read_settings()
    if settings is None:  # a new host, which serves nothing yet
        return 0
    ask = eni_witness.connect(settings, settings.interface_id)
    began, told = time.monotonic(), ""
    while _waits():
        is_late = time.monotonic() - began >= JOIN_SECONDS
        found, problem = evaluate(lambda: _is_here(settings.mac_address), ask if is_late else None)
        if found:
            done = run(WAIT_NO_LONGER, COMMAND_SECONDS)
            if done.returncode == 0:
                log("notice", action="alone", reason=f"this host does not wait for the other one: {found}")
                return 0
            problem = failure_reason(done)
        if problem and problem != told:
            log("warning", action="alone", reason=f"this host waits for the other one: {problem}")
            told = problem
        time.sleep(ASK_SECONDS if is_late else POLL_SECONDS)
    return 0


def evaluate(is_here: Callable[[], bool], ask: Callable[[], eni_witness.Observation] | None) -> tuple[str, str]:
    """Why this host may serve alone, and why it may not; one is empty, or both while it is too early to tell.

    ask: EC2; None while the other host is given the time to join.
    """
    if is_here():
        return OURS, ""
    if ask is None:
        return "", ""
    try:
        who = ask().who
    except (ApiError, Failure) as error:
        return "", f"EC2 does not say who has the interface: {error}"
    return (who, "") if who in (NOBODY, OURS, OFF, IMPAIRED) else ("", who)


def _waits() -> bool:
    return run(WAITS, COMMAND_SECONDS).stdout.strip().endswith("= 1")


def _is_here(mac: str) -> bool:
    try:
        with Netlink() as kernel:
            return netconfig.find_link(mac, kernel.links()) is not None
    except OSError:
        return False


def _read_settings() -> Settings | None:
    """The interface's parameters, as Pacemaker has them on the disk; None if there is none."""
    from evernat.resources.eni.agent import AGENT

    try:
        with open(STORED_CIB, encoding="utf-8") as file:
            parameters = cluster.parse(NOTHING_SEEN, file.read()).parameters
        settings: Settings = AGENT.settings_of({f"OCF_RESKEY_{name}": parameters[name] for name in parameters})
    except (OSError, ValueError, Failure):
        return None
    return settings
