# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""stop: takes the service out of service here, whatever moves."""

from __future__ import annotations

from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.state import failed_starts
from evernat.util.lock import Lock

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

LOCK_SECONDS = 5.0  # for a start or repair that is under way


def stop(call: Call, after: Callable[[bool], None], before: Callable[[bool], None] | None = None) -> int:
    """before, after: what this kind of service does then. Each is told whether this host has really served."""
    with Lock(call.settings.service_id, call.deadline.part(LOCK_SECONDS), "stop") as locked:
        if not locked:
            call.log("warning", action="stop", reason="no lock: another start or stop may be under way")
        has_served = not failed_starts.undo(call.settings.service_id)
        if before is not None:
            before(has_served)
        stop_locally(call)
        after(has_served)
        call.log("notice", action="stop", rc=0, **call.settings.named, seconds=call.deadline.spent())
    return ocf.OCF_SUCCESS


def stop_locally(call: Call) -> None:
    """Out of service in this kernel, as it shows. Never asks AWS. Raises Failure."""
    config = call.settings.link_config()
    if config.mac is None and config.ip is None:
        return  # nothing that could be found was ever started with such parameters
    try:
        netconfig.tear_down(config)
        with netconfig.Netlink() as kernel:
            is_up = config.is_up(kernel)
    except (netconfig.HostError, OSError) as error:
        raise Failure(str(error)) from error
    if is_up:
        raise Failure(f"{config.ip} or its link is still up, although it was taken down")
