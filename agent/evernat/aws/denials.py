# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell a missing permission from a denial that a move has caused.

DisassociateAddress and DetachNetworkInterface name an association or an attachment. Once that has ended, EC2 cannot
match it to the resources in a policy, and may deny the call. A move can end it between the read and the dry run, or
before a stale read. A denial therefore counts only if later reads keep returning the same ID.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, TypeVar

from evernat.aws.responses import STALE_SECONDS

if TYPE_CHECKING:
    from collections.abc import Callable

Result = TypeVar("Result")

PAUSE_SECONDS = 1.0


def repeat_if_moved(
    dry_run: Callable[[str], Result],
    is_denial: Callable[[Result], bool],
    first_id: str,
    read_id: Callable[[], str],
    timeout: float,
) -> Result:
    """Return the result of `dry_run` for `first_id`, or for its successor if a move explains a denial.

    An ID is "" if there is no association or attachment. Errors of `dry_run` and `read_id` are passed on.
    """
    end, tried_id = time.monotonic() + timeout, first_id
    while is_denial(result := dry_run(tried_id)):
        current_id = _wait_for_successor(read_id, tried_id, end - time.monotonic())
        if current_id == tried_id:
            break
        tried_id = current_id
    return result


def _wait_for_successor(read_id: Callable[[], str], denied_id: str, timeout: float) -> str:
    """Poll for a new ID, and return the last one read. Half of `timeout` is left for another dry run."""
    end = time.monotonic() + min(STALE_SECONDS, timeout / 2)
    while (seen := read_id()) in ("", denied_id) and time.monotonic() + PAUSE_SECONDS < end:
        time.sleep(PAUSE_SECONDS)
    return seen
