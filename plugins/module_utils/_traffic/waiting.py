# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide when a failover test may inject a fault, and when traffic has recovered from it.

The input is the test client's event log (a `Record`), which covers single UDP packets ("probes") and long connections
("flows"). Used by the trial_traffic module and the test lab (lab/). No I/O.

PRIVATE to the collection.
"""

from __future__ import annotations

from .protocol import RESUME_MARGIN_SECONDS, recovery_timeout
from .record import Flow, Record

# The minimum age of a flow before a fault. A UDP flow is replicated to the standby only once conntrack treats it as a
# stream, which takes 2 s.
ESTABLISHED_SECONDS = 3.0


def is_established(record: Record, now: float) -> bool:
    """Return whether all long connections are old enough to be replicated and no recent probe was lost."""
    # A reopened flow is named NAME/NUMBER. Keep only the latest flow of each NAME.
    latest = {flow.name.partition("/")[0]: flow for flow in record.flows}
    probes = [probe for probe in record.probes if probe.sent >= now - ESTABLISHED_SECONDS]
    return (
        len(latest) > 1
        and all(_is_flow_established(flow, now) for flow in latest.values())
        and all(probe.answered is not None for probe in probes)
    )


def _is_flow_established(flow: Flow, now: float) -> bool:
    return flow.alive and flow.opened is not None and now - flow.opened >= ESTABLISHED_SECONDS


def has_recovered(record: Record, now: float) -> bool:
    """Return whether probes are answered again and the long connections have had time to resume."""
    if not record.probes or record.probes[-1].answered is None:
        return False
    last = record.outages[-1] if record.outages else None
    if last is None or last.end is None:
        return last is None and now - record.probes[0].sent >= RESUME_MARGIN_SECONDS
    return now - last.end >= recovery_timeout(last.end - last.start)
