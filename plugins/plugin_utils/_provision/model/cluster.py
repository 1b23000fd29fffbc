# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Model a NAT cluster by combining the provision role's variables with the resources found in AWS.

Validation and provisioning query this model, and its parts `clients`, `bypass`, `nat64_routes`, `replacement` and
`addresses`. health.py, host_access.py, role_input.py and cutover.py build on it.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cached_property
from ipaddress import IPv4Network
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info, vpc_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    name_of,
)
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import nat64_vpc
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.dependents import Route
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import (
    default_route,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.active_bypass import ActiveBypass
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.addresses import Addresses
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.clients import Clients
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import (
    JsonObject,
    format_tags,
    is_live,
    tagged,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.nat64_routes import Nat64Routes
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.replacement import Replacement
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import (
    HostEntry,
    Settings,
    is_absent,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidrs_behind


class Slot(NamedTuple):
    """A private IP with which an egress IP can be associated."""

    interface_id: str
    private_ip: str


class Cluster(ABC):
    """Base class for all cluster topologies; factory.py selects the subclass.

    wanted: the provision role's variables, without the prefix `provision_`.
    found: the EC2 responses for the cluster and its VPC, as nat_pair_info returns them.
    asked: the IDs of route tables with a pending change, which only the account that owns the shared VPC can make.
    shares_moving_tables: every egress IP serves the clients of moving_table_ids, as they need until their routes move.
    """

    def __init__(
        self, wanted: Settings, found: JsonObject, asked: Collection[str] = (), shares_moving_tables: bool = False
    ) -> None:
        self.wanted = wanted
        self.found = found
        self.asked = asked
        self.shares_moving_tables = shares_moving_tables
        self.name: str = wanted["name"]
        self.has_nat64 = bool(wanted.get("nat64"))
        self.iam_name = f"{self.name}-{found['region']}"  # IAM is global, and another region may use the same name
        self.interfaces: Sequence[JsonObject] = found["interfaces"]
        self.present = [host for host in wanted["hosts"] if not is_absent(host)]
        self.host_names = [self.full_name(host) for host in self.present]
        self.absent_names = [self.full_name(host) for host in wanted["hosts"] if is_absent(host)]

    # --- defined by each topology

    interfaces_wanted: int

    @property
    @abstractmethod
    def subnet_id(self) -> str:
        """The subnet of the floating ENI, and the default subnet of the hosts."""

    @property
    @abstractmethod
    def forwarding_subnet_ids(self) -> list[str]:
        """The subnets of the ENIs that forward client traffic."""

    @property
    @abstractmethod
    def route_table_ids(self) -> list[str]:
        """The IDs of the client route tables."""

    @property
    @abstractmethod
    def client_cidrs(self) -> list[str]:
        """The networks that may use the NAT."""

    @property
    def client_cidrs_for_nodes(self) -> list[str]:
        """The same networks, in the order in which the nodes get them."""
        return self.client_cidrs

    @property
    @abstractmethod
    def client_ipv6_cidrs(self) -> list[str]:
        """The networks that may use NAT64 if it is enabled."""

    @property
    @abstractmethod
    def auto_client_tables(self) -> list[str]:
        """The client route tables for which no client list is set. All their subnets should have NAT."""

    @property
    @abstractmethod
    def required_cidrs(self) -> list[str]:
        """The part of client_cidrs that is listed or in use, and so must reach the internet."""

    @property
    @abstractmethod
    def optional_cidrs(self) -> list[str]:
        """The networks of which any part may be admitted: the VPC changes, and earlier releases admit fewer."""

    @cached_property
    def moving_table_ids(self) -> list[str]:
        """The client route tables that lead to the node of another egress IP than the one that lists them."""
        return []

    def _with_shared(self, networks: Iterable[str]) -> list[str]:
        """Append the clients of every egress IP. The nodes recognize them by their identical entries."""
        return list(dict.fromkeys([*networks, *self.wanted["shared_client_cidrs"]]))

    def _led_by_subnet(self, networks: Iterable[str]) -> list[str]:
        """Put a routed subnet first, because a new cluster's test client is in the first network."""
        routed = sorted(self.cidrs_using(self.auto_client_tables), key=IPv4Network)
        return list(dict.fromkeys([*routed[:1], *networks]))

    @property
    @abstractmethod
    def elastic_ip_names(self) -> list[str]: ...

    @property
    @abstractmethod
    def addresses_needed(self) -> tuple[int, str]:
        """The number of private IPs that an ENI needs, and the reason for use in a message."""

    @abstractmethod
    def slots(self, name: str) -> dict[str, Slot]:
        """Return the existing private IPs for an egress IP by the name of their ENI, the preferred one first."""

    def tables_of(self, name: str) -> list[str]:
        """Return the client route tables of an egress IP. With several addresses on one ENI, the first has them."""
        return self.route_table_ids if name == self.elastic_ip_names[0] else []

    def carries_clients(self, address: JsonObject, name: str) -> bool:
        """Return whether a route table of the egress IP `name` leads to the ENI that has this address."""
        routes = [route for route in self.clients.routes_to_cluster if route.table_id in self.tables_of(name)]
        return any(route.target == address.get("NetworkInterfaceId") for route in routes)

    def egress_ip_of(self, route: Route) -> str:
        """Return the name of the egress IP for a client route, even if its table is not listed."""
        return self.elastic_ip_names[0]

    private_ips: Sequence[str] = ()  # of the floating ENI
    hosts_need_addresses = False  # whether each host needs its own Elastic IP even without automatic replacement

    @abstractmethod
    def matches_topology(self, interface: JsonObject) -> bool:
        """Return whether an existing ENI fits this topology."""

    @abstractmethod
    def topology_conflict(self, interface_ids: str) -> str:
        """Complete "The cluster exists, and ..." with the fact and the fix, for ENIs that do not fit this topology."""

    @abstractmethod
    def placement_problems(self, zones: Mapping[str, str]) -> list[str]:
        """Return the reasons why the topology cannot work in these subnets. `zones` maps each subnet to its AZ."""

    @abstractmethod
    def immutable_setting_problems(self) -> list[str]:
        """Return an error for each ENI that differs from the variables in a property that cannot be changed."""

    def route_warnings(self) -> list[str]:
        """Return warnings about default routes that lead to the cluster but would not follow a failover."""
        return []

    def position_problems(self) -> list[str]:
        """Return an error for each entry of provision_elastic_ips that a change of route tables has shifted."""
        return []

    def ignored_setting_warnings(self) -> list[str]:
        """Return warnings about variables that are set but have no effect in this topology."""
        return []

    @abstractmethod
    def missing_address_count(self, subnet: str) -> int:
        """Return how many more private IPs the forwarding ENIs need in a subnet."""

    def shared_interface(self) -> dict[str, Any]:
        """Return the entries of role_input.document() that describe the floating ENI."""
        return {}

    def zone_of(self, host: HostEntry) -> dict[str, Any]:
        """Return the entries of a node in role_input.document() that describe its own ENI and clients."""
        return {}

    def missing_resource_problems(self) -> list[str]:
        """Return an error for each missing resource without which the cluster cannot be verified."""
        tags = self.wanted["route_table_tags"]
        if self.route_table_ids or not tags:
            return []
        return [f"no route table has the tags {format_tags(tags)} (provision_route_table_tags)"]

    # --- VPC and subnets

    @cached_property
    def vpc_id(self) -> str:
        """The VPC of the existing cluster, or else the configured VPC. Empty if it is unknown or ambiguous."""
        wanted = self.wanted
        if self.interfaces:
            return str(self.interfaces[0]["VpcId"])
        if wanted["network"] or wanted["vpc_tags"]:
            tags = wanted["vpc_tags"] or {pair_info.PAIR_TAG: self.name}
            found = [each["VpcId"] for each in tagged(self.found["vpcs"], tags)]
            return str(found[0]) if len(found) == 1 else ""
        named = {*self._named_subnets()}
        subnets = [each for each in self.found["subnets"] if each["SubnetId"] in named]
        subnets = subnets or (tagged(self.found["subnets"], wanted["subnet_tags"]) if wanted["subnet_tags"] else [])
        return wanted["vpc_id"] or next((each["VpcId"] for each in subnets), "")

    def _named_subnets(self) -> list[str]:
        return [
            each for each in (self.wanted["subnet_id"], *(h.get("subnet_id") for h in self.wanted["hosts"])) if each
        ]

    @cached_property
    def vpc(self) -> dict[str, Any]:
        """A copy of `found` whose network resources are limited to the cluster's VPC."""
        kinds = ("vpcs", "subnets", "tables", "network_acls", "groups")
        found = {kind: self.found[kind] for kind in kinds}
        inside = {
            kind: [each for each in found[kind] if each["VpcId"] == self.vpc_id] if found[kind] is not None else None
            for kind in kinds
        }
        return {**self.found, **inside}

    @cached_property
    def vpc_cidrs(self) -> list[str]:
        """The VPC's IPv4 CIDR blocks, or that of the dedicated VPC that is yet to be created."""
        blocks = [
            each["CidrBlock"]
            for vpc in self.vpc["vpcs"]
            for each in vpc["CidrBlockAssociationSet"]
            if each.get("CidrBlockState", {}).get("State", "associated") == "associated"
        ]
        return sorted(blocks) or [*filter(None, [self.wanted["network"].get("cidr")])]

    @cached_property
    def network(self) -> dict[str, Any]:
        return vpc_info.describe(self.vpc)

    @cached_property
    def subnets_of_hosts(self) -> dict[str, str]:
        return {self.full_name(host): host.get("subnet_id") or self.subnet_id for host in self.present}

    @cached_property
    def subnet_ids(self) -> list[str]:
        return list(dict.fromkeys(each for each in (self.subnet_id, *self.subnets_of_hosts.values()) if each))

    @cached_property
    def owner(self) -> str:
        """The account that owns the VPC if it is shared with this account; otherwise empty."""
        own = {each["OwnerId"] for each in self.interfaces} | {self.found.get("account", {}).get("Account")}
        return next(iter({vpc["OwnerId"] for vpc in self.vpc["vpcs"]} - own), "")

    def subnet_of(self, interface: JsonObject) -> str:
        return next(each["CidrBlock"] for each in self.found["subnets"] if each["SubnetId"] == interface["SubnetId"])

    # --- instances, ENIs and route tables

    def full_name(self, host: HostEntry) -> str:
        return f"{self.name}-{host['name']}"

    @cached_property
    def interface_ids(self) -> list[str]:
        return [each["NetworkInterfaceId"] for each in self.interfaces]

    @property
    def remaining_interfaces(self) -> list[JsonObject]:
        """The forwarding ENIs, except those of hosts with `state: absent`."""
        return [each for each in self.interfaces if name_of(each) not in self.absent_names]

    @cached_property
    def instances(self) -> dict[str, JsonObject]:
        """The live instances by name, except those with `state: absent`."""
        return {name: each for name, each in self._live_instances.items() if name not in self.absent_names}

    @cached_property
    def leaving(self) -> dict[str, JsonObject]:
        """The instances with `state: absent` that still exist, by name."""
        return {name: each for name, each in self._live_instances.items() if name in self.absent_names}

    @cached_property
    def leaving_in_service(self) -> list[str]:
        """The names of the leaving instances that still hold an egress IP."""
        served = {self.elastic_ip(name).get("NetworkInterfaceId") for name in self.elastic_ip_names}
        own = {name_of(each): each["NetworkInterfaceId"] for each in self.interfaces}
        return [name for name in self.leaving if own.get(name) in served]

    @cached_property
    def _live_instances(self) -> dict[str, JsonObject]:
        return {name_of(each): each for each in self.found["instances"] if is_live(each) and self.has_profile(each)}

    def has_profile(self, instance: JsonObject) -> bool:
        """Return whether an instance has the cluster's instance profile.

        Tags prove little: many users may launch and tag an instance, but few may pass it the cluster's IAM role.
        """
        return bool(pair_info.host(instance)["instance_profile"] == self.iam_name)

    def is_complete(self) -> bool:
        addresses = [self.elastic_ip(name) for name in self.elastic_ip_names]
        return (
            self.instances.keys() == {*self.host_names}
            and len(self.interfaces) == self.interfaces_wanted
            and all(addresses)
        )

    @cached_property
    def routed_table_ids(self) -> list[str]:
        """The route tables whose default route points to the cluster."""
        tables = self.network["route_tables"]
        return [t["id"] for t in tables if default_route(t["routes"]).get("network_interface_id") in self.interface_ids]

    def cidrs_using(self, table_ids: Sequence[str]) -> list[str]:
        return cidrs_behind(self.network["subnets"], self.network["route_tables"], table_ids)

    def nat64_subnets(self, table_ids: Sequence[str]) -> list[JsonObject]:
        """Return the subnets of these route tables that may use NAT64."""
        return nat64_vpc.client_subnets(self.vpc["subnets"], self.vpc["tables"], table_ids, self.client_cidrs)

    def _ipv6_clients(self, table_ids: Sequence[str], admits_vpc: bool) -> list[str]:
        return nat64_vpc.ipv6_cidrs(self.vpc["vpcs"] if admits_vpc else self.nat64_subnets(table_ids))

    # --- Elastic IPs by name

    @property
    def idle_elastic_ips(self) -> list[JsonObject]:
        """The allocated egress IPs that are kept for listed hosts without a route table."""
        return []

    @cached_property
    def elastic_ips(self) -> dict[str, JsonObject]:
        """The cluster's Elastic IPs by name. User-supplied addresses take precedence over allocated ones."""
        return {
            **{name_of(each): each for each in self.addresses.owned},
            **dict(zip(self.elastic_ip_names, self.addresses.of_user)),
        }

    def elastic_ip(self, name: str) -> JsonObject:
        """Return the Elastic IP with this name, or an empty mapping."""
        return self.elastic_ips.get(name, {})

    # --- parts

    @cached_property
    def clients(self) -> Clients:
        """The routes that depend on the cluster, whether or not its variables list their tables."""
        found, terraform = self.found, self.found.get("terraform", {})
        return Clients(
            name=self.name,
            vpc_id=self.vpc_id,
            interfaces=self.interfaces,
            other_interfaces=[*found.get("all_interfaces", ()), *terraform.get("all_interfaces", ())],
            tables=self.vpc["tables"],
            nat_gateways=found.get("nat_gateways", ()),
            addresses=[*found["addresses"], *terraform.get("addresses", ())],
            groups=self.vpc["groups"],
            listed_ids=self.route_table_ids,
        )

    @cached_property
    def bypass(self) -> ActiveBypass:
        return ActiveBypass(self.clients, bool(self.wanted.get("end_bypass")), bool(self.owner), self.has_nat64)

    @cached_property
    def nat64_routes(self) -> Nat64Routes:
        return Nat64Routes(self.has_nat64, self.interfaces, self.vpc["tables"], self.bypass)

    @cached_property
    def replacement(self) -> Replacement:
        return Replacement(self.wanted, self.found, self.host_names, self.instances)

    @cached_property
    def addresses(self) -> Addresses:
        return Addresses(self.wanted, self.found, self.replacement, self.interface_ids, self.hosts_need_addresses)
