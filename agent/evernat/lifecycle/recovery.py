# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make Pacemaker probe a resource again after a failure that it does not recover from (pacemaker/stalls.py).

The alert agent calls this right after a failed stop, and evernat-recovery.timer repeats it. The timer depends on no
Pacemaker resource, since any of them may be blocked. Each node acts for all, because the node with the failure may be
unable to start a process.
"""

from __future__ import annotations

import os
import time
from xml.etree import ElementTree

from evernat.pacemaker import commands, maintenance, stalls
from evernat.util.deadline import Deadline
from evernat.util.log import Log, one_line

# The time for Pacemaker to record a failure's count, and to react to it. An earlier refresh would leave that count.
SETTLE_SECONDS = 1.0


def main() -> int:
    log = Log("evernat-recovery", os.environ)
    histories = _read()
    for history in histories:
        if stalls.has_recovered(history, time.time()):
            _run(["attrd_updater", "--name", history.attribute, "--node", history.host, "--delete"])
    due = {(each.resource, each.host) for each in histories if stalls.next_retry(each, time.time())}
    if not due:
        return 0
    time.sleep(SETTLE_SECONDS)
    for history in _read():
        retry = stalls.next_retry(history, time.time())
        if retry and (history.resource, history.host) in due:
            _probe_again(history, retry, log)
    return 0


def _read() -> list[stalls.History]:
    """Return the histories of the resources that are not in maintenance; none if Pacemaker does not respond."""
    code, output = _run(commands.CIB)
    if code:
        return []
    cib = ElementTree.fromstring(output)
    nodes = maintenance.nodes_in_maintenance(cib)
    return [
        history
        for history in stalls.histories(cib)
        if history.host not in nodes and not maintenance.applies_to(cib, history.resource)
    ]


def _probe_again(history: stalls.History, retry: stalls.Retry, log: Log) -> None:
    """Record the retry first, so that Pacemaker prefers the other node if the probe finds the resource stopped."""
    record = ["attrd_updater", "--name", history.attribute, "--node", history.host, "--update", retry.as_attribute()]
    _run(record)
    code, output = _run(["crm_resource", "--refresh", "--resource", history.resource, "--node", history.host])
    log(
        "warning",
        action="refresh",
        resource=history.resource,
        node=history.host,
        attempt=retry.count,
        failed=retry.failure,
        error=one_line(output) if code else None,
    )


def _run(argv: list[str]) -> tuple[int, str]:
    return commands.end(commands.begin(argv), Deadline(commands.ATTRD_SECONDS))
