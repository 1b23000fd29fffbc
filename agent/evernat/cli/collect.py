# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat look [FILE]`, for evernat-metrics.service: one look at the pair, for Prometheus and for events."""

from __future__ import annotations

import sys

from evernat.events import spool
from evernat.health import metrics, notify, snapshot

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


def main(arguments: Sequence[str]) -> int:
    surveys = snapshot.take(is_root=True)
    code = metrics.write(surveys, arguments[0]) if arguments else 0
    try:
        if spool.read_settings():
            notify.queue_events(surveys)
    except OSError as error:
        sys.stderr.write(f"evernat look: new troubles could not be told: {error}\n")
        code = 1
    return code
