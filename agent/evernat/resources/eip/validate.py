# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that this node can forward traffic and that its IAM role may move the Elastic IP and the routes.

This is the `validate-all` action of the Pacemaker resource agent `eip`, when it is called with OCF_CHECK_LEVEL=10.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.resources.eip import dry_run
from evernat.resources.eip.dependencies import Dependencies

if TYPE_CHECKING:
    from evernat.resources.eip.settings import Settings


def validate(call: Call, deps: Dependencies | None = None) -> int:
    """Run the checks without changing anything (DryRun). Return 0 or raise Failure."""
    settings: Settings = call.settings
    deps = deps or Dependencies(settings)
    try:
        missing = netconfig.missing_for_start(settings.link_config())
        if missing:
            raise Failure("; ".join(missing))
        association = deps.elastic_ip.describe(call.deadline.left())
        tables = settings.route_tables or ()
        refused = dry_run.takeover_refusals(
            deps.elastic_ip, association, settings.interface_id, settings.private_ip, tables, call.deadline.left()
        )
        if refused:
            raise Failure(dry_run.format_refusals(refused))
        if refusal := dry_run.nat64_refusal(deps.elastic_ip, settings.interface_id, tables, call.deadline.left()):
            raise Failure(refusal)
    except (ApiError, netconfig.HostError) as error:
        raise Failure(str(error)) from error
    return ocf.OCF_SUCCESS
