# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat alone`: let a node that boots without its peer become active, if EC2 shows that this is safe.

On startup, Corosync has no quorum until it has seen the peer (wait_for_all), because the peer may be active. But EC2
attaches the floating ENI, which carries the NAT traffic, to only one instance. The wait can therefore be cancelled if
the ENI is attached here, unattached, or on a stopped or impaired instance. systemd starts this with Corosync.
"""

from __future__ import annotations

import time

from evernat.kernel import netconfig
from evernat.kernel.netlink import Netlink
from evernat.pacemaker import cluster
from evernat.pacemaker.ocf import Failure
from evernat.pacemaker.saved_cib import CIB_FILE, EMPTY_CRM_MON_XML
from evernat.util.log import Log
from evernat.util.process import failure_reason, run
from evernat.util.repeats import Repeats
from evernat.watcher.partition import eni_witness
from evernat.watcher.partition.eni_witness import ATTACHED_HERE, PEER_IMPAIRED, PEER_STOPPED, UNATTACHED, Observation

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eni.settings import Settings

JOIN_SECONDS = 10.0  # time for the peer to join, since it may be booting too
POLL_SECONDS, EC2_POLL_SECONDS = 1.0, 10.0  # poll intervals before and after JOIN_SECONDS
COMMAND_SECONDS = 5.0  # timeout for corosync-cmapctl
READ_WAIT_FOR_ALL = ["corosync-cmapctl", "-g", "runtime.votequorum.wait_for_all_status"]
CANCEL_WAIT_FOR_ALL = ["corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1"]
SAFE_STATES = (UNATTACHED, ATTACHED_HERE, PEER_STOPPED, PEER_IMPAIRED)  # in an unknown state, the peer may be active


def main() -> int:
    """Poll until Corosync no longer waits for the peer or is not running."""
    log = Log("evernat-alone", {})
    settings = _read_settings()
    if settings is None:  # a new node without a configured resource
        return 0
    observe = eni_witness.connect(settings, settings.interface_id)
    began = time.monotonic()
    repeats = Repeats()

    def log_wait(cause: str, text: str) -> None:
        if repeats.should_log(cause, time.monotonic()):
            log("warning", action="alone", reason=f"waiting for the peer: {text}")

    while _is_waiting_for_peer():
        is_late = time.monotonic() - began >= JOIN_SECONDS
        seen = locate(lambda: _is_here(settings.mac_address), observe if is_late else None)
        if seen is not None and seen.who in SAFE_STATES:
            result = run(CANCEL_WAIT_FOR_ALL, COMMAND_SECONDS)
            if result.returncode == 0:
                log("notice", action="alone", reason=f"starting without the peer: {seen.text}")
                return 0
            log_wait(failure_reason(result), failure_reason(result))
        elif seen is not None:
            log_wait(seen.cause, seen.text)
        time.sleep(EC2_POLL_SECONDS if is_late else POLL_SECONDS)
    return 0


def locate(is_here: Callable[[], bool], observe: Callable[[], Observation] | None) -> Observation | None:
    """Return the state of the floating ENI, or None if it is too early to decide.

    observe: reads the ENI's holder from EC2; None while the peer still has time to join.
    """
    if is_here():
        return Observation(ATTACHED_HERE)
    return None if observe is None else observe()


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
