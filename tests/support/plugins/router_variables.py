# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The router role's variables for a floating ENI and for a ring of nodes."""

from __future__ import annotations

from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars, role_input

from tests.support.plugins.sample_pair import in_a_ring, look

SHARED: dict[str, Any] = {
    "eni_ip": "10.0.1.100",
    "eni_mac": "06:00:00:00:00:01",
    "client_cidrs": ["10.0.2.0/24"],
    "services": [],
    "hosts": [],
    "firewall": "iptables",
    "table": 100,
    "rule_priority": 100,
    "mark": 69,
    "sync_address": "10.0.1.12",
    "sync_peer": "10.0.1.11",
    "sync_port": 3780,
}


def in_ring(host: str) -> dict[str, Any]:
    """The settings of one of three hosts."""
    told = host_vars.variables(role_input.document(look(in_a_ring)), host)
    of_router = {name.removeprefix("router_"): value for name, value in told.items() if name.startswith("router_")}
    return {**SHARED, **of_router}
