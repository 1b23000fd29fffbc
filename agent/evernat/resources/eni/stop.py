# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""stop of ocf:evernat:eni: takes the interface out of service here, come what may.

Asks EC2 for the detach and serves until the link leaves, each for a bounded time. Then it takes link and address down
in this kernel, and gives the attachment back, if it was not, as far as EC2 can be reached.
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

STOP_ASK_SECONDS = 2.0  # what a stop waits for EC2's answers while it still serves
STOP_API_SECONDS = 5.0  # a stop is over locally by then; the next holder can detach as well


def stop(call: Call, tools: Dependencies | None = None) -> int:
    """0 once the interface is out of service here."""
    leave = _Leave(call, tools)
    return common_stop.stop(call, leave.afterwards, leave.while_serving)


class _Leave:
    """A stop's part at EC2. Its errors are logged: out of service here is what counts, the next holder can detach."""

    def __init__(self, call: Call, tools: Dependencies | None) -> None:
        self.call = call
        self.settings: Settings = call.settings
        self.tools = tools
        self.is_asked = False  # EC2 has taken the detach, or has none to do

    def while_serving(self, has_served: bool) -> None:
        """Ask for the detach, and wait until the link leaves: AWS takes seconds for it, the clients are served.

        After a start that failed nobody is served, so there is nothing to wait for.
        """
        if not has_served:
            return
        with contextlib.suppress(Exception):  # asked again afterwards, with more patience
            self._give_back(self.call.deadline.part(STOP_ASK_SECONDS))
        if self.is_asked:
            grace = self.call.deadline.part(float(self.settings.detach_grace))
            netconfig.wait_until_gone(self.settings.mac_address, grace)

    def afterwards(self, has_served: bool) -> None:
        """The same for an interface that is out of service here, unless it is done.

        What a start that was killed has attached stays for the next one, where no other host is there to take it.
        """
        if self.is_asked or (not has_served and self.is_alone()):
            return
        try:
            self._give_back(self.call.deadline.part(STOP_API_SECONDS))
        except Exception as error:
            self.call.log("warning", action="stop", detach="failed", reason=f"{type(error).__name__}: {error}")

    def is_alone(self) -> bool:
        """Whether no other host of the cluster is there to take the interface; False if that cannot be told."""
        with contextlib.suppress(Exception):  # a stop does not fail for it
            tools = self._tools()
            return tools is not None and tools.is_alone(READ_SECONDS)
        return False

    def _give_back(self, deadline: Deadline) -> None:
        tools = self._tools()
        if tools is not None:
            EniMover(self.call, tools).give_back(deadline)
            self.is_asked = True

    def _tools(self) -> Dependencies | None:
        """None where the parameters do not say which interface of which region."""
        if self.settings.interface_id is None or self.settings.region is None:
            return None
        self.tools = self.tools or Dependencies(self.settings)
        return self.tools
