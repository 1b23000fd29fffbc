# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell a missing permission from a denial that a move has caused.

DisassociateAddress and DetachNetworkInterface name an association or an attachment. Once that has ended, EC2 cannot
match it to the resources in a policy, and may deny the call. A move can end it between the read and the dry run, or
before a stale read. A denial therefore counts only if later reads keep returning the same ID.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable

MAX_WAIT_SECONDS = 12.0  # for a move to appear in reads
PAUSE_SECONDS = 1.0


def current_id(read: Callable[[], str], denied_id: str, timeout: float) -> str:
    """Poll `read` for the successor of `denied_id`, and return the last result. Raise ApiError like `read`.

    `read` returns "" if there is no association or attachment. Half of `timeout` is left for another dry run.
    """
    end = time.monotonic() + min(MAX_WAIT_SECONDS, timeout / 2)
    while (seen := read()) in ("", denied_id) and time.monotonic() + PAUSE_SECONDS < end:
        time.sleep(PAUSE_SECONDS)
    return seen
