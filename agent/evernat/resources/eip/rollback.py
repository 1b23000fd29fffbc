# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Undo a failed or killed switchover without interrupting its source node.

After a failed `migrate_from`, Pacemaker stops the target. It would then also restart the source, because that node's
history ends with `migrate_to`. The target's stop action therefore makes Pacemaker forget that history and probe the
source, which it finds running.
"""

from __future__ import annotations

from evernat.pacemaker.names import REFUSAL, WANTED
from evernat.state.flags import ARRIVING, LEAVING, Flag
from evernat.util.log import MAX_REASON_CHARS, one_line

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.ocf import Call

COMMAND_SECONDS = 5.0  # timeout for a Pacemaker command


def prepare(call: Call) -> None:
    """Prepare the target for a failure at any later moment.

    The move request has served its purpose. If it outlived a killed action, Pacemaker would stop the source.
    """
    Flag(call.settings.service_id, ARRIVING).set(call.environ.get("OCF_RESKEY_CRM_meta_migrate_source", ""))
    _run(call, ["attrd_updater", "--name", _attribute(call, WANTED), "--delete"])


def publish_reason(call: Call, reason: str) -> None:
    """Make the reason of a failure available to `evernat move`. Pacemaker records none for `migrate_from`."""
    text = one_line(reason).replace('"', "'")[:MAX_REASON_CHARS]
    _run(call, ["attrd_updater", "--name", _attribute(call, REFUSAL), "--private", "--update", text])


def after_stop(call: Call) -> None:
    """End this node's part in a switchover. On a target that has failed, protect the source from a restart."""
    Flag(call.settings.service_id, LEAVING).clear()
    arriving = Flag(call.settings.service_id, ARRIVING)
    source = arriving.read()
    arriving.clear()
    if source:
        _run(call, ["crm_resource", "--refresh", "--resource", _resource(call), "--node", source])


def on_source(call: Call) -> None:
    """Stop mirroring if the switchover has failed. Pacemaker runs no recurring monitor while it is in progress."""
    leaving = Flag(call.settings.service_id, LEAVING)
    if leaving.is_set():
        from evernat.resources.eip import mirror

        mirror.disable(call.settings.mark)
        leaving.clear()


def _attribute(call: Call, name: str) -> str:
    return _resource(call).replace("eip", name, 1)


def _resource(call: Call) -> str:
    return call.environ.get("OCF_RESOURCE_INSTANCE", "")


def _run(call: Call, command: list[str]) -> None:
    """Run a command, and only log an error: the result is a brief restart, whereas a failed stop blocks failovers."""
    from evernat.util import process

    result = process.run(command, min(COMMAND_SECONDS, call.deadline.left()))
    if result.returncode:
        call.log("warning", action=call.action, reason=process.failure_reason(result))
