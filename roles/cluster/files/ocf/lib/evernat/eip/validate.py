# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Level 10 of validate-all: is this host prepared, and may its role move the Elastic IP and the routes?"""

from __future__ import annotations

from typing import TYPE_CHECKING

import ocf
from eip import rehearsal
from eip.tools import Tools
from kernel import host
from module_utils._call import ApiError
from ocf import Call, Failure

if TYPE_CHECKING:
    from eip.settings import Settings


def validate(call: Call, tools: Tools | None = None) -> int:
    """Changes nothing (DryRun). Returns 0, or raises Failure."""
    settings: Settings = call.settings
    tools = tools or Tools(settings)
    try:
        missing = host.missing_for_start(settings.link_config())
        if missing:
            raise Failure("; ".join(missing))
        seen = tools.elastic_ip.describe(call.deadline.left())
        calls = rehearsal.calls(seen, settings.interface_id, settings.private_ip, settings.route_tables or ())
        refused = rehearsal.refused(tools.elastic_ip.ec2, calls, call.deadline.left())
        if refused:
            raise Failure(rehearsal.told(refused))
    except (ApiError, host.HostError) as error:
        raise Failure(str(error)) from error
    return ocf.OCF_SUCCESS
