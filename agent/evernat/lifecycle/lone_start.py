# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat alone`: let a node that boots without its peer become active, if EC2 shows that this is safe.

On startup, Corosync has no quorum until it has seen the peer (wait_for_all), because the peer may be active. But EC2
attaches the floating ENI, which carries the NAT traffic, to only one instance. The wait can therefore be cancelled if
the ENI is attached here, unattached, or on a stopped or impaired instance. systemd starts this with Corosync.
"""

from __future__ import annotations

import time

from _evernat_core.api import ApiError
from evernat.kernel import netconfig
from evernat.kernel.netlink import Netlink
from evernat.pacemaker import cluster
from evernat.pacemaker.ocf import Failure
from evernat.pacemaker.saved_cib import CIB_FILE, EMPTY_CRM_MON_XML
from evernat.util.log import Log
from evernat.util.process import failure_reason, run
from evernat.watcher.partition import eni_witness
from evernat.watcher.partition.eni_witness import ATTACHED_HERE, PEER_IMPAIRED, PEER_STOPPED, UNATTACHED

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eni.settings import Settings

JOIN_SECONDS = 10.0  # time for the peer to join, since it may be booting too
POLL_SECONDS, EC2_POLL_SECONDS = 1.0, 10.0  # poll intervals before and after JOIN_SECONDS
COMMAND_SECONDS = 5.0  # timeout for corosync-cmapctl
READ_WAIT_FOR_ALL = ["corosync-cmapctl", "-g", "runtime.votequorum.wait_for_all_status"]
CANCEL_WAIT_FOR_ALL = ["corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1"]


def main() -> int:
    """Poll until Corosync no longer waits for the peer or is not running."""
    log = Log("evernat-alone", {})
    settings = _read_settings()
    if settings is None:  # a new node without a configured resource
        return 0
    observe = eni_witness.connect(settings, settings.interface_id)
    began, last_problem = time.monotonic(), ""
    while _is_waiting_for_peer():
        is_late = time.monotonic() - began >= JOIN_SECONDS
        start_reason, problem = evaluate(lambda: _is_here(settings.mac_address), observe if is_late else None)
        if start_reason:
            result = run(CANCEL_WAIT_FOR_ALL, COMMAND_SECONDS)
            if result.returncode == 0:
                log("notice", action="alone", reason=f"starting without the peer: {start_reason}")
                return 0
            problem = failure_reason(result)
        if problem and problem != last_problem:
            log("warning", action="alone", reason=f"waiting for the peer: {problem}")
            last_problem = problem
        time.sleep(EC2_POLL_SECONDS if is_late else POLL_SECONDS)
    return 0


def evaluate(is_here: Callable[[], bool], observe: Callable[[], eni_witness.Observation] | None) -> tuple[str, str]:
    """Return (why this node may start alone, why it may not). One is empty, or both if it is too early to decide.

    observe: reads the ENI's holder from EC2; None while the peer still has time to join.
    """
    if is_here():
        return ATTACHED_HERE, ""
    if observe is None:
        return "", ""
    try:
        who = observe().who
    except (ApiError, Failure) as error:
        return "", f"could not read the floating ENI's attachment from EC2: {error}"
    return (who, "") if who in (UNATTACHED, ATTACHED_HERE, PEER_STOPPED, PEER_IMPAIRED) else ("", who)


def _is_waiting_for_peer() -> bool:
    return run(READ_WAIT_FOR_ALL, COMMAND_SECONDS).stdout.strip().endswith("= 1")


def _is_here(mac: str) -> bool:
    try:
        with Netlink() as kernel:
            return netconfig.find_link(mac, kernel.links()) is not None
    except OSError:
        return False


def _read_settings() -> Settings | None:
    """Read the ENI resource's parameters from the CIB on disk. Return None if they are missing or invalid."""
    from evernat.resources.eni.agent import AGENT

    try:
        with open(CIB_FILE, encoding="utf-8") as file:
            parameters = cluster.parse(EMPTY_CRM_MON_XML, file.read()).parameters
        settings: Settings = AGENT.settings_of({f"OCF_RESKEY_{name}": parameters[name] for name in parameters})
    except (OSError, ValueError, Failure):
        return None
    return settings
