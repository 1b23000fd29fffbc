# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stop action of the Pacemaker agent ocf:evernat:eni: release the floating ENI, which carries the NAT traffic.

1. Ask EC2 to detach the ENI, and keep forwarding until its network device disappears. Both have a timeout.
2. Take the device and its address down in the kernel. This works even if EC2 is unreachable.
3. If the first detach request failed, repeat it.
"""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING

from evernat.kernel import netconfig
from evernat.pacemaker.ocf import Call
from evernat.resources import stop as common_stop
from evernat.resources.dependencies import READ_SECONDS, Dependencies
from evernat.resources.eni.mover import EniMover

if TYPE_CHECKING:
    from evernat.resources.eni.settings import Settings
    from evernat.util.deadline import Deadline

DETACH_SECONDS = 2.0  # timeout of the first request, while this node still forwards
DETACH_RETRY_SECONDS = 5.0  # timeout of the second request; if it expires, the next active node detaches the ENI


def stop(call: Call, deps: Dependencies | None = None) -> int:
    """Stop the resource. Return 0 once the ENI is out of service on this node."""
    detach = _Detach(call, deps)
    return common_stop.stop(call, detach.afterwards, detach.while_serving)


class _Detach:
    """The EC2 side of a stop. Errors are only logged, because the next active node can also detach the ENI."""

    def __init__(self, call: Call, deps: Dependencies | None) -> None:
        self.call = call
        self.settings: Settings = call.settings
        self.deps = deps
        self.is_requested = False  # True once EC2 has accepted the detach, or none is needed

    def while_serving(self, has_served: bool) -> None:
        """Request the detach and wait for the device to disappear. This takes seconds, during which NAT still works.

        has_served: False after a failed start. This node then forwards nothing, so there is no reason to wait.
        """
        if not has_served:
            return
        with contextlib.suppress(Exception):  # `afterwards` retries with a longer timeout
            self._give_back(self.call.deadline.part(DETACH_SECONDS))
        if self.is_requested:
            grace = self.call.deadline.part(float(self.settings.detach_grace))
            netconfig.wait_until_gone(self.settings.mac_address, grace)

    def afterwards(self, has_served: bool) -> None:
        """Request the detach after the local stop, unless EC2 has already accepted it.

        If a killed start attached the ENI and no peer is online to take it, leave it attached for the next start.
        """
        if self.is_requested or (not has_served and self.is_alone()):
            return
        try:
            self._give_back(self.call.deadline.part(DETACH_RETRY_SECONDS))
        except Exception as error:
            self.call.log("warning", action="stop", detach="failed", reason=f"{type(error).__name__}: {error}")

    def is_alone(self) -> bool:
        """Return whether no peer is online to take the ENI; False if that is unknown."""
        with contextlib.suppress(Exception):  # must not fail the stop
            deps = self._deps()
            return deps is not None and deps.is_alone(READ_SECONDS)
        return False

    def _give_back(self, deadline: Deadline) -> None:
        deps = self._deps()
        if deps is not None:
            EniMover(self.call, deps).give_back(deadline)
            self.is_requested = True

    def _deps(self) -> Dependencies | None:
        """Return the dependencies, or None if the parameters lack the ENI ID or the region."""
        if self.settings.interface_id is None or self.settings.region is None:
            return None
        self.deps = self.deps or Dependencies(self.settings)
        return self.deps
