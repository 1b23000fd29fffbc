# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The old host's part in a planned move, which Pacemaker is to forget once the move is over.

While it stands in the CIB, a cleanup of the new host makes Pacemaker take the service for one that has not arrived.
It would restart it, and the clients would lose the internet for a second.
"""

from __future__ import annotations

import contextlib
import os
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.ocf import Call


FILE = "/run/evernat-{}.moved"  # the name of the host that the service came from
STOPPED_SECONDS = 10.0  # by then the old host has long stopped, and Pacemaker knows it
# Only after a stop that came later: until then the move is under way.
PART = (
    "//node_state[@uname='{host}']//lrm_resource[@id='{resource}']/lrm_rsc_op[@operation='migrate_to']"
    "[@call-id < ../lrm_rsc_op[@operation='stop'][@rc-code='0']/@call-id]"
)


def record_switchover(call: Call) -> None:
    """The service has come here by plan. Where /run is full, that is not known later."""
    source = call.environ.get("OCF_RESKEY_CRM_meta_migrate_source")
    if source:
        with contextlib.suppress(OSError), open(FILE.format(call.settings.service_id), "w") as file:
            file.write(source)


def clear(call: Call) -> None:
    """Some seconds after a planned move, have Pacemaker forget the old host's part. It is tried once.

    Pacemaker asks that host's agent anew. Who changes the history by `cibadmin` begins an election of its hosts, and a
    takeover would have to wait for that.
    """
    path = FILE.format(call.settings.service_id)
    try:
        if time.time() - os.stat(path).st_mtime < STOPPED_SECONDS:
            return
        with open(path) as file:
            source = file.read()
        os.unlink(path)
    except OSError:
        return
    from evernat.pacemaker import commands

    resource = str(call.environ.get("OCF_RESOURCE_INSTANCE"))
    is_there = [*commands.CIB, "--xpath", PART.format(host=source, resource=resource)]
    forget = ["crm_resource", "--refresh", "--resource", resource, "--node", source]

    def run(argv: list[str]) -> int:
        return commands.end(commands.begin(argv), call.deadline.part(commands.ATTRD_SECONDS))[0]

    code = run(is_there) or run(forget)
    if code not in (0, commands.NONE_THERE):
        why = f"Pacemaker's command ended with {code}, so the move from {source} stays in the CIB"
        call.log("warning", action=call.action, reason=why)
