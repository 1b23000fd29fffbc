# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared part of the stop action of the `eni` and `eip` agents: remove the NAT address from this node."""

from __future__ import annotations

from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.state import failed_starts
from evernat.util.lock import Lock

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

LOCK_SECONDS = 5.0  # the longest wait for a running start or repair


def stop(call: Call, after: Callable[[bool], None], before: Callable[[bool], None] | None = None) -> int:
    """Stop the resource under its lock. Return 0 or raise Failure.

    `before` and `after` are the agent's hooks around the local stop. Their argument is True if this node was really
    active, and False if the stop follows a failed start.
    """
    with Lock(call.settings.service_id, call.deadline.part(LOCK_SECONDS), "stop") as locked:
        if not locked:
            call.log("warning", action="stop", reason="no lock: another start or stop may be in progress")
        was_active = not failed_starts.record_stop(call.settings.service_id)
        if before is not None:
            before(was_active)
        stop_locally(call)
        after(was_active)
        call.log("notice", action="stop", rc=0, **call.settings.named, seconds=call.deadline.spent())
    return ocf.OCF_SUCCESS


def stop_locally(call: Call) -> None:
    """Tear down the kernel configuration and verify the result, without calling AWS. Raise Failure on an error."""
    config = call.settings.link_config()
    if config.mac is None and config.ip is None:
        return  # no start can have succeeded with these parameters
    try:
        netconfig.tear_down(config)
        with netconfig.Netlink() as kernel:
            is_up = config.is_up(kernel)
    except (netconfig.HostError, OSError) as error:
        raise Failure(str(error)) from error
    if is_up:
        raise Failure(f"{config.ip} or its link is still up, although it was taken down")
