# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Interpret monitoring_cloudwatch_gateways, for the nodes and for validation. No I/O. PRIVATE to the collection.

`given` is that setting, `cluster` the cluster's name, and `services` has the name of each egress IP's preferred node.
The name for a floating ENI is empty.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence


def for_service(given: Mapping[str, str], cluster: str, services: Sequence[str], service: str) -> str:
    """Return the value of the dimension NatGatewayId. The cluster's name is a valid key if there is one egress IP."""
    name = service or cluster
    return given.get(name, given.get(cluster, name) if len(services) == 1 else name)


def unused_keys_warning(given: Mapping[str, str], cluster: str, services: Sequence[str]) -> str:
    """Return a warning about keys that name no egress IP, or an empty string."""
    valid = [name for name in ([cluster, *services] if len(services) == 1 else services) if name]
    unused = ", ".join(str(key) for key in given if key not in valid)
    if not unused:
        return ""
    return (
        f"monitoring_cloudwatch_gateways has keys that name no egress IP of this cluster, and are ignored: {unused}."
        f" Use {' or '.join(valid)}."
    )
