# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rules for the NAT64 settings of the role `router`. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import IPv6Address, IPv6Network
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._router_nat64 import BLOCKS, block_of
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Problem,
    labelled,
    malformed,
    unusable,
)


def problems(settings: Mapping[str, Any]) -> Iterator[Problem]:
    services = [each for each in settings.get("services") or [] if isinstance(each, Mapping)]
    yield from labelled("router_client_ipv6_cidrs", map(_cidr_problem, settings.get("client_ipv6_cidrs") or []))
    for service in services:
        for reason in filter(None, map(_cidr_problem, service.get("client_ipv6_cidrs") or [])):
            yield malformed("router_services", f"router_services, client_ipv6_cidrs: {reason}")
    marks = sorted({each["mark"] for each in services if isinstance(each.get("mark"), int)})
    if settings.get("nat64") and len({*map(block_of, marks)}) < len(marks):
        yield unusable(
            "router_services",
            f"router_services has the marks {marks}. With NAT64, they must not differ by a multiple of {len(BLOCKS)}."
            " Change a mark, or the node_id from which it is derived.",
        )


def _cidr_problem(text: object) -> str:
    try:
        network = IPv6Network(str(text), strict=False)
    except ValueError:
        network = None
    if network is None or "/" not in str(text) or "%" in str(text):
        return f"{text} is not an IPv6 CIDR. Use a form such as 2001:db8:0:1::/64."
    is_exact = network.network_address == IPv6Address(str(text).partition("/")[0])
    return "" if is_exact else f"{text} has host bits set. Use {network}."
