# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What each host is told of its pair, as variables of its roles. No I/O. PRIVATE to the collection.

One document describes a pair, whoever made its objects. It has the variables of the role cluster, without the role's
name. The playbook `configure` takes it as a user or the Terraform module has written it (existing.py). The role
provision makes it of what AWS tells (facts.py).

nodes             the hosts, as roles/cluster/meta/argument_specs.yml describes them. With a host per zone, each has its
                  interface and its clients. Of an absent one (state: absent), others serve the clients
eni_id, eni_ip …  the interface that the hosts share, if they do, with its Elastic IP
name, region …    what all hosts are told as it is
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

Raw = Mapping[str, Any]

FIRST_MARK = 70  # of the packets of the first service's clients
NODE_IDS = range(1, 33)
# What a node has: for all hosts; and with a host per zone of its interface, and of its own clients.
OF_HOST = ("name", "address", "second_address", "instance_id", "zone", "node_id")
INTERFACE_KEYS = ("interface_id", "mac_address", "private_ips", "subnet_cidr")
EGRESS_IP_KEYS = ("public_ip", "allocation_id")
CLIENT_LISTS = ("route_table_ids", "client_cidrs")  # empty or missing while an egress IP has no clients
CLIENT_KEYS = (*EGRESS_IP_KEYS, *CLIENT_LISTS)


def has_zones(pair: Raw) -> bool:
    """Whether the hosts have interfaces and clients of their own."""
    return any(node.get(key) for node in pair.get("nodes", []) for key in (*INTERFACE_KEYS, *CLIENT_KEYS))


def variables(pair: Raw, host: str) -> dict[str, Any]:
    """All that a host of the pair is told. What the document lacks is empty.

    roles/*/meta/argument_specs.yml declares each of these; `evernat_` is for the playbooks and for users' own plays.
    """
    present = [node for node in pair["nodes"] if not _is_absent(node)]
    nodes = [{key: node[key] for key in OF_HOST if key in node} for node in present]
    addresses = {node["name"]: node.get("address", "") for node in nodes}
    others = {name: address for name, address in addresses.items() if name != host}
    services = _services(pair["nodes"]) if has_zones(pair) else []
    own = _own_of(host, services) if services else _shared_interface(pair)
    return {
        "evernat_instance_id": next(node.get("instance_id", "") for node in nodes if node["name"] == host),
        "evernat_public_ip": own["public_ip"],
        "router_client_cidrs": pair.get("client_cidrs") or _without_repeats(services, "client_cidrs"),
        "router_eni_ip": own["private_ip"],
        "router_eni_last_ip": own["last_ip"],
        "router_eni_mac": own["mac_address"],
        "router_services": [_for_router(each, host, others) for each in services if host in each["hosts"]],
        "router_hosts": [*addresses.values()],
        "router_node_ids": [node["node_id"] for node in nodes if services and node.get("node_id")],
        "router_sync_address": addresses[host],
        "router_sync_peer": next(iter(others.values())),
        "cluster_name": pair.get("name", ""),
        "cluster_region": pair.get("region", ""),
        "cluster_nodes": nodes,
        "cluster_services": services,
        "cluster_hosts_replaced": pair.get("hosts_replaced", False),
        "cluster_security_group_ids": pair.get("security_group_ids", []),
        "cluster_route_table_ids": pair.get("route_table_ids", []),
        "cluster_eni_id": own["interface_id"],
        "cluster_eni_mac": own["mac_address"],
        "cluster_eni_ip": own["private_ip"],
        "cluster_subnet_cidr": own["subnet"],
        "cluster_egress_ip": own["public_ip"],
        "cluster_eip_allocation_id": own["allocation_id"],
    }


def _is_absent(node: Raw) -> bool:
    return node.get("state") == "absent"


def _shared_interface(pair: Raw) -> dict[str, Any]:
    return {
        "interface_id": pair.get("eni_id", ""),
        "mac_address": pair.get("eni_mac", ""),
        "private_ip": pair.get("eni_ip", ""),
        "last_ip": pair.get("eni_last_ip", ""),
        "subnet": pair.get("subnet_cidr", ""),
        "public_ip": pair.get("egress_ip", ""),
        "allocation_id": pair.get("eip_allocation_id", ""),
    }


class Ring:
    """Hosts with clients of their own: each stands in for the one before it in the list, and the first for the last.

    So each service is a matter of two hosts, and a pair is a ring of two. The clients of an absent host are a matter of
    the next two. homes: the hosts with clients, absent ones too. Another one is a standby.
    """

    def __init__(self, hosts: Sequence[str], homes: Sequence[str], absent: Collection[str] = ()) -> None:
        self.homes = homes
        self.present = [host for host in hosts if host not in absent]
        self._all = [*hosts]

    def _from(self, home: str) -> list[str]:
        """The ring as seen from a host, absent ones too."""
        place = self._all.index(home)
        return self._all[place:] + self._all[:place]

    def hosts_of(self, home: str) -> list[str]:
        """The two that may serve the clients of a host: itself, and its stand-in."""
        return [name for name in self._from(home) if name in self.present][:2]

    def homes_served_by(self, host: str) -> list[str]:
        """Whose clients a host may have. Those that it has because another host is absent come last."""
        served = [home for home in self.homes if host in self.hosts_of(home)]
        return sorted(served, key=lambda home: host not in self._from(home)[:2])

    def neighbours(self, host: str) -> list[str]:
        """The hosts with which one shares services, and so connections: one in a pair, and two at most."""
        shared = [self.hosts_of(home) for home in self.homes_served_by(host)]
        return [other for other in self.present if other != host and any(other in hosts for hosts in shared)]


def ring_of(nodes: Sequence[Raw]) -> Ring:
    names = [node["name"] for node in nodes]
    homes = [node["name"] for node in nodes if node.get("public_ip")]
    return Ring(names, homes, [node["name"] for node in nodes if _is_absent(node)])


def _services(nodes: Sequence[Raw]) -> list[dict[str, Any]]:
    """One for each home, with what its two hosts have for it."""
    ring, by_name = ring_of(nodes), {node["name"]: node for node in nodes}
    return [
        {
            "name": home,
            "home": ring.hosts_of(home)[0],
            **{key: by_name[home][key] for key in EGRESS_IP_KEYS},
            **{key: by_name[home].get(key) or [] for key in CLIENT_LISTS},
            "mark": FIRST_MARK - 1 + (by_name[home].get("node_id") or place),
            "hosts": {host: _at(host, home, ring, by_name) for host in ring.present if host in ring.hosts_of(home)},
        }
        for place, home in enumerate(ring.homes, 1)
    ]


def _at(host: str, home: str, ring: Ring, nodes: Mapping[str, Raw]) -> dict[str, Any]:
    """What a host has for the clients of another one, or for its own."""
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


def _own_of(host: str, services: Sequence[Raw]) -> dict[str, Any]:
    """What a host has for its own clients. A standby takes the first service that it may have."""
    served = [each for each in services if host in each["hosts"]]
    service = next((each for each in served if each["name"] == host), served[0])
    own = service["hosts"][host]
    return {**own, "last_ip": own["private_ip"], "public_ip": service["public_ip"], "allocation_id": ""}


def _for_router(service: Raw, host: str, others: Mapping[str, str]) -> dict[str, Any]:
    """What the role router needs of a service. others: the addresses of the other hosts."""
    own = service["hosts"][host]
    return {
        "public_ip": service["public_ip"],
        "address": own["private_ip"],
        "mark": service["mark"],
        "client_cidrs": service["client_cidrs"],
        "link": own["link"],
        "port_offset": own["port_offset"],
        "peer": next(others[name] for name in service["hosts"] if name in others),
    }


def _without_repeats(services: Sequence[Raw], key: str) -> list[str]:
    return list(dict.fromkeys(value for each in services for value in each[key]))
