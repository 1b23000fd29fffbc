# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow which node has the Elastic IP with reads, and with as few AssociateAddress calls as possible.

Only that write is never stale (`Client.keep`), but AWS may charge for each one. It is therefore sent once after a
disturbance, and once for each association that contradicts its result.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.resources.eip.client import CALL_SECONDS

if TYPE_CHECKING:
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.client import Client

GIVE_UP_SECONDS = 30.0  # if the write keeps failing for this long, the reads count


class _Confirmed:
    """What EC2 has confirmed since the last disturbance."""

    def __init__(self) -> None:
        self.is_here: bool | None = None
        self.ended: set[str] = set()  # the IDs of associations that only stale reads show
        self.failing_since: float | None = None

    def is_contradicted(self, seen: Association, is_shown_here: bool) -> bool:
        if self.is_here is None or not seen.association_id:
            return True
        return is_shown_here != self.is_here and seen.association_id not in self.ended


class Confirmation:
    """Whether one private address has the Elastic IP."""

    def __init__(self, interface_id: str, private_ip: str) -> None:
        self._address = interface_id, private_ip
        self._known = _Confirmed()

    def invalidate(self) -> None:
        """Record a disturbance, after which the peer may have the Elastic IP. Safe to call from any thread."""
        self._known = _Confirmed()

    def record_move(self, previous: Association) -> None:
        """Record that this node has just replaced an association with its own."""
        self._known.is_here = True
        self._known.ended.add(previous.association_id)

    def needs_write(self, seen: Association) -> bool:
        """Return whether the last result is outdated, or this read contradicts it."""
        return self._known.is_contradicted(seen, seen.leads_to(*self._address))

    def is_here(self, client: Client, seen: Association, timeout: float = CALL_SECONDS) -> bool:
        """Return the answer, given a read that may be stale. A free address becomes associated here. Raise ApiError."""
        known, is_shown_here = self._known, seen.leads_to(*self._address)
        if not known.is_contradicted(seen, is_shown_here):
            known.failing_since = None
            return bool(known.is_here)
        if seen.association_id and known.failing_since and time.monotonic() - known.failing_since >= GIVE_UP_SECONDS:
            known.is_here, known.failing_since = is_shown_here, None
            return is_shown_here
        try:
            is_here = client.keep(*self._address, timeout)
        except ApiError:
            known.failing_since = known.failing_since or time.monotonic()
            raise
        known.is_here, known.failing_since = is_here, None
        if is_here != is_shown_here:
            known.ended.add(seen.association_id)
        return is_here
