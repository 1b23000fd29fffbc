# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat look [FILE]`: check the cluster once, write Prometheus metrics to FILE, and queue an event per new problem.

evernat-metrics.service runs this command periodically.
"""

from __future__ import annotations

import sys

from evernat.events import spool
from evernat.health import metrics, notify, snapshot

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


def main(arguments: Sequence[str]) -> int:
    snapshots = snapshot.take(is_root=True)
    exit_code = metrics.write(snapshots, arguments[0]) if arguments else 0
    try:
        if spool.read_settings():  # event delivery is configured
            notify.queue_events(snapshots)
    except OSError as error:
        sys.stderr.write(f"evernat look: could not queue events for new problems: {error}\n")
        exit_code = 1
    return exit_code
