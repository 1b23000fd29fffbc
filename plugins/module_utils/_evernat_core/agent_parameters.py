# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The values that each parameter of the Pacemaker agents accepts. No I/O. PRIVATE to the collection.

The agents parse their parameters with these declarations, and the control node validates the settings with them before
it writes the CIB. A name has the same meaning in all agents, whose `settings.py` files describe it.
"""

from __future__ import annotations

from . import parsers

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

DAY_SECONDS = 86400
# The inclusive limits of each number.
LIMITS = {
    "check_interval": (0, DAY_SECONDS),
    "detach_grace": (0, 600),
    "device_index": (1, 31),
    "holddown": (0, 3600),
    "home_after": (0, DAY_SECONDS),
    "interval_ms": (50, 10000),
    "link": (1, 2),
    "mark": (1, 255),
    "path_holddown": (0, DAY_SECONDS),
    "patience_ms": (0, 600000),
    "power_timeout": (1, 3600),
    "probes": (1, 100),
    "route_table": (1, 2**31 - 1),
    "rule_priority": (1, 32765),
}


def _repairable(text: str) -> str:
    """Validate one item of `repair_drift`: a kind of AWS setting that the watcher can restore."""
    from . import drift  # imported only if repair_drift is set

    if text not in drift.REPAIRABLE_KINDS:
        raise ValueError(f"not a list of any of {', '.join(drift.REPAIRABLE_KINDS)}")
    return text


PARSERS: dict[str, Callable[[str], Any]] = {
    **{name: parsers.integer(*limits) for name, limits in LIMITS.items()},
    "allocation_id": parsers.aws_id("eipalloc"),
    "attribute": parsers.word,
    "data_path": parsers.command,
    "elastic_ip": parsers.aws_id("eipalloc"),
    "endpoint": parsers.http_url,
    "fencing": parsers.boolean,
    "gateway": parsers.ipv4,
    "hosts": parsers.list_of(parsers.ipv4),
    "instance_id": parsers.aws_id("i"),
    "interface_id": parsers.aws_id("eni"),
    "mac_address": parsers.mac,
    "path_failover": parsers.boolean,
    "path_targets": parsers.list_of(parsers.server),
    "peer_interface_id": parsers.aws_id("eni"),
    "peer_ip": parsers.ipv4,
    "private_ip": parsers.ipv4,
    "public_ip": parsers.ipv4,
    "region": parsers.region,
    "repair": parsers.boolean,
    "repair_drift": parsers.list_of(_repairable),
    "replication": parsers.boolean,
    "route_tables": parsers.list_of(parsers.aws_id("rtb")),
    "security_groups": parsers.list_of(parsers.aws_id("sg")),
    "subnet": parsers.ipv4_subnet,
}
