# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which routes a bypass moves, and to which NAT gateways. No I/O. PRIVATE to the collection.

A bypass works from AWS's responses alone, so it serves clusters of any tool, and needs no valid cluster variables.
plan/bypass.py has the calls.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import EGRESS_TAG, GATEWAY_TAG, tags_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import bypass, dependents, routes
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.dependents import Route
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import gateways
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.clients import Clients
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import tagged
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.identity import SUBNETS, Identity, Selector
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.wording import format_tables

AwsObject = Mapping[str, Any]
RESERVED_TAG_PREFIXES = ("aws:", "evernat:")
HALVES = ("0.0.0.0/1", "128.0.0.0/1")  # their routes override the default route
INTERNET_FIREWALL = "the VPC's Automated Internet Firewall"  # it is at the internet gateway, so no route shows it
# A subnet has this field only in a VPC with that firewall, and only if the SDK is recent enough.
CONNECTIVITY_FIELD = "NetworkFirewallConnectivityType"
EXCLUDED = "exclude"
UNSUPPORTED_ZONE = "az-unsupported"


class Request(NamedTuple):
    """What the user has specified."""

    cluster: Selector
    table_ids: Sequence[str] = ()  # the client route tables of the cluster's settings
    table_tags: Mapping[str, Any] = {}  # selects further ones
    cluster_subnet_tags: Mapping[str, Any] = {}  # provision_subnet_tags
    named_table_ids: Sequence[str] = ()  # bypass_route_table_ids
    gateway_ids: Sequence[str] = ()
    subnet_ids: Sequence[str] = ()  # for new gateways
    tags: Mapping[str, Any] = {}  # for new gateways and Elastic IPs

    @property
    def names_targets(self) -> bool:
        return bool(self.gateway_ids or self.subnet_ids)


class Choice(NamedTuple):
    gateways: Sequence[AwsObject]  # available or pending
    subnet_ids: Sequence[str]  # each needs a new gateway

    @property
    def places(self) -> list[AwsObject]:
        return [*self.gateways, *({"SubnetId": each} for each in self.subnet_ids)]


@dataclass(frozen=True)
class Bypass:
    """A cluster with its clients, and its VPC's subnets and Availability Zones in boto3's format."""

    request: Request
    cluster: Identity
    clients: Clients
    subnets: Sequence[AwsObject]
    zones: Sequence[AwsObject]

    # --- the cluster

    @property
    def is_filtered(self) -> bool:
        return any(EGRESS_TAG in tags_of(each) for each in self.clients.interfaces)

    @property
    def user_tags(self) -> dict[str, str]:
        """The tags that an organization may require. The cluster's ENIs have them, even if only its name is given."""
        found = {key: value for each in self.clients.interfaces for key, value in tags_of(each).items()}
        inherited = {key: value for key, value in found.items() if not key.startswith(RESERVED_TAG_PREFIXES)}
        return {**inherited, **{str(key): str(value) for key, value in self.request.tags.items()}}

    @cached_property
    def _own_subnets(self) -> list[str]:
        """The subnets of the cluster's ENIs, or those of its settings if the ENIs were deleted."""
        if self.clients.interfaces:
            return [each["SubnetId"] for each in self.clients.interfaces]
        tags = self.request.cluster_subnet_tags
        by_tags = tagged(self.subnets, tags) if tags else []
        by_id = [each.resource_id for each in self.request.cluster.references if each.kind == SUBNETS]
        return [each for each in by_id if each in self._zones] + [each["SubnetId"] for each in by_tags]

    @cached_property
    def egress_ips(self) -> list[AwsObject]:
        """The cluster's egress IPs. In a failover, an address may be on no ENI."""
        clients = self.clients
        return [
            each
            for each in clients.addresses
            if each.get("NetworkInterfaceId") in clients.interface_ids
            or (tags_of(each).get(bypass.TAG) == clients.bypass_id and not each.get("NetworkInterfaceId"))
        ]

    @property
    def marked_in_vain(self) -> list[AwsObject]:
        """The tagged Elastic IPs that a gateway has taken, or whose cluster is gone. The tag would slow a next one."""
        clients = self.clients
        current_ids = {tags_of(each).get(bypass.TAG) for each in (*clients.interfaces, *clients.other_interfaces)}
        return [
            each
            for each in clients.addresses
            if bypass.TAG in tags_of(each)
            if tags_of(each)[bypass.TAG] not in current_ids or gateways.holding(each, clients.nat_gateways)
        ]

    # --- what a bypass has created

    @property
    def own_gateways(self) -> list[AwsObject]:
        return self._created(self.clients.nat_gateways)

    @property
    def own_addresses(self) -> list[AwsObject]:
        return self._created(self.clients.addresses)

    def _created(self, resources: Sequence[AwsObject]) -> list[AwsObject]:
        vpc_id = self.cluster.vpc_id
        return gateways.created_by_bypass(resources, self.cluster.name, vpc_id) if vpc_id else []

    @property
    def releasable_addresses(self) -> list[AwsObject]:
        """The bypass's addresses that the user has not put to another use. A deleted gateway may still show one."""
        tagged = [each for each in self.clients.nat_gateways if GATEWAY_TAG in tags_of(each)]
        own = [address.get("NetworkInterfaceId") for each in tagged for address in each.get("NatGatewayAddresses", ())]
        return [each for each in self.own_addresses if each.get("NetworkInterfaceId") in (None, "", *own)]

    @property
    def superseded_gateways(self) -> list[AwsObject]:
        """The bypass's gateways that are not chosen and serve no other clients. Those without any come first."""
        users = {each["NatGatewayId"]: gateways.routes_to(each, self.clients.tables) for each in self.own_gateways}
        found = [
            each
            for each in self.own_gateways
            if each not in self.choice.gateways and {*users[each["NatGatewayId"]]} <= {*self.clients.routes}
        ]
        return sorted(found, key=lambda each: len(users[each["NatGatewayId"]]))

    # --- routes and their gateways

    @cached_property
    def routes_to_move(self) -> list[Route]:
        """The routes that do not lead to a working gateway, or not to the one that the options name."""
        return [route for route in self.clients.routes if not self._is_settled(route)]

    def _is_settled(self, route: Route) -> bool:
        if not (gateways.is_target(route) and self.clients.has_nat(route)):
            return False
        if not self.request.names_targets:
            return True
        gateway = self.clients.gateway_of(route)
        return gateway in self.choice.gateways and self.zone_of(gateway) == self.preferred_zone(route)

    @cached_property
    def choice(self) -> Choice:
        """The gateways to use, and the subnets that need a new one. Existing ones come first: a new one takes minutes.

        Without options, a repeated run stays with its gateways, because the others may be in a failed AZ.
        """
        request, usable = self.request, self._usable_gateways
        if request.gateway_ids:
            return Choice([each for each in usable if each["NatGatewayId"] in request.gateway_ids], [])
        if request.subnet_ids:
            return self._in_subnets([each for each in request.subnet_ids if each in self._zones])
        targets = {route.target for route in self.clients.routes if self.clients.has_nat(route)}
        in_use = [each for each in usable if each["NatGatewayId"] in targets]
        if in_use:
            own = [each for each in self._with_accepted_uplink(usable) if each in self.own_gateways]
            return Choice([*(self._with_accepted_uplink(in_use) or in_use), *own], [])
        preferred = self._default_choice(self._with_accepted_uplink(usable))
        if any(preferred):
            return preferred
        return self._default_choice(usable)  # no subnet can get a new gateway, so accept any uplink

    @property
    def last_resort(self) -> list[AwsObject]:
        """The gateways with a doubtful uplink or another middlebox, for the case that no chosen one becomes available.

        If there is nothing else to choose, `choice` has such gateways from the start, including pending ones.
        """
        if self.request.names_targets:
            return []
        accepted = self._with_accepted_uplink(self._usable_gateways)
        preferred = [each for each in accepted if not self.skips_firewall(each)]
        return [
            each
            for each in self._usable_gateways
            if each not in preferred and each["State"] == gateways.AVAILABLE
            if self._firewall_of(each) or not self._middleboxes
        ]

    def _default_choice(self, usable: Sequence[AwsObject]) -> Choice:
        subnet_ids = self._default_subnets()
        inspected_subnets = [each for each in subnet_ids if not self.skips_firewall({"SubnetId": each})]
        inspected_gateways = [each for each in usable if not self.skips_firewall(each)]
        if inspected_subnets or any(each["State"] == gateways.AVAILABLE for each in inspected_gateways):
            subnet_ids = inspected_subnets
            usable = inspected_gateways
        by_default = [each for each in self.own_gateways if each.get("SubnetId") in subnet_ids]
        if any(each["State"] == gateways.AVAILABLE and each not in by_default for each in usable):
            return Choice(usable, [])
        return self._in_subnets(subnet_ids)

    def _in_subnets(self, subnet_ids: Sequence[str]) -> Choice:
        """Return the gateways of these subnets, and those of the other subnets that some clients are nearest to."""
        existing = [each for each in self._usable_gateways if each.get("SubnetId") in subnet_ids]
        zones = sorted({self._zones[each] for each in subnet_ids})
        needed = {self._nearest_zone(route.table_id, zones) for route in self.clients.routes if zones}
        needed -= {self.zone_of(each) for each in existing}
        by_zone = {self._zones[each]: each for each in reversed(subnet_ids)}
        return Choice(existing, [by_zone[zone] for zone in zones if zone in needed])

    @cached_property
    def _usable_gateways(self) -> list[AwsObject]:
        """The gateways that reach the internet and all clients, or will soon. Available ones come first."""
        found = [each for each in self._public_gateways if not self.clients.without_return_route(each)]
        return sorted(found, key=lambda each: each["State"] != gateways.AVAILABLE)

    @cached_property
    def _public_gateways(self) -> list[AwsObject]:
        return [
            each
            for each in self.clients.nat_gateways
            if each["State"] in (gateways.PENDING, gateways.AVAILABLE) and each.get("ConnectivityType") != "private"
            if self._has_internet_route(each)
        ]

    def _has_internet_route(self, gateway: AwsObject) -> bool:
        if gateway.get("SubnetId"):
            return self._is_public(gateway["SubnetId"])
        return not gateways.lacks_internet_route(gateway, self.clients.tables)  # a regional one has its own table

    @cached_property
    def _usable_subnets(self) -> list[str]:
        """The subnets in which a gateway would work. The cluster's own come first, and unverified uplinks last."""
        own = self._own_subnets
        usable = [
            each
            for each in self.subnets
            if each.get("CidrBlock") and self._is_public(each["SubnetId"])
            if not self.clients.without_return_route(each)
            if each["SubnetId"] in own or not self._firewall_of(each)  # a client's middlebox may lead back to the NAT
        ]
        usable.sort(key=self._skips_internet_firewall)
        usable.sort(key=lambda each: (each["SubnetId"] not in own, bool(self.unverified_uplink(each))))
        return [each["SubnetId"] for each in usable]

    @cached_property
    def _subnet_by_zone(self) -> dict[str, str]:
        """The best subnet for a gateway, for each AZ that has one."""
        by_zone: dict[str, str] = {}
        for subnet in self._usable_subnets:
            by_zone.setdefault(self._zones[subnet], subnet)
        return by_zone

    def _default_subnets(self) -> list[str]:
        """Return a subnet for each of the cluster's AZs, or for any AZ if those have none."""
        own_zones = {self._zones.get(each["SubnetId"]) for each in self.clients.interfaces}
        return [self._subnet_by_zone[zone] for zone in self._subnet_by_zone.keys() & own_zones or self._subnet_by_zone]

    def subnet_outside(self, zones: Collection[str]) -> str:
        """Return a subnet for a gateway in none of these AZs, or an empty string."""
        return next((subnet for zone, subnet in sorted(self._subnet_by_zone.items()) if zone not in zones), "")

    # --- Availability Zones

    def zone_of(self, gateway: AwsObject) -> str:
        """Return a gateway's AZ, or an empty string for a regional gateway."""
        return self._zones.get(gateway.get("SubnetId", ""), "")

    @cached_property
    def chosen_zones(self) -> list[str]:
        new = (self._zones[each] for each in self.choice.subnet_ids)
        return sorted({*map(self.zone_of, self.choice.gateways), *new})

    def preferred_zone(self, route: Route) -> str:
        return self._nearest_zone(route.table_id, self.chosen_zones)

    def nearest(self, route: Route, candidates: Sequence[AwsObject]) -> AwsObject:
        """Return the first gateway in the AZ that has most of the subnets of a route's table."""
        by_zone = {self.zone_of(each): each for each in reversed(candidates)}
        return by_zone[self._nearest_zone(route.table_id, sorted(by_zone))]

    def border_group(self, subnet_id: str) -> str:
        """Return the network border group of a Local Zone's subnet, which its Elastic IP must share, or ''."""
        groups = {each["ZoneName"]: each.get("NetworkBorderGroup", "") for each in self.zones}
        group: str = groups.get(self._zones[subnet_id], "")
        return "" if group == self.cluster.region else group

    def _nearest_zone(self, table_id: str, zones: Sequence[str]) -> str:
        counts = self._zones_by_table.get(table_id, Counter())
        return max(zones, key=lambda zone: counts[zone])

    @cached_property
    def _zones_by_table(self) -> dict[str, Counter[str]]:
        found: dict[str, Counter[str]] = {}
        for subnet_id, zone in self._zones.items():
            found.setdefault(self._table_of(subnet_id).get("RouteTableId", ""), Counter())[zone] += 1
        return found

    @cached_property
    def _zones(self) -> dict[str, str]:
        return {each["SubnetId"]: each["AvailabilityZone"] for each in self.subnets}

    def _table_of(self, subnet_id: str) -> AwsObject:
        return routes.table_of(subnet_id, self.clients.tables)

    def _is_public(self, subnet_id: str) -> bool:
        return not routes.internet_route_problem(self._table_of(subnet_id).get("Routes", ()))

    # --- routes that may not lead to the internet

    def unverified_uplink(self, place: AwsObject) -> str:
        """Return the uplink of a gateway, an ENI or a subnet if it may not reach the internet, or an empty string."""
        return routes.unverified_uplink(self._routes_of(place))

    def _with_accepted_uplink(self, candidates: Sequence[AwsObject]) -> list[AwsObject]:
        """Return the gateways that reach the internet directly, through a firewall, or as the cluster does."""
        accepted = {"", *(self.unverified_uplink({"SubnetId": each}) for each in self._own_subnets)}
        return [each for each in candidates if self.unverified_uplink(each) in accepted]

    @property
    def subnet_with_verified_uplink(self) -> str:
        """A subnet that routes to the internet or a firewall, if possible one with a gateway, or an empty string."""
        with_gateway = [each["SubnetId"] for each in self._usable_gateways if each.get("SubnetId")]
        subnet_ids = (*with_gateway, *self._usable_subnets)
        return next((each for each in subnet_ids if not self.unverified_uplink({"SubnetId": each})), "")

    def _routes_of(self, place: AwsObject) -> list[AwsObject]:
        return [*dependents.table_of_gateway(place, self.clients.tables).get("Routes", ())]

    # --- firewalls

    @cached_property
    def _middleboxes(self) -> list[str]:
        """The middleboxes between the cluster and the internet gateway."""
        return sorted({self._firewall_of({"SubnetId": each}) for each in self._own_subnets} - {""})

    def skips_firewall(self, place: AwsObject) -> bool:
        return bool(self.skipped_firewalls(place))

    def skipped_firewalls(self, place: AwsObject) -> list[str]:
        """Return the cluster's firewalls that a gateway or a subnet sends around."""
        middleboxes = self._middleboxes if self._skips_middleboxes(place) else []
        if self._skips_internet_firewall(place):
            return [*middleboxes, INTERNET_FIREWALL]
        return middleboxes

    def _skips_middleboxes(self, place: AwsObject) -> bool:
        """Return whether a gateway or a subnet sends around the cluster's middleboxes.

        A firewall has an endpoint in each AZ, so any endpoint counts as the same firewall. No other middlebox does.
        """
        own = self._firewall_of(place)
        if _is_endpoint(own):
            return not any(map(_is_endpoint, self._middleboxes))
        return own not in self._middleboxes

    def _skips_internet_firewall(self, place: AwsObject) -> bool:
        return self._has_internet_firewall and not self._passes_internet_firewall(place)

    @cached_property
    def _has_internet_firewall(self) -> bool:
        return any(self._passes_internet_firewall({"SubnetId": each}) for each in self._own_subnets)

    def _passes_internet_firewall(self, place: AwsObject) -> bool:
        middlebox = self._firewall_of(place)
        if middlebox and not _is_endpoint(middlebox):  # the traffic does not use the VPC's internet gateway
            return False
        if not place.get("SubnetId"):  # a regional gateway, which can be in any AZ
            return UNSUPPORTED_ZONE not in self._connectivity.values()
        return self._connectivity.get(place["SubnetId"], EXCLUDED) not in (EXCLUDED, UNSUPPORTED_ZONE)

    @cached_property
    def _connectivity(self) -> dict[str, str]:
        return {each["SubnetId"]: each[CONNECTIVITY_FIELD] for each in self.subnets if each.get(CONNECTIVITY_FIELD)}

    def firewalls_left(self, route: Route, place: AwsObject) -> list[str]:
        """Return the firewalls that a route's clients would newly go around through a gateway or a subnet."""
        in_front = [str(route.target)] if _is_endpoint(route.target) else []  # only a blackhole is moved
        current = self.clients.gateway_of(route)
        already_left = self.skipped_firewalls(current) if current and self._has_internet_route(current) else []
        behind = [each for each in self.skipped_firewalls(place) if each not in already_left]
        return [*in_front, *behind]

    def detour(self, targets: Mapping[Route, AwsObject]) -> dict[Route, AwsObject]:
        """Return those of the routes and their new targets that would leave a firewall."""
        return {route: place for route, place in targets.items() if self.firewalls_left(route, place)}

    def targets_among(self, places: Sequence[AwsObject]) -> dict[Route, AwsObject]:
        """Return the nearest of these gateways or subnets for each route to move."""
        return {route: self.nearest(route, places) for route in self.routes_to_move if places}

    def _firewall_of(self, place: AwsObject) -> str:
        """Return the middlebox of a gateway or a subnet."""
        own = self._routes_of(place)
        halves = [
            {**each, "DestinationCidrBlock": routes.DEFAULT_ROUTE_CIDR}
            for each in own
            if routes.destination(each) in HALVES
        ]
        return next(filter(None, (routes.middlebox([each]) for each in halves)), routes.middlebox(own))

    # --- validation

    def problems(self) -> list[str]:
        """Return the reasons why the bypass cannot start."""
        return [*self._option_problems()] or [*self._route_problems()]

    def _option_problems(self) -> Iterator[str]:
        request, vpc_id = self.request, self.cluster.vpc_id
        public = {each["NatGatewayId"]: each for each in self._public_gateways}
        usable = [each["NatGatewayId"] for each in self._usable_gateways]
        for each in request.gateway_ids:
            if each in public:
                yield from self._return_route_problems(f"bypass_gateway_ids has {each}", public[each])
            else:
                yield (
                    f"bypass_gateway_ids has {each}, which is no working public NAT gateway of {vpc_id}."
                    f" {'Choose from ' + ', '.join(usable) if usable else 'Omit the variable to create one'}."
                )
        for each in request.subnet_ids:
            if each in self._zones and self._is_public(each):
                yield from self._return_route_problems(f"bypass_subnet_ids has {each}", {"SubnetId": each})
            else:
                yield (
                    f"bypass_subnet_ids has {each}, which is no public subnet of {vpc_id}. Choose one whose"
                    " default route leads to an internet gateway or a firewall."
                )
        known = [table["RouteTableId"] for table in self.clients.tables]
        for each in request.named_table_ids:
            if each not in known:
                yield f"bypass_route_table_ids has {each}, which is no route table of {vpc_id}. Correct or remove it."

    def _return_route_problems(self, subject: str, gateway: AwsObject) -> Iterator[str]:
        if cut_off := self.clients.without_return_route(gateway):
            yield (
                f"{subject}, whose route table has no route back to the clients {', '.join(cut_off)}. Add the route to"
                " their transit gateway there, or choose another."
            )

    def _route_problems(self) -> Iterator[str]:
        clients, cluster = self.clients, self.cluster
        if self.routes_to_move and not any(self.choice):
            yield f"{cluster.vpc_id} has no public subnet for a NAT gateway. Restore the route to its internet gateway."
        if clients.routes:
            return
        unrecorded = clients.unrecorded_routes
        if not unrecorded:
            yield (
                f"No route of {cluster.vpc_id} leads to the cluster {cluster.name}. If the clients' default routes are"
                " missing or blackholes, list their tables in bypass_route_table_ids."
            )
        elif self.request.names_targets or not all(map(clients.has_nat, unrecorded)):
            yield (
                f"The bypass {clients.bypass_id} has not recorded which of {format_tables(unrecorded)} it has moved."
                " Name the cluster's tables, and repeat the command:"
                f" -e bypass_route_table_ids={','.join(route.table_id for route in unrecorded)}"
            )


def _is_endpoint(target: str) -> bool:
    return target.startswith(routes.FIREWALL_ID_PREFIX)
