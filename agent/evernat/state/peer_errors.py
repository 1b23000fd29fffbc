# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store why the last query to EC2 about the peer failed, so that `evernat status` reports its state as unknown.

There is one record for each service, and one for fencing. A query that succeeds removes its record.
"""

from __future__ import annotations

import time

from evernat.state.flags import PEER_ERROR, Flag

FENCING = "fencing"  # takes the place of a service's ID
MAX_AGE_SECONDS = 300.0  # a node that waits repeats its query sooner, so an older error belongs to an earlier wait


def record(service_id: str | None, error: str) -> None:
    """Store the outcome of a query. `error` is "" if it succeeded."""
    flag = Flag(service_id, PEER_ERROR)
    if error:
        flag.set(f"{time.monotonic():.0f} {error}")
    else:
        flag.clear()


def read(service_id: str | None) -> str:
    """Return the error of the last query, or "" if it succeeded or is too old."""
    recorded_at, _space, error = Flag(service_id, PEER_ERROR).read().partition(" ")
    if not recorded_at.isdecimal() or time.monotonic() - int(recorded_at) > MAX_AGE_SECONDS:
        return ""
    return " ".join(error.split())
