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
    "cluster_egress_ip": "203.0.113.9",
    "cluster_egress_url": "https://checkip.example.com",
    "cluster_endpoint": "https://ec2.eu-west-1.example.com:8443",
    "cluster_eni_mac": "06:00:00:00:00:0a",
    "cluster_fencing": "none",  # it differs in the inventory with fencing, and "aws" needs that inventory
    "cluster_knet_ping": {"interval": 250, "timeout": 1100, "pong_count": 3},
    "cluster_maintenance_window": "Sun 03:00",
    "cluster_nodes": [{"name": "nat-a", "address": "10.0.1.11"}, {"name": "nat-b", "address": "10.0.1.13"}],
    "cluster_path_targets": ["example.com:443", "192.0.2.2:80"],
    "cluster_region": "eu-west-2",
    "cluster_subnet_cidr": "10.0.0.0/23",
    "cluster_switchover_from": "nat-b",
    "cluster_switchover_service": "nat-b",
    "monitoring_alarm_cluster": "nat-of-alarms",
    "monitoring_alarm_topic_arn": TOPIC,
    "monitoring_cloudwatch_gateways": {"nat": "nat-0123456789abcdef0"},
    "monitoring_cloudwatch_namespace": "Own/NAT",
    "monitoring_pair": "nat-of-events",
    "monitoring_region": "eu-west-2",
    "monitoring_topic_arn": TOPIC,
    "monitoring_webhook": "https://example.com:8443/hook",
    "monitoring_webhook_token": "a-word",
    "provision_admin_cidrs": ["192.0.2.50/32", "198.51.100.0/24"],
    "provision_alarm_topic_arn": TOPIC,
    "provision_client_cidrs": ["10.0.2.0/25", "10.0.2.128/25"],
    "provision_cloudwatch_namespace": "Own/NAT",
    "provision_elastic_ips": ["198.51.100.9"],
    "provision_eni_ip": "10.0.1.101",
    "provision_hosts": [{"name": "one"}, {"name": "two"}],
    "provision_ignored_cidrs": ["10.0.9.0/24"],
    "provision_image_id": "ami-0123456789abcdef0",
    "provision_image_name": "own-debian-*",
    "provision_image_owner": "123456789012",
    "provision_instance_type": "t3.medium",
    "provision_key_name": "other",
    "provision_managed_policies": [POLICY, "arn:aws:iam::aws:policy/ReadOnlyAccess"],
    "provision_monitoring_cidrs": ["10.0.8.0/24"],
    "provision_name": "egress",
    "provision_network": {
        "zone": "eu-west-1a",
        "cidr": "10.9.0.0/16",
        "public_cidr": "10.9.1.0/24",
        "private_cidrs": ["10.9.2.0/24"],
    },
    "provision_open_ports": [{"port": 9100, "protocol": "tcp", "sources": ["10.0.8.0/24"]}],
    "provision_other_instance_types": ["t3.medium"],
    "provision_permissions_boundary": POLICY,
    "provision_public_key": "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f user",
    "provision_region": "eu-west-2",
    "provision_role_path": "/team/nat/",
    "provision_route_table_ids": ["rtb-clients"],
    "provision_route_table_tags": {"Tier": "private"},
    "provision_shared_client_cidrs": ["172.16.0.0/24"],
    "provision_ssh_port": 2222,
    "provision_ssh_user": "ops",
    "provision_subnet_id": "subnet-public",
    "provision_subnet_tags": {"Tier": "public"},
    "provision_tags": {"Team": "network", "CostCenter": "4711"},
    "provision_topic_arn": TOPIC,
    "provision_user_data": "#!/bin/sh\ntouch /var/tmp/ready\n",
    "provision_vpc_id": "vpc-1",
    "provision_vpc_tags": {"Name": "main"},
    "router_client_ipv6_cidrs": ["2001:db8:0:2::/64", "2001:db8:8::/48"],
    "router_conntrack": {"nf_conntrack_max": 131072, "nf_conntrack_tcp_timeout_time_wait": 30},
    "router_egress": {"mode": "enforce", "allow": ["api.example.com:8443", "192.0.2.0/24"]},
    "router_eni_last_ip": "10.0.1.102",
    "router_eni_mac": "06:00:00:00:00:0a",
    "router_node_ids": [1, 2, 4],
    "router_sync_address": "10.0.1.10",
}


def example(name: str, option: Mapping[str, Any]) -> Any:
    """Return an ordinary value that differs from the default, or None for a structure that describes the topology."""
    if name in EXAMPLES:
        return EXAMPLES[name]
    if "choices" in option:
        others = [each for each in option["choices"] if each != option.get("default")]
        return others[:2] if option["type"] == "list" else others[0]
    if option["type"] == "bool":
        return not option.get("default", True)
    if option["type"] == "int":
        return option["default"] + 1
    return None
