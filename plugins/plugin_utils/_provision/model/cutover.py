# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Determine which Elastic IPs and routes still have to be switched to a cluster, and whether that is safe.

The switch, or "cutover", follows the configuration of the nodes, so the previous NAT or egress IP carries the clients
until then. plan/cutover.py has the calls. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from functools import cached_property

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import name_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import dependents
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.dependents import Route
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import (
    DEFAULT_ROUTE_CIDR,
    NAT64_PREFIX,
    NAT_ID_PREFIXES,
    default_route,
    default_route_target,
    leads_nowhere,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import gateways
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.clients import remote_clients_of
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Cluster, Slot
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import JsonObject
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.wording import format_routes, format_tables

PREFIX_LIST_HINT = " For a prefix list, put its networks in the first variable, and its ID in the second."


def slot_of(address: JsonObject) -> Slot:
    return Slot(address.get("NetworkInterfaceId") or "", address.get("PrivateIpAddress") or "")


class Cutover:
    """The pending changes of one cluster. `name` is the name of an egress IP.

    started: the egress IPs that have an active node. It no longer takes its address if that becomes free.
    """

    def __init__(self, cluster: Cluster, started: Collection[str] = ()) -> None:
        self.cluster = cluster
        self._started = started
        self.listed = dict(zip(cluster.elastic_ip_names, cluster.addresses.of_user))
        self._routes = {table["RouteTableId"]: default_route(table["Routes"]) for table in cluster.vpc["tables"]}

    def outgoing(self, name: str) -> list[JsonObject]:
        """Return the Elastic IPs in use that a listed address replaces. The user's own have no identifying tag."""
        cluster = self.cluster
        if name not in self.listed:
            return []
        allocated = [each for each in cluster.addresses.owned if slot_of(each).interface_id in cluster.interface_ids]
        unlisted = [each for each in cluster.found["addresses"] if each not in (*allocated, *cluster.addresses.of_user)]
        return [
            *(each for each in allocated if name_of(each) == name),
            *(each for each in unlisted if slot_of(each) in cluster.slots(name).values()),
        ]

    @cached_property
    def incoming(self) -> dict[str, JsonObject]:
        """The listed Elastic IPs that are in use outside the cluster, replace another one, or were freed late.

        They include the cluster's own addresses that its active nodes would leave free.
        """
        cluster = self.cluster
        left_free = {name: each for name, each in self._left_free.items() if name in self._started}
        return left_free | {
            name: each
            for name, each in self.listed.items()
            if each.get("NetworkInterfaceId") not in cluster.interface_ids
            and (each.get("NetworkInterfaceId") or self.outgoing(name) or name in self._started)
        }

    @cached_property
    def _left_free(self) -> dict[str, JsonObject]:
        """The egress IPs that an unfinished move to NAT gateways, or a disassociation, has taken from the cluster."""
        cluster = self.cluster
        names = [name for name in cluster.elastic_ip_names if cluster.bypass.id or self._clients_lack_address(name)]
        own = {name: cluster.elastic_ip(name) for name in names}
        return {name: each for name, each in own.items() if each and not each.get("NetworkInterfaceId")}

    def _clients_lack_address(self, name: str) -> bool:
        """Return whether a route table of an egress IP leads to one of the cluster's ENIs that has no Elastic IP."""
        cluster = self.cluster
        with_address = [each.get("NetworkInterfaceId") for each in cluster.found["addresses"]]
        targets = [self.target_of(table) for table in cluster.tables_of(name)]
        return any(each in cluster.interface_ids and each not in with_address for each in targets)

    @cached_property
    def tables(self) -> list[str]:
        """The client route tables whose default route leads to a working target outside the cluster."""
        return [table for table in self.unrouted if not leads_nowhere(self.target_of(table))]

    def target_of(self, table_id: str) -> str:
        """Return the current target of a table's default route."""
        return default_route_target([self._routes.get(table_id, {})])

    def addresses_behind(self, target: str) -> list[str]:
        """Return the Elastic IPs of the ENI or instance to which some default routes lead."""
        addresses = self.cluster.found["addresses"]
        return [each["PublicIp"] for each in addresses if target in [route.target for route in self.routes_using(each)]]

    def gateway_of(self, address: JsonObject) -> JsonObject:
        """Return the NAT gateway that has an Elastic IP, or an empty mapping."""
        return gateways.holding(address, self.cluster.vpc.get("nat_gateways", ()))

    @cached_property
    def unrouted(self) -> list[str]:
        """The client route tables whose default route is to be pointed to the cluster."""
        cluster = self.cluster
        settled = (*cluster.routed_table_ids, *cluster.bypass.table_ids)
        return [] if cluster.owner else [each for each in cluster.route_table_ids if each not in settled]

    @property
    def pending_ids(self) -> list[str]:
        """The resources that the nodes must leave alone (agent/evernat/state/cutover.py).

        They include a new egress IP's missing routes, so that the run makes the changes that its preview lists.
        """
        cluster = self.cluster
        new = [
            table
            for name in cluster.elastic_ip_names
            if slot_of(cluster.elastic_ip(name)).interface_id not in cluster.interface_ids
            for table in cluster.tables_of(name)
        ]
        tables = [table for table in self.unrouted if table in (*self.tables, *new)]
        addresses = {**self._left_free, **self.incoming}
        return [*(each["AllocationId"] for each in addresses.values()), *tables]

    @cached_property
    def previous_interfaces(self) -> list[JsonObject]:
        """The forwarding ENIs of other clusters that lose an Elastic IP or a route."""
        taken = [*self.incoming.values(), *(self._routes[table] for table in self.tables)]
        holders = {each.get("NetworkInterfaceId") for each in taken}
        return [
            each
            for each in self.cluster.found["all_interfaces"]
            if each["NetworkInterfaceId"] in holders and each["VpcId"] == self.cluster.vpc_id
        ]

    def problems(self) -> Iterator[str]:
        """Yield an error for each Elastic IP that must stay where it is, and for clients that would be left behind."""
        yield from self._remote_client_problems()
        for address in self.incoming.values():
            obstacle = self._obstacle(address) if address.get("NetworkInterfaceId") else ""
            if obstacle:
                holder = address["NetworkInterfaceId"]
                yield f"The cluster's Elastic IP {address['PublicIp']} is associated with {holder}. {obstacle}"

    def order_problems(self) -> Iterator[str]:
        """Yield an error for each listed Elastic IP that the cluster uses for other clients."""
        cluster = self.cluster
        if not cluster.is_complete() or cluster.leaving:  # the private IPs are about to be reassigned
            return
        for name, address in self.listed.items():
            if self._is_only_address_of(name, address):  # its private IP changes when a neighbor gets a route table
                continue
            for position, other in enumerate(cluster.elastic_ip_names, 1):
                if other != name and slot_of(address) in cluster.slots(other).values():
                    yield (
                        f"{address['PublicIp']} is the egress IP of {other}, but provision_elastic_ips assigns it to"
                        f" {name}. List it in position {position}."
                    )

    def _is_only_address_of(self, name: str, address: JsonObject) -> bool:
        """Return whether the clients of an egress IP use this address, because their host's ENI has no other."""
        cluster = self.cluster
        holder = slot_of(address).interface_id
        is_on_host = len(cluster.interfaces) > 1 and holder in [
            each.interface_id for each in cluster.slots(name).values()
        ]
        neighbors = [each for each in cluster.found["addresses"] if slot_of(each).interface_id == holder]
        return is_on_host and neighbors == [address] and cluster.carries_clients(address, name)

    def _obstacle(self, address: JsonObject) -> str:
        """Return why an associated address cannot move. Only the NAT that this cluster replaces may lose one."""
        if gateway := self.gateway_of(address):
            return self._gateway_obstacle(gateway)
        users = self.routes_using(address)
        clusters = [each["NetworkInterfaceId"] for each in self.previous_interfaces]
        if (
            not any(route.table_id in self.unrouted for route in users)
            and address["NetworkInterfaceId"] not in clusters
        ):
            return "Disassociate it there first."
        if stranded := self._left_behind(users):
            return (
                f"Moving it would cut off the clients of {format_tables(stranded)}. Add each table to this cluster, or"
                f" change {format_routes(route.key for route in stranded)} first."
            )
        if not self.cluster.wanted["replace_default_routes"]:
            return "Set provision_replace_default_routes=true to move it to this cluster."
        return ""

    def _gateway_obstacle(self, gateway: JsonObject) -> str:
        """Return why a NAT gateway must keep its address. AWS frees that only when the gateway is deleted."""
        cluster, gateway_id = self.cluster, gateway["NatGatewayId"]
        used = gateways.routes_to(gateway, cluster.vpc["tables"])
        if gateway["State"] == gateways.DELETING and not used:
            return f"{gateway_id} is being deleted: wait with `aws ec2 wait nat-gateway-deleted`, and run site again."
        if not cluster.wanted.get("delete_nat_gateway"):
            return (
                f"That is the NAT gateway {gateway_id}, which has to be deleted first. See"
                ' "From NAT gateways" in docs/migration.md for the ways to do that.'
            )
        if stranded := self._left_behind(used):
            routes = format_routes(route.key for route in stranded)
            return f"Deleting {gateway_id} would cut off {routes}. Change these routes first."
        return ""

    def routes_using(self, address: JsonObject) -> list[Route]:
        """Return the routes to the address's gateway, ENI or instance. fck-nat uses a separate ENI for each side."""
        holders = [
            self.gateway_of(address).get("NatGatewayId"),
            *map(address.get, ("NetworkInterfaceId", "InstanceId")),
        ]
        return dependents.routes_to([each for each in holders if each], dependents.in_use(self.cluster.vpc["tables"]))

    def _left_behind(self, routes: Iterable[Route]) -> list[Route]:
        """Return those of the routes that this run does not point to the cluster."""
        cluster = self.cluster
        taken = [DEFAULT_ROUTE_CIDR, *([NAT64_PREFIX] if cluster.has_nat64 else [])]
        return [
            route
            for route in routes
            if route.table_id not in self.unrouted or route.destination not in taken
            if route not in cluster.bypass.returning_routes
        ]

    # --- clients behind a transit gateway

    def _remote_client_problems(self) -> Iterator[str]:
        cluster = self.cluster
        admitted = [*cluster.client_cidrs, *cluster.wanted.get("ignored_cidrs", ())]
        replaced = {self.target_of(table): table for table in self.tables if table not in cluster.bypass.gateways}
        for target, table in replaced.items():
            if forgotten := dependents.not_admitted(self._remote_clients_of(target), admitted, cluster.vpc_cidrs):
                has_prefix_list = any(each.startswith("pl-") for each in forgotten)
                yield (
                    f"{', '.join(forgotten)} can use {target} through a transit gateway, and would have no NAT once"
                    f" {table} leads to the cluster. List these networks in provision_shared_client_cidrs, or in"
                    f" provision_ignored_cidrs if they use no NAT in this VPC.{PREFIX_LIST_HINT * has_prefix_list}"
                )

    def _remote_clients_of(self, target: str) -> list[str]:
        """Return the networks outside the VPC that can use the NAT to which a default route leads."""
        vpc = self.cluster.vpc
        if not target.startswith(NAT_ID_PREFIXES):
            return []
        if interfaces := [each for each in self.previous_interfaces if each["NetworkInterfaceId"] == target]:
            return remote_clients_of(interfaces, vpc["groups"], vpc["tables"])
        if found := [each for each in vpc.get("nat_gateways", ()) if each["NatGatewayId"] == target]:
            return dependents.remote_clients([dependents.table_of_gateway(found[0], vpc["tables"])])
        # Another NAT instance is in one of the public subnets.
        return dependents.remote_clients(dependents.possible_nat_tables(vpc["tables"]))
