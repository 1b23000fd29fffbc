# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An ordinary value for each setting."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

TOPIC = "arn:aws:sns:eu-west-1:123456789012:nat"
POLICY = "arn:aws:iam::123456789012:policy/own"
# The other settings get an example from their type, or from the example inventory.
EXAMPLES: dict[str, Any] = {
    "cluster_authkey": "0123456789abcdef" * 16,
    "cluster_auto_client_tables": ["rtb-0123456789abcdef0", "rtb-0123456789abcdef1"],
    "cluster_data_path": "/usr/local/sbin/own-data-path",
    "cluster_egress_url": "https://checkip.example.com",
    "cluster_endpoint": "https://ec2.eu-west-1.example.com:8443",
    "cluster_knet_ping": {"interval": 250, "timeout": 1100, "pong_count": 3},
    "cluster_maintenance_window": "Sun 03:00",
    "cluster_path_targets": ["example.com:443", "192.0.2.2:80"],
    "cluster_switchover_from": "nat-b",
    "cluster_switchover_service": "nat-b",
    "monitoring_alarm_cluster": "nat-of-alarms",
    "monitoring_alarm_topic_arn": TOPIC,
    "monitoring_cloudwatch_gateways": {"nat": "nat-0123456789abcdef0"},
    "monitoring_cloudwatch_namespace": "Own/NAT",
    "monitoring_pair": "nat-of-events",
    "monitoring_region": "eu-west-1",
    "monitoring_topic_arn": TOPIC,
    "monitoring_webhook": "https://example.com:8443/hook",
    "monitoring_webhook_token": "a-word",
    "router_client_ipv6_cidrs": ["2001:db8:0:2::/64", "2001:db8:8::/48"],
    "router_conntrack": {"nf_conntrack_max": 131072, "nf_conntrack_tcp_timeout_time_wait": 30},
    "router_egress": {"mode": "enforce", "allow": ["api.example.com:8443", "192.0.2.0/24"]},
    "router_node_ids": [1, 2, 4],
    "router_table": 100,  # it must equal cluster_route_table
    "cluster_route_table": 100,
    "router_eni_last_ip": "10.0.1.102",
}


def example(name: str, option: Mapping[str, Any], present: Mapping[str, Any]) -> Any:
    """Return an ordinary value, or raise LookupError. `present` has a cluster's settings, without the role's prefix."""
    if name in EXAMPLES:
        return EXAMPLES[name]
    if "choices" in option:
        others = [each for each in option["choices"] if each != option.get("default")]
        return others[:2] if option["type"] == "list" else others[0]
    if option["type"] == "bool":
        return not option.get("default", True)
    if option["type"] == "int":
        return option["default"] + 1
    if not present.get(name.partition("_")[2]):
        raise LookupError(name)
    return present[name.partition("_")[2]]
