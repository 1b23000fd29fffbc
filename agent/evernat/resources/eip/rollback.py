# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Undo a failed or killed switchover without interrupting its source node.

After a failed `migrate_from`, Pacemaker stops the target. It would then also restart the source, because that node's
history ends with `migrate_to`. The target's stop action therefore makes Pacemaker forget that history and probe the
source, which it finds running.
"""

from __future__ import annotations

from evernat.pacemaker.names import WANTED
from evernat.resources.eip import attributes
from evernat.state.flags import ARRIVING, LEAVING, RETURNING, Flag

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.ocf import Call


def prepare(call: Call) -> None:
    """Prepare the target for a failure at any later moment.

    The move request has served its purpose. If it outlived a killed action, Pacemaker would stop the source.
    """
    Flag(call.settings.service_id, ARRIVING).set(call.environ.get("OCF_RESKEY_CRM_meta_migrate_source", ""))
    attributes.delete(call, WANTED)


def after_stop(call: Call) -> None:
    """End this node's part in a switchover. On a target that has failed, protect the source from a restart."""
    Flag(call.settings.service_id, LEAVING).clear()
    Flag(call.settings.service_id, RETURNING).clear()
    arriving = Flag(call.settings.service_id, ARRIVING)
    source = arriving.read()
    arriving.clear()
    if source:
        attributes.run(call, ["crm_resource", "--refresh", "--resource", attributes.resource(call), "--node", source])


def on_source(call: Call) -> None:
    """Stop mirroring if the switchover has failed. Pacemaker runs no recurring monitor while it is in progress."""
    leaving = Flag(call.settings.service_id, LEAVING)
    if leaving.is_set():
        from evernat.resources.eip import mirror

        mirror.disable(call.settings.mark)
        leaving.clear()
