# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Model a NAT cluster ("pair") by combining the provision role's variables with the resources found in AWS.

Validation and provisioning query this model. It also reports the cluster's problems ("troubles") and builds the
inventory entries of its instances. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cached_property
from ipaddress import IPv4Network
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info, vpc_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    HOST_NAME_SUFFIX,
    LIVE_STATES,
    escape_filter,
    name_of,
)
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import bypass, firewalls, nat64_vpc
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.dependents import Route
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import (
    DEFAULT_ROUTE_CIDR,
    NAT64_PREFIX,
    default_route,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import cidrs, extra_routes, host_vars
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.clients import Clients, admitted_cidrs
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.reachability import (
    problems as reachability_problems,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.wording import format_routes
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidr_problem, cidrs_behind

# Role variables, or an AWS resource in boto3's format.
JsonObject = Mapping[str, Any]


class Slot(NamedTuple):
    """A private IP with which an egress IP can be associated."""

    interface_id: str
    private_ip: str


class Pair(ABC):
    """Base class for all cluster topologies; factory.py selects the subclass.

    wanted: the provision role's variables, without the prefix `provision_`.
    found: the EC2 responses for the cluster and its VPC, as nat_pair_info returns them.
    asked: the IDs of route tables with a pending change, which only the account that owns the shared VPC can make.
    """

    def __init__(self, wanted: JsonObject, found: JsonObject, asked: Collection[str] = ()) -> None:
        self.wanted = wanted
        self.found = found
        self.asked = asked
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
    def _optional_cidrs(self) -> list[str]:
        """The networks of which any part may be admitted: the VPC changes, and earlier releases admit fewer."""

    @cached_property
    def moving_table_ids(self) -> list[str]:
        """The client route tables that lead to the node of another egress IP than the one that lists them."""
        return []

    def _clients_to_verify(self) -> list[str]:
        """Return the networks that the security group of the forwarding ENIs should admit."""
        optional = [each for each in self._admitted_cidrs if cidrs.covers(self._optional_cidrs, each)]
        return list(dict.fromkeys([*self.required_cidrs, *optional]))

    def _with_shared(self, networks: Iterable[str]) -> list[str]:
        """Append the clients of every egress IP. The nodes recognize them by their identical entries."""
        return list(dict.fromkeys([*networks, *self.wanted["shared_client_cidrs"]]))

    def _led_by_subnet(self, networks: Iterable[str]) -> list[str]:
        """Put a routed subnet first, because `evernat trace` simulates a client of the first network."""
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
        """Return the entries of document() that describe the floating ENI."""
        return {}

    def zone_of(self, host: JsonObject) -> dict[str, Any]:
        """Return the entries of a node in document() that describe its own ENI and clients."""
        return {}

    # --- problems

    def troubles(self) -> tuple[list[str], list[str]]:
        """Check the existing cluster against its variables, and return (errors, warnings)."""
        expected = {
            "hosts": self.host_names,
            "route_table_ids": self.tables_to_verify(),
            "elastic_ips": [self.elastic_ip(name).get("PublicIp", "") for name in self.elastic_ip_names],
            "client_cidrs": self._clients_to_verify(),
            "untracked_flows": self.wanted["untracked_flows"],
            "nat64": self.has_nat64,
        }
        instances, tables, groups = (self.found[kind] for kind in ("instances", "tables", "groups"))
        interfaces = [dict(each) for each in self.interfaces]
        pair = pair_info.describe_with_troubles(interfaces, instances, tables, groups, expected)
        reachability = reachability_problems(
            self.network,
            list(dict.fromkeys(each["SubnetId"] for each in self.interfaces)),
            self.routed_table_ids,
            self.required_cidrs,
            self.interface_ids,
        )
        refused = [
            problem.removesuffix(".") for problem in [*self.foreign_instance_problems(), *reachability["refused"]]
        ]
        warned = [*reachability["warned"], *extra_routes.blackhole_warnings(self.vpc["tables"], self.route_table_ids)]
        troubles = [*self.missing_resource_problems(), *(each["text"] for each in pair["troubles"]), *refused]
        troubles += [*self._unserved_subnets(), *self._broken_bypass()]
        return troubles or self._unverifiable(), [*warned, *self.route_warnings(), *self.bypass_warnings()]

    @cached_property
    def _admitted_cidrs(self) -> list[str]:
        return admitted_cidrs(self.interfaces, self.found["groups"])

    def _unserved_subnets(self) -> list[str]:
        return [
            f"the subnet {each} uses a client route table, but is not admitted as a client: run the playbook site"
            for each in self.cidrs_using(self.auto_client_tables)
            if not cidrs.covers(self._admitted_cidrs, each)
        ]

    def _unverifiable(self) -> list[str]:
        """Return the reasons why hosts() omits hosts, whose problems would otherwise go unnoticed."""
        if self.is_complete():
            left_out = [name for name in self.host_names if not self.address_of(name)]
            return [f"{name} has no address at which to verify it: run the playbook site" for name in left_out]
        addresses = [each["PublicIp"] for each in map(self.elastic_ip, self.elastic_ip_names) if each]
        return [
            "no host can be verified, because the cluster does not match its variables. It has the hosts"
            f" {', '.join(self.instances)}, the interfaces {', '.join(self.interface_ids)} and the Elastic IPs"
            f" {', '.join(addresses) or '(none)'}. Run the playbook site, which fixes this or reports what to do"
        ]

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

    # --- instances, ENIs and route tables

    def full_name(self, host: JsonObject) -> str:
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
        return {name_of(each): each for each in self.found["instances"] if is_live(each) and self._has_profile(each)}

    def _has_profile(self, instance: JsonObject) -> bool:
        """Return whether an instance has the cluster's instance profile.

        Tags prove little: many users may launch and tag an instance, but few may pass it the cluster's IAM role.
        """
        return bool(pair_info.host(instance)["instance_profile"] == self.iam_name)

    def foreign_instance_problems(self) -> list[str]:
        """Return an error for each instance outside the cluster that has its tags or one of its ENIs."""
        known = [each["InstanceId"] for each in self.found["instances"]]
        held = [
            f"{each['NetworkInterfaceId']} has the tags of the cluster's ENI, and is attached to {holder}, which is"
            f" not part of the cluster. Detach it there, or remove the tag {pair_info.PAIR_TAG} from it."
            for each in self.interfaces
            if (holder := (each.get("Attachment") or {}).get("InstanceId")) and holder not in known
        ]
        return held + [
            f"{each['InstanceId']} has the tags of {name_of(each)}, but not the instance profile {self.iam_name}, so"
            f" it is not part of the cluster. Remove the tag {pair_info.PAIR_TAG} from it, or terminate it."
            for each in self.found["instances"]
            if is_live(each) and not self._has_profile(each)
        ]

    @cached_property
    def routed_table_ids(self) -> list[str]:
        """The route tables whose default route points to the cluster."""
        tables = self.network["route_tables"]
        return [t["id"] for t in tables if default_route(t["routes"]).get("network_interface_id") in self.interface_ids]

    def tables_to_verify(self) -> list[str]:
        """Return the client route tables that can be verified.

        In a shared VPC some tables are not visible, and a change requested from the owner may take a while.
        """
        seen = {table["RouteTableId"] for table in self.found["tables"]}
        tables = [each for each in self.route_table_ids if each not in self.bypassed_table_ids]
        return [each for each in tables if not self.owner or (each in seen and each not in self.asked)]

    def cidrs_using(self, table_ids: Sequence[str]) -> list[str]:
        return cidrs_behind(self.network["subnets"], self.network["route_tables"], table_ids)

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

    # --- a bypass through NAT gateways (_evernat_core/bypass.py)

    @property
    def bypass_id(self) -> str:
        return self.clients.bypass_id

    @cached_property
    def bypass_gateways(self) -> dict[str, str]:
        """The working NAT gateway of each listed route table that a bypass has taken."""
        return {
            route.table_id: route.target
            for route in (self.clients.bypassed_routes if self.bypass_id else ())
            if route.table_id in self.route_table_ids and route.destination == DEFAULT_ROUTE_CIDR
            if self.clients.has_nat(route)
        }

    @cached_property
    def returning_routes(self) -> list[Route]:
        """The other routes that a bypass has taken, and that this run points to the cluster again."""
        if not self.bypass_id or self.owner:
            return []
        return [route for route in self.clients.bypassed_routes if self._is_returning(route)]

    def _is_returning(self, route: Route) -> bool:
        if route.table_id in self.route_table_ids and route.destination in (DEFAULT_ROUTE_CIDR, NAT64_PREFIX):
            return False  # every run sets these, unless they are bypassed
        if route.destination == NAT64_PREFIX and not self.has_nat64:
            return False
        return bool(self.wanted.get("end_bypass")) or not self.clients.has_nat(route)

    @property
    def bypassed_table_ids(self) -> list[str]:
        """The client route tables that this run leaves with their gateways."""
        return [] if self.wanted.get("end_bypass") else [*self.bypass_gateways]

    def _broken_bypass(self) -> list[str]:
        """Report the bypassed routes that have lost their gateway, and that no check of a listed table covers."""
        broken = [route.key for route in self.returning_routes if not self.clients.has_nat(route)]
        message = f"the bypass's NAT gateway for {format_routes(broken)} is gone: run the playbook site"
        return [message] if broken else []

    def bypass_warnings(self) -> list[str]:
        if not self.bypass_id or (self.bypass_gateways and not self.bypassed_table_ids):
            return []
        fix = (
            "These routes stay. To return the clients to the cluster, run site with -e provision_end_bypass=true"
            if self.bypass_gateways
            else "Once the clients work, run the playbook evernat.aws.finish_bypass"
        )
        return [f"{self.name}: {bypass.describe(self.bypass_id, self.bypass_gateways)}. {fix}."]

    # --- NAT64

    def nat64_subnets(self, table_ids: Sequence[str]) -> list[JsonObject]:
        """Return the subnets of these route tables that may use NAT64."""
        return nat64_vpc.client_subnets(self.vpc["subnets"], self.vpc["tables"], table_ids, self.client_cidrs)

    def _ipv6_clients(self, table_ids: Sequence[str], admits_vpc: bool) -> list[str]:
        return nat64_vpc.ipv6_cidrs(self.vpc["vpcs"] if admits_vpc else self.nat64_subnets(table_ids))

    @cached_property
    def nat64_targets(self) -> dict[str, str]:
        """The name of the ENI to which each table's NAT64 route points, for the routes that point to the cluster."""
        names = {each["NetworkInterfaceId"]: name_of(each) for each in self.interfaces}
        return {
            table: names[route["NetworkInterfaceId"]]
            for table, route in nat64_vpc.prefix_routes(self.vpc["tables"]).items()
            if route.get("NetworkInterfaceId") in names
        }

    def lacks_nat64_route(self, table_id: str) -> bool:
        return self.has_nat64 and table_id not in (*self.nat64_targets, *self.bypassed_table_ids)

    # --- automatic replacement of lost instances

    @property
    def groups(self) -> list[str]:
        """The names of the desired Auto Scaling groups. Each is named after the host that it replaces."""
        return self.host_names if replaces_hosts(self.wanted) else []

    @cached_property
    def groups_by_host(self) -> dict[str, JsonObject]:
        """The existing Auto Scaling groups by host. A group relaunches its lost host with the same state."""
        return {each["AutoScalingGroupName"]: each for each in self.found.get("scaling_groups", [])}

    def is_replaced(self, host: str) -> bool:
        """Return whether a host can be replaced automatically.

        A replacement launches with the old primary ENI, so it gets no public IP unless that ENI has an Elastic IP.
        """
        interface = self.primary_interface(host)
        own = [each for each in self.found["addresses"] if interface and each.get("NetworkInterfaceId") == interface]
        return replaces_hosts(self.wanted) and bool(own or not self.wanted["public_addresses"])

    # --- Elastic IPs

    @cached_property
    def host_address_names(self) -> list[str]:
        """The names of the Elastic IPs for the hosts' own traffic.

        EC2 assigns no public IP to an instance that launches with two ENIs or with an existing ENI. Such a host gets an
        Elastic IP on its primary ENI, unless the user has already associated one.
        """
        if not self.wanted["public_addresses"]:
            return []
        ours = {each["PublicIp"] for each in self.tagged_elastic_ips}
        associations = {
            each["host"]: each["interface"].get("Association", {})
            for key, each in self.primary_interfaces.items()
            if key == self.primary_interface(each["host"])
        }
        return [
            host + HOST_NAME_SUFFIX
            for host in self.host_names
            if associations.get(host, {}).get("IpOwnerId", "amazon") == "amazon"
            or associations[host]["PublicIp"] in ours
            if self.hosts_need_addresses or self.groups or associations.get(host, {}).get("PublicIp") in ours
        ]

    @cached_property
    def user_elastic_ips(self) -> list[JsonObject]:
        """The Elastic IPs listed in provision_elastic_ips, in that order."""
        addresses = self.found["addresses"]
        named = self.wanted["elastic_ips"]
        return [each for own in named for each in addresses if own in (each["PublicIp"], each["AllocationId"])]

    @cached_property
    def primary_interfaces(self) -> dict[str, JsonObject]:
        """The hosts' primary ENIs by ID.

        This includes the ENIs of terminating instances, which keep their Elastic IPs for a while, and the ENIs retained
        for the replacements of lost hosts.
        """
        kept = {
            each["NetworkInterfaceId"]: {"interface": each, "host": name_of(each).removesuffix(HOST_NAME_SUFFIX)}
            for each in self.found.get("host_interfaces", [])
        }
        return kept | {
            interface["NetworkInterfaceId"]: {"interface": interface, "host": name_of(instance)}
            for instance in self.found["instances"]
            if (interface := pair_info.primary_interface(instance))
        }

    def primary_interface(self, host: str) -> str:
        """Return the ID of a host's primary ENI, or an empty string if the host does not exist."""
        return str(pair_info.primary_interface(self.instances.get(host, {})).get("NetworkInterfaceId", ""))

    @cached_property
    def tagged_elastic_ips(self) -> list[JsonObject]:
        """The Elastic IPs with the cluster's tag, except those supplied by the user."""
        return [
            each
            for each in tagged(self.found["addresses"], {pair_info.PAIR_TAG: self.name})
            if each not in self.user_elastic_ips
        ]

    @cached_property
    def spare_elastic_ips(self) -> list[JsonObject]:
        """The Elastic IPs that the cluster owns but does not need.

        The first release could allocate a duplicate, because EC2 did not list the first address yet. The address of a
        lost host is also spare, because SSH clients associate it with the old host key, unless Auto Scaling restores
        the host with that key. If no host has existed yet, the addresses come from a failed run and are reused.
        """
        own = {*self.interface_ids, *self.primary_interfaces}
        used = {name_of(each) for each in self.tagged_elastic_ips if each.get("NetworkInterfaceId") in own}
        existing = {*self.instances, *self.groups_by_host}
        is_new = not (self.found["instances"] or self.interfaces)
        kept = {name for name in self.host_address_names if is_new or name.removesuffix(HOST_NAME_SUFFIX) in existing}
        return [
            each
            for each in self.tagged_elastic_ips
            if (not each.get("NetworkInterfaceId") and name_of(each) in used)
            or (name_of(each).endswith(HOST_NAME_SUFFIX) and name_of(each) not in kept)
        ]

    @cached_property
    def owned_elastic_ips(self) -> list[JsonObject]:
        """The Elastic IPs that were allocated for the cluster and are released with it."""
        return [each for each in self.tagged_elastic_ips if each not in self.spare_elastic_ips]

    @property
    def idle_elastic_ips(self) -> list[JsonObject]:
        """The allocated egress IPs that are kept for listed hosts without a route table."""
        return []

    @cached_property
    def elastic_ips(self) -> dict[str, JsonObject]:
        """The cluster's Elastic IPs by name. User-supplied addresses take precedence over allocated ones."""
        return {
            **{name_of(each): each for each in self.owned_elastic_ips},
            **dict(zip(self.elastic_ip_names, self.user_elastic_ips)),
        }

    def elastic_ip(self, name: str) -> JsonObject:
        """Return the Elastic IP with this name, or an empty mapping."""
        return self.elastic_ips.get(name, {})

    # --- access to the hosts

    @property
    def ssh_port(self) -> int:
        return int(self.wanted.get("ssh_port") or 22)

    @cached_property
    def is_reached_privately(self) -> bool:
        """Whether SSH uses private IPs. A connection to a public IP never comes from a private network."""
        wanted, private = self.wanted, [*map(str, firewalls.PRIVATE), *self.vpc_cidrs]
        opened = [each for rule in wanted["open_ports"] if rule["port"] == self.ssh_port for each in rule["sources"]]
        sources = [each for each in (*wanted["admin_cidrs"], *opened) if not cidr_problem(each)]
        return not wanted["public_addresses"] or bool(wanted["admin_cidrs"] and not cidrs.without(sources, private))

    def address_of(self, host: str) -> str:
        """Return the address at which the control node reaches a host, or an empty string if EC2 lists none.

        The Elastic IP takes precedence, because DescribeInstances may still return the previous public IP.
        """
        if self.is_reached_privately:
            return pair_info.host(self.instances[host])["private_ip"] or ""
        if self._has_own_address(host):
            return str(self.elastic_ip(host + HOST_NAME_SUFFIX)["PublicIp"])
        return pair_info.host(self.instances[host])["public_ip"] or ""

    def is_settled(self, obtained: Collection[str] = ()) -> bool:
        """Return whether EC2's eventually consistent responses show the complete cluster with its final addresses.

        obtained: the Elastic IPs that this run allocated.
        """
        own = [name for name in self.host_address_names if self.hosts_need_addresses or self.elastic_ip(name)]
        return (
            {*obtained} <= {each["PublicIp"] for each in self.found["addresses"]}
            and self.is_complete()
            and all(map(self.address_of, self.host_names))
            and all(self._has_own_address(name.removesuffix(HOST_NAME_SUFFIX)) for name in own)
        )

    def _has_own_address(self, host: str) -> bool:
        holder = self.elastic_ip(host + HOST_NAME_SUFFIX).get("NetworkInterfaceId")
        return bool(holder) and holder == self.primary_interface(host)

    def next_steps(self) -> str:
        """Return advice to append to a problem report: how to restore missing hosts and log in to the others."""
        running = [name for name, each in self.instances.items() if each["State"]["Name"] == "running"]
        idle = [name for name in self.host_names if name not in running]
        port = "" if self.ssh_port == 22 else f"-p {self.ssh_port} "
        logins = [
            f"ssh {port}{self.wanted['ssh_user']}@{address}" for address in map(self.address_of, running) if address
        ]
        return " ".join(
            [
                *([f"The playbook site brings {' and '.join(idle)} back."] if idle else []),
                *([f"To log in: {' or '.join(logins)}. sudo evernat status shows the active node."] if logins else []),
            ]
        )

    # --- input for the roles that configure the hosts

    def subnet_of(self, interface: JsonObject) -> str:
        return next(each["CidrBlock"] for each in self.found["subnets"] if each["SubnetId"] == interface["SubnetId"])

    def is_complete(self) -> bool:
        addresses = [self.elastic_ip(name) for name in self.elastic_ip_names]
        return (
            self.instances.keys() == {*self.host_names}
            and len(self.interfaces) == self.interfaces_wanted
            and all(addresses)
        )

    def document(self) -> dict[str, Any]:
        """Return the cluster document that host_vars.py describes. The cluster must be complete."""
        return {
            "name": self.name,
            "region": self.found["region"],
            "hosts_replaced": all(map(self.is_replaced, self.host_names)),
            "client_cidrs": self.client_cidrs,
            "auto_client_tables": self.auto_client_tables,
            "security_group_ids": [
                group["GroupId"]
                for group in self.found["groups"]
                if group["GroupName"] == f"{self.name}-nat" and pair_info.pair_of(group) == self.name
            ],
            # In a shared VPC, the hosts must not wait for routes that only the owner can create.
            "route_table_ids": [t for t in self.route_table_ids if not self.owner or t in self.routed_table_ids],
            "nodes": [{**self._node(host), **self.zone_of(host)} for host in self.wanted["hosts"]],
            **self.shared_interface(),
            **({"nat64": True, "client_ipv6_cidrs": self.client_ipv6_cidrs} if self.has_nat64 else {}),
        }

    def _node(self, host: JsonObject) -> dict[str, Any]:
        name = self.full_name(host)
        if is_absent(host):
            return {"name": name, "state": "absent"}
        instance = self.instances[name]
        return {
            "name": name,
            "address": instance["PrivateIpAddress"],
            "second_address": host.get("second_address") or "",
            "instance_id": instance["InstanceId"],
            "zone": instance["Placement"]["AvailabilityZone"],
        }

    def hosts(self) -> list[dict[str, Any]]:
        """Return an inventory entry for each host that has an address, or none if the cluster is incomplete."""
        if not self.is_complete():
            return []
        document = self.document()
        return [
            {
                "name": name,
                "ansible_host": address,
                "variables": {**host_vars.variables(document, name), **self._boot_variables(name)},
            }
            for name in self.host_names
            if (address := self.address_of(name))
        ]

    def _boot_variables(self, host: str) -> dict[str, str]:
        if not self.wanted["user_data"]:
            return {}
        return {host_vars.USER_DATA_BEGAN: str(self.instances[host]["LaunchTime"])}


def is_live(instance: JsonObject) -> bool:
    return instance["State"]["Name"] in LIVE_STATES


def is_stopped(instance: JsonObject) -> bool:
    return instance["State"]["Name"] in ("stopping", "stopped")


def replaces_hosts(wanted: JsonObject) -> bool:
    """Return whether Auto Scaling should replace lost hosts. AWS fencing rules that out: a fenced host seems lost."""
    return bool(wanted["replace_hosts"]) and wanted["fencing"] != "aws"


def is_absent(host: JsonObject) -> bool:
    """Return whether an entry of provision_hosts is absent: it has no instance, but its clients are still served."""
    return host.get("state") == "absent"


def discovery_filters(wanted: JsonObject) -> dict[str, Any]:
    """Return the EC2 filters, by resource type, with which discovery finds the resources that the variables name."""
    vpcs = [{"vpc-id": wanted["vpc_id"]}] if wanted["vpc_id"] else []
    if wanted["network"]:
        vpcs.append({"tag:Name": wanted["name"], "cidr": wanted["network"]["cidr"]})
    subnets = [wanted["subnet_id"], *(host.get("subnet_id") for host in wanted["hosts"])]
    owner = wanted["image_owner"]
    owner_filter = "owner-id" if owner.isdigit() or owner == "self" else "owner-alias"
    image = {owner_filter: owner, "name": wanted["image_name"], "state": "available"}
    return {
        "Vpcs": [*vpcs, *_by_tags(wanted["vpc_tags"])],
        "Subnets": [{"subnet-id": each} for each in dict.fromkeys(subnets) if each] + _by_tags(wanted["subnet_tags"]),
        "InstanceTypes": [{"instance-type": wanted["instance_type"]}],
        "Images": [{"image-id": wanted["image_id"]} if wanted["image_id"] else image],
        "KeyPairs": [{"key-name": escape_filter(wanted["key_name"] or wanted["name"])}] if wanted["use_key"] else [],
        "private_ips": consecutive_addresses(wanted.get("eni_ip") or "", wanted["eni_ip_count"]),
        "volumes": bool(wanted["tags"]),
    }


def _by_tags(tags: Mapping[str, Any]) -> list[dict[str, str]]:
    return [pair_info.tag_filters(tags)] if tags else []


def consecutive_addresses(first: str, count: int) -> list[str]:
    """Return `count` consecutive IP addresses starting at `first`, or an empty list if `first` is empty."""
    start, _dot, last = first.rpartition(".")
    return [f"{start}.{int(last) + more}" for more in range(count)] if first else []


def tagged(resources: Iterable[JsonObject], tags: Mapping[str, Any]) -> list[JsonObject]:
    """Return the resources that have all of these tags."""
    wanted = {str(key): str(value) for key, value in tags.items()}.items()
    return [each for each in resources if wanted <= pair_info.tags_of(each).items()]


def format_tags(tags: Mapping[str, Any]) -> str:
    return ", ".join(f"{key}={value}" for key, value in tags.items())
