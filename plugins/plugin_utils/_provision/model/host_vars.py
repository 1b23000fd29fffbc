# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Derive each NAT instance's role variables from a description of the whole cluster.

That description is the "document", passed as `cluster`. Its keys are the cluster role's variables without `cluster_`:

nodes                the instances; see roles/cluster/meta/argument_specs.yml. With one node per Availability Zone
                     (the per-zone topology), each has its own ENI and clients. If a node has `state: absent`,
                     other nodes serve its clients
eni_id, eni_ip, ...  the ENI and its Elastic IP, if two nodes share one floating ENI instead
name, region, ...    values passed to every instance unchanged

The `configure` playbook gets the document from the user or the Terraform module (_settings/existing.py). The
provision role builds it from the resources found in AWS (role_input.py).

A "service" is an egress IP with its client routes. Its "home" is the node on which it normally runs.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

Settings = Mapping[str, Any]

FIRST_FWMARK = 70  # firewall mark for the client packets of the first service; further services count up
# Host variables that the provision role sets for the action nat_host_ready, where they apply.
IS_STOPPED = "__provision_is_stopped"  # in check mode, which starts no instance
USER_DATA_BEGAN = "__provision_user_data_began"  # the launch time, in ISO 8601
# Keys of an entry in `nodes`. The ENI, egress IP and client keys apply only to the per-zone topology.
NODE_KEYS = ("name", "address", "second_address", "instance_id", "zone", "node_id")
INTERFACE_KEYS = ("interface_id", "mac_address", "private_ips", "subnet_cidr")
EGRESS_IP_KEYS = ("public_ip", "allocation_id")
CLIENT_LIST_KEYS = ("route_table_ids", "client_cidrs")  # empty or missing while an egress IP has no clients
CLIENT_KEYS = (*EGRESS_IP_KEYS, *CLIENT_LIST_KEYS)


def has_zones(cluster: Settings) -> bool:
    """Return whether the cluster has the per-zone topology, in which each node has its own ENI and clients."""
    return any(node.get(key) for node in cluster.get("nodes", []) for key in (*INTERFACE_KEYS, *CLIENT_KEYS))


def variables(cluster: Settings, host: str) -> dict[str, Any]:
    """Return all role variables for one host. Values missing from the document are empty.

    roles/*/meta/argument_specs.yml declares them. The `evernat_` variables are for the playbooks and users' own plays.
    """
    present = [node for node in cluster["nodes"] if not _is_absent(node)]
    nodes = [{key: node[key] for key in NODE_KEYS if key in node} for node in present]
    addresses = {node["name"]: node.get("address", "") for node in nodes}
    peers = {name: address for name, address in addresses.items() if name != host}
    services = _services(cluster["nodes"], bool(cluster.get("nat64"))) if has_zones(cluster) else []
    egress = _primary_service(host, services) if services else _shared_interface(cluster)
    return {
        "evernat_instance_id": next(node.get("instance_id", "") for node in nodes if node["name"] == host),
        "evernat_public_ip": egress["public_ip"],
        "router_client_cidrs": cluster.get("client_cidrs") or _unique_values(services, "client_cidrs"),
        "router_eni_ip": egress["private_ip"],
        "router_eni_last_ip": egress["last_ip"],
        "router_eni_mac": egress["mac_address"],
        "router_services": [_for_router(each, host, peers) for each in services if host in each["hosts"]],
        "router_hosts": [*addresses.values()],
        "router_node_ids": [node["node_id"] for node in nodes if services and node.get("node_id")],
        "router_sync_address": addresses[host],
        "router_sync_peer": next(iter(peers.values())),
        "cluster_name": cluster.get("name", ""),
        "cluster_region": cluster.get("region", ""),
        "cluster_nodes": nodes,
        "cluster_services": services,
        "cluster_hosts_replaced": cluster.get("hosts_replaced", False),
        "cluster_security_group_ids": cluster.get("security_group_ids", []),
        "cluster_route_table_ids": cluster.get("route_table_ids", []),
        "cluster_auto_client_tables": cluster.get("auto_client_tables", []),
        "cluster_eni_id": egress["interface_id"],
        "cluster_eni_mac": egress["mac_address"],
        "cluster_eni_ip": egress["private_ip"],
        "cluster_subnet_cidr": egress["subnet"],
        "cluster_egress_ip": egress["public_ip"],
        "cluster_eip_allocation_id": egress["allocation_id"],
        **(_nat64_variables(cluster, services) if cluster.get("nat64") else {}),
    }


def _nat64_variables(cluster: Settings, services: Sequence[Settings]) -> dict[str, Any]:
    return {
        "router_nat64": True,
        "router_client_ipv6_cidrs": cluster.get("client_ipv6_cidrs") or _unique_values(services, "client_ipv6_cidrs"),
        "cluster_nat64": True,
    }


def _is_absent(node: Settings) -> bool:
    return node.get("state") == "absent"


def _shared_interface(cluster: Settings) -> dict[str, Any]:
    return {
        "interface_id": cluster.get("eni_id", ""),
        "mac_address": cluster.get("eni_mac", ""),
        "private_ip": cluster.get("eni_ip", ""),
        "last_ip": cluster.get("eni_last_ip", ""),
        "subnet": cluster.get("subnet_cidr", ""),
        "public_ip": cluster.get("egress_ip", ""),
        "allocation_id": cluster.get("eip_allocation_id", ""),
    }


class Ring:
    """The standby assignment of a per-zone cluster.

    Each host is the standby for the previous one in the list, and the first for the last, so every service involves
    exactly two hosts. The service of an absent host runs on the next two.

    homes: the hosts that have clients, including absent ones. Any other host is only a standby.
    """

    def __init__(self, hosts: Sequence[str], homes: Sequence[str], absent: Collection[str] = ()) -> None:
        self.homes = homes
        self.present = [host for host in hosts if host not in absent]
        self._all = [*hosts]

    def _starting_at(self, home: str) -> list[str]:
        """Return all hosts, including absent ones, in ring order starting at `home`."""
        index = self._all.index(home)
        return self._all[index:] + self._all[:index]

    def hosts_of(self, home: str) -> list[str]:
        """Return the two hosts that can run the service of `home`: the preferred host, then its standby."""
        return [name for name in self._starting_at(home) if name in self.present][:2]

    def homes_served_by(self, host: str) -> list[str]:
        """Return the homes whose services can run on a host. Those inherited because of an absent host come last."""
        served = [home for home in self.homes if host in self.hosts_of(home)]
        return sorted(served, key=lambda home: host not in self._starting_at(home)[:2])

    def neighbours(self, host: str) -> list[str]:
        """Return the hosts that share services, and thus conntrack state, with this host: one or two."""
        shared = [self.hosts_of(home) for home in self.homes_served_by(host)]
        return [other for other in self.present if other != host and any(other in hosts for hosts in shared)]


def ring_of(nodes: Sequence[Settings]) -> Ring:
    names = [node["name"] for node in nodes]
    homes = [node["name"] for node in nodes if node.get("public_ip")]
    return Ring(names, homes, [node["name"] for node in nodes if _is_absent(node)])


def _services(nodes: Sequence[Settings], has_nat64: bool) -> list[dict[str, Any]]:
    """Return one service per home, with the settings of the two hosts that can run it."""
    ring, by_name = ring_of(nodes), {node["name"]: node for node in nodes}
    return [
        {
            "name": home,
            "home": ring.hosts_of(home)[0],
            **{key: by_name[home][key] for key in EGRESS_IP_KEYS},
            **{key: by_name[home].get(key) or [] for key in CLIENT_LIST_KEYS},
            **({"client_ipv6_cidrs": by_name[home].get("client_ipv6_cidrs") or []} if has_nat64 else {}),
            "mark": FIRST_FWMARK - 1 + (by_name[home].get("node_id") or index),
            "hosts": {
                host: _service_on_host(host, home, ring, by_name)
                for host in ring.present
                if host in ring.hosts_of(home)
            },
        }
        for index, home in enumerate(ring.homes, 1)
    ]


def _service_on_host(host: str, home: str, ring: Ring, nodes: Mapping[str, Settings]) -> dict[str, Any]:
    """Return the ENI, addresses and replication link that `host` uses for the service of `home`."""
    peer = next(each for each in ring.hosts_of(home) if each != host)
    own_ip, peer_ip = (nodes[each]["private_ips"][ring.homes_served_by(each).index(home)] for each in (host, peer))
    return {
        "interface_id": nodes[host]["interface_id"],
        "mac_address": nodes[host]["mac_address"],
        "subnet": nodes[host]["subnet_cidr"],
        "private_ip": own_ip,
        "peer_ip": peer_ip,
        "link": 1 + ring.neighbours(host).index(peer),
        "port_offset": ring.present.index(ring.hosts_of(home)[0]) if len(ring.present) > 2 else 0,
    }


def _primary_service(host: str, services: Sequence[Settings]) -> dict[str, Any]:
    """Return a host's settings for its own service or, for a pure standby, for the first service it can run."""
    served = [each for each in services if host in each["hosts"]]
    service = next((each for each in served if each["name"] == host), served[0])
    own = service["hosts"][host]
    return {**own, "last_ip": own["private_ip"], "public_ip": service["public_ip"], "allocation_id": ""}


def _for_router(service: Settings, host: str, others: Mapping[str, str]) -> dict[str, Any]:
    """Return a service as an entry of router_services. `others` maps the other hosts to their addresses."""
    own = service["hosts"][host]
    return {
        "public_ip": service["public_ip"],
        "address": own["private_ip"],
        "mark": service["mark"],
        **{key: service[key] for key in ("client_cidrs", "client_ipv6_cidrs") if key in service},
        "link": own["link"],
        "port_offset": own["port_offset"],
        "peer": next(others[name] for name in service["hosts"] if name in others),
    }


def _unique_values(services: Sequence[Settings], key: str) -> list[str]:
    return list(dict.fromkeys(value for each in services for value in each[key]))
