# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the router role's files for each data path that small_vpc.py runs."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars

from lab import ROOT
from tests.support.netns.data_path import ENI_ADDRESS, ENI_MAC, write
from tests.support.netns.nat64_vpc import IPV6_CIDRS, IPV6_SPOKE_CIDR
from tests.support.netns.small_vpc import CLIENT_CIDRS, PUBLIC_IPS, SPOKE_CIDR, ZONES


def _floating_eni(firewall: str) -> dict[str, Any]:
    return {
        "nodes": [{"name": "a", "address": "10.0.1.11"}, {"name": "b", "address": "10.0.1.12"}],
        "eni_ip": ENI_ADDRESS,
        "eni_last_ip": ENI_ADDRESS,
        "eni_mac": ENI_MAC,
        "client_cidrs": [CLIENT_CIDRS["a"], SPOKE_CIDR],
        "firewall": firewall,
    }


def _elastic_ips(count: int, egress_ips: int) -> dict[str, Any]:
    nodes = [
        {
            "name": zone,
            "address": f"10.0.1.1{number}",
            "interface_id": f"eni-{number}",
            "mac_address": f"06:00:00:00:00:0{number}",
            "subnet_cidr": "10.0.1.0/24",
            "private_ips": [f"10.0.1.2{number}1", f"10.0.1.2{number}2"],
        }
        for number, zone in enumerate(ZONES[:count], 1)
    ]
    for zone, node in zip(ZONES[:egress_ips], nodes):
        node.update(public_ip=PUBLIC_IPS[zone], allocation_id=zone, client_cidrs=[CLIENT_CIDRS[zone], SPOKE_CIDR])
    return {"nodes": nodes, "firewall": "nftables"}


CLUSTERS = {
    "elastic_ip": _elastic_ips(2, egress_ips=1),
    "iptables": _floating_eni("iptables"),
    "nftables": _floating_eni("nftables"),
    "two_azs": _elastic_ips(2, egress_ips=2),
    "three_azs": _elastic_ips(3, egress_ips=3),
}


def render(cluster: dict[str, Any], folder: Path, **views: dict[str, Any]) -> Path:
    """Write a directory for each node of a cluster into `folder`, and return that. `views` overrides it by node."""
    nodes = {
        name: {**host_vars.variables(views.get(name, cluster), name), "router_firewall": cluster["firewall"]}
        for name in (node["name"] for node in cluster["nodes"])
    }
    return _write(folder, nodes)


def render_nat64(cluster: dict[str, Any], folder: Path, release: Path = ROOT, **variables: object) -> Path:
    """Like `render`, with NAT64 for each zone's IPv6 network and a shared one."""
    nodes = {node["name"]: host_vars.variables(cluster, node["name"]) for node in cluster["nodes"]}
    cidrs = {PUBLIC_IPS[zone]: [IPV6_CIDRS[zone], IPV6_SPOKE_CIDR] for zone in ZONES}
    clients = [IPV6_CIDRS[node["name"]] for node in cluster["nodes"] if "public_ip" in node] or [IPV6_CIDRS["a"]]
    for node in nodes.values():
        node.update(router_nat64=True, router_client_ipv6_cidrs=[*clients, IPV6_SPOKE_CIDR])
        node.update(router_firewall=cluster["firewall"], **variables)
        for service in node["router_services"]:
            service["client_ipv6_cidrs"] = cidrs[service["public_ip"]]
    return _write(folder, nodes, release)


def _write(folder: Path, nodes: dict[str, dict[str, Any]], release: Path = ROOT) -> Path:
    for node, command in write(folder, nodes, release, is_complete=True).items():
        command.with_name("settings.json").write_text(json.dumps(nodes[node]))
    return folder
