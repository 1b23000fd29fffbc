# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The path check's access to Pacemaker and to the slow tests. uplink.py makes the decisions."""

from __future__ import annotations

from evernat.pacemaker import maintenance
from evernat.pacemaker.commands import attrd, attribute_values
from evernat.pacemaker.names import PATH, PATH_FAILED
from evernat.util.deadline import Deadline
from evernat.util.lock import is_locked
from evernat.watcher.checks import forwarding, standby_path
from evernat.watcher.decision import BARRED

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.names import Service
    from evernat.watcher.settings import Settings

QUERY_SECONDS = 2.0  # timeout for reading the peer's attribute


class UplinkNode:
    """The node `name`, for one service. The methods block."""

    def __init__(self, name: str, service: Service, settings: Settings) -> None:
        self.service_id = settings.service_id
        self._name = name
        self._service = service
        self._settings = settings

    def peer_state(self) -> int | None:
        """Return the peer's attribute `path`, or None if it is unknown."""
        return self._of_peer(self._settings.attribute_like(PATH))

    def has_peer_failed(self) -> bool:
        """Return whether the peer has a record of a path failure."""
        return self._of_peer(self._settings.attribute_like(PATH_FAILED)) == 1

    def has_standby(self) -> bool:
        """Return whether the peer is a cluster member that is not active, and no start or stop runs here."""
        return self._of_peer(self._settings.attribute) == BARRED and not is_locked(str(self.service_id))

    def is_maintained(self) -> bool:
        return maintenance.is_on(self._service.resource)

    def trace(self) -> list[str] | None:
        return forwarding.trace(self._service.name)

    def objection(self, is_traced: bool) -> str:
        return standby_path.objection(self._name, self._service, self._settings, is_traced)

    def _of_peer(self, attribute: str) -> int | None:
        succeeded, output = attrd(["--name", attribute, "--query", "--all"], Deadline(QUERY_SECONDS))
        found = attribute_values(output) if succeeded else {}
        return next((int(value) for name, value in found.items() if name != self._name and value.isdigit()), None)
