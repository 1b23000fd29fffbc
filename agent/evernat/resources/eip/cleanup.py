# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove the source node's `migrate_to` operation from Pacemaker's history after a switchover.

Pacemaker runs a switchover as a live migration: `migrate_to` on the source node, then `migrate_from` on the target.
While `migrate_to` is in the history, a resource cleanup on the target makes Pacemaker treat the migration as unfinished
and restart the resource, causing a second of downtime.

The `migrate_from` action therefore calls `record_switchover()`, and a later monitor action calls `clear()`. A failed
switchover in the other direction has the same effect, so `evernat move` does not wait for that monitor.
"""

from __future__ import annotations

import contextlib
import os
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.ocf import Call
    from evernat.util.deadline import Deadline


SOURCE_NODE_FILE = "/run/evernat-{}.moved"  # one per Elastic IP; holds the name of the source node
CLEANUP_DELAY_SECONDS = 10.0  # by then Pacemaker has long recorded the stop on the source node
# Matches only if a successful stop followed; until then the switchover is still in progress.
MIGRATE_TO_XPATH = (
    "//node_state[@uname='{host}']//lrm_resource[@id='{resource}']/lrm_rsc_op[@operation='migrate_to']"
    "[@call-id < ../lrm_rsc_op[@operation='stop'][@rc-code='0']/@call-id]"
)


def record_switchover(call: Call) -> None:
    """Record the source node of a switchover for `clear`. If /run is full, the cleanup is skipped."""
    source = call.environ.get("OCF_RESKEY_CRM_meta_migrate_source")
    if source:
        with contextlib.suppress(OSError), open(SOURCE_NODE_FILE.format(call.settings.service_id), "w") as file:
            file.write(source)


def is_pending(service_id: str) -> bool:
    """Return whether a switchover to this node has ended so recently that `clear` has not followed."""
    return os.path.exists(SOURCE_NODE_FILE.format(service_id))


def clear(call: Call) -> None:
    """Refresh the source node's resource history, once, CLEANUP_DELAY_SECONDS after a switchover."""
    path = SOURCE_NODE_FILE.format(call.settings.service_id)
    try:
        if time.time() - os.stat(path).st_mtime < CLEANUP_DELAY_SECONDS:
            return
        with open(path) as file:
            source = file.read()
        os.unlink(path)
    except OSError:
        return
    from evernat.pacemaker import commands

    code = forget_source(str(call.environ.get("OCF_RESOURCE_INSTANCE")), source, call.deadline)
    if code not in (0, commands.NO_MATCH_EXIT_CODE):
        why = f"a Pacemaker command exited with {code}, so the switchover from {source} stays in the CIB"
        call.log("warning", action=call.action, reason=why)


def forget_source(resource: str, source: str, deadline: Deadline) -> int:
    """Refresh a node's history if it has a completed `migrate_to`. Return 0 if it had, or else a command's exit code.

    The refresh makes Pacemaker probe the resource on that node again. Editing the history with `cibadmin` instead would
    trigger a DC election, which would delay a failover.
    """
    from evernat.pacemaker import commands

    query = [*commands.CIB, "--xpath", MIGRATE_TO_XPATH.format(host=source, resource=resource)]
    refresh = ["crm_resource", "--refresh", "--resource", resource, "--node", source]

    def run(argv: list[str]) -> int:
        return commands.end(commands.begin(argv), deadline.part(commands.ATTRD_SECONDS))[0]

    return run(query) or run(refresh)
