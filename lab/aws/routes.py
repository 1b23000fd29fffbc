# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate routes: validation on creation, and the `blackhole` state while the target is missing."""

from __future__ import annotations

import ipaddress
from functools import partial
from typing import Any

from moto.core.responses import ActionResult
from moto.ec2.models.route_tables import Route, RouteBackend
from moto.ec2.responses.route_tables import RouteTables

from lab.aws.errors import refusal
from lab.aws.interfaces import page
from lab.aws.nat_gateways import WORKING
from lab.aws.patching import replace
from lab.aws.snapshot import route_cidr
from lab.aws.world import world

MAX_PAGE_SIZE = 100
NAT64_PREFIX = ipaddress.IPv6Network("64:ff9b::/96")
CIDRS = ("destination_cidr_block", "destination_ipv6_cidr_block")
# The arguments that moto passes by position after the IPv4 destination. CreateRoute passes the first two.
POSITIONAL = (
    "destination_ipv6_cidr_block", "destination_prefix_list_id", "nat_gateway_id", "egress_only_igw_id",
    "transit_gateway_id",
)  # fmt: skip
TARGETS = (
    "gateway_id", "instance_id", "nat_gateway_id", "egress_only_igw_id", "transit_gateway_id", "interface_id",
    "vpc_peering_connection_id", "carrier_gateway_id", "vpc_endpoint_id",
)  # fmt: skip
POWERED = ("pending", "running", "stopping", "shutting-down")  # the states in which an instance forwards


def create_route(
    backend: Any, route_table_id: str, destination_cidr_block: str | None, *arguments: Any, **more: Any
) -> Any:
    more = _keywords(destination_cidr_block, arguments, more)
    if more.get("local"):
        return _create_route(backend, route_table_id, **more)
    table, cidr = backend.get_route_table(route_table_id), _destination(more)
    if cidr is not None and cidr in map(route_cidr, table.routes):
        raise refusal("RouteAlreadyExists", f"The route identified by {cidr} already exists.")
    _check_target(backend, table, more)
    world().end_dry_run()
    return _create_route(backend, route_table_id, **more)


def replace_route(backend: Any, route_table_id: str, destination_cidr_block: str, *arguments: Any, **more: Any) -> None:
    more = _keywords(destination_cidr_block, arguments, more)
    table, cidr = backend.get_route_table(route_table_id), _destination(more)
    _check_target(backend, table, more)
    if cidr is not None and cidr not in map(route_cidr, table.routes):
        raise refusal(
            "InvalidParameterValue",
            f"There is no route defined for '{cidr}' in the route table. Use CreateRoute instead.",
        )
    world().end_dry_run()
    change = partial(_retarget, backend, route_table_id, **more)
    settings = world().settings
    world().take_effect(settings.reassign_delay if settings.route_delay is None else 0.0, change)


def _retarget(backend: Any, route_table_id: str, **more: Any) -> None:
    """Give a route its new target. moto would keep an endpoint beside it."""
    _replace_route(backend, route_table_id, **more).vpc_endpoint_id = None


def _keywords(cidr: str | None, arguments: tuple[Any, ...], more: dict[str, Any]) -> dict[str, Any]:
    """Return all arguments of a call by name, with CIDR blocks in EC2's canonical form: host bits cleared."""
    named = {"destination_cidr_block": cidr, **dict(zip(POSITIONAL, arguments)), **more}
    return named | {name: str(ipaddress.ip_network(named[name], strict=False)) for name in CIDRS if named.get(name)}


def _destination(more: dict[str, Any]) -> str | None:
    """Return the destination CIDR block, or None for a prefix list."""
    if sum(more.get(name) is not None for name in (*CIDRS, "destination_prefix_list_id")) != 1:
        raise refusal("InvalidParameterCombination", "Exactly one destination of the route must be specified.")
    return next((more[name] for name in CIDRS if more.get(name)), None)


def _check_target(backend: Any, table: Any, more: dict[str, Any]) -> None:
    """Exactly one target, in the same VPC."""
    if sum(more.get(name) is not None for name in TARGETS) != 1:
        raise refusal("InvalidParameterCombination", "Exactly one target of the route must be specified.")
    if more.get("interface_id"):
        eni = backend.get_network_interface(more["interface_id"])
        if eni.vpc_id != table.vpc_id:
            raise refusal(
                "InvalidParameterValue",
                f"route table {table.id} and interface {eni.id} belong to different networks",
            )
    if more.get("nat_gateway_id"):
        _check_nat_gateway(backend, table, more["nat_gateway_id"])
        ipv6 = more.get("destination_ipv6_cidr_block")
        if ipv6 and not ipaddress.IPv6Network(ipv6).subnet_of(NAT64_PREFIX):
            raise refusal(
                "InvalidParameterValue",
                "An interface that is part of a NAT gateway cannot be the next hop for an IPv6 destination CIDR block "
                f"outside the CIDR range {NAT64_PREFIX} or IPv6 prefix list.",
            )
    gateway_id = more.get("gateway_id")
    if gateway_id and gateway_id.startswith("igw-"):
        gateway = backend.get_internet_gateway(gateway_id)
        if not gateway.vpc or gateway.vpc.id != table.vpc_id:
            raise refusal(
                "InvalidParameterValue",
                f"route table {table.id} and network gateway {gateway_id} belong to different networks",
            )


def _check_nat_gateway(backend: Any, table: Any, nat_gateway_id: str) -> None:
    """Only one that works is a target: a pending one does not exist yet for routes."""
    gateway = backend.nat_gateways.get(nat_gateway_id)
    if gateway is None or gateway.state != "available":
        raise refusal("InvalidNatGatewayID.NotFound", f"The natGateway ID '{nat_gateway_id}' does not exist")
    if gateway.vpc_id != table.vpc_id:
        raise refusal(
            "InvalidParameterValue",
            f"route table {table.id} and network gateway {nat_gateway_id} belong to different networks",
        )


def state(route: Any) -> str:
    """`blackhole`: the target is detached, gone, or on an instance that has stopped. One that is stopping works."""
    if route.interface:
        eni = route.interface
        present = eni.ec2_backend.enis.get(eni.id) is eni and eni.attachment_status in ("attached", "detaching")
        return "active" if present and eni.instance.state in POWERED else "blackhole"
    if route.instance:
        return "active" if route.instance.state in POWERED else "blackhole"
    if route.nat_gateway:
        return "active" if route.nat_gateway.state in WORKING else "blackhole"
    if route.gateway and route.gateway.id.startswith("igw-"):
        gateway = route.gateway
        there = gateway.ec2_backend.internet_gateways.get(gateway.id) is gateway and gateway.vpc is not None
        return "active" if there else "blackhole"
    if route.vpc_endpoint_id:
        endpoint = route.route_table.ec2_backend.vpc_end_points[route.vpc_endpoint_id]
        return "blackhole" if endpoint.state == "deleted" else "active"
    return "active"


def instance_id(route: Any) -> str | None:
    """A route to an interface tells the instance that it is attached to, too."""
    if route.interface:
        return route.interface.instance.id if route.interface.instance else None
    return route.instance.id if route.instance else None


def instance_owner_id(route: Any) -> str | None:
    return route.route_table.ec2_backend.account_id if instance_id(route) else None


def associate(backend: Any, route_table_id: str, gateway_id: str | None = None, subnet_id: str | None = None) -> str:
    backend.get_route_table(route_table_id)
    if subnet_id is not None:
        for table in backend.route_tables.values():
            if subnet_id in table._associations.values() and table.id != route_table_id:
                raise refusal(
                    "Resource.AlreadyAssociated",
                    f"the specified association for route table {route_table_id} conflicts with "
                    "an existing association",
                )
    return _associate(backend, route_table_id, gateway_id, subnet_id)


def respond_describe(self: Any) -> ActionResult:
    size = self._get_param("MaxResults")
    if size is not None and int(size) > MAX_PAGE_SIZE:
        raise refusal("InvalidParameterValue", f"Value ( {size} ) for parameter maxResults is invalid.")
    found = self.ec2_backend.describe_route_tables(
        self._get_param("RouteTableIds", []), self._filters_from_querystring()
    )
    found, next_token = page(found, size, self._get_param("NextToken"))
    return ActionResult({"RouteTables": found, "NextToken": next_token})


def respond_with_dry_run(original: Any) -> Any:
    """moto's route calls carry out a dry run."""

    def respond(self: Any) -> Any:
        self.error_on_dryrun()
        return original(self)

    return respond


def apply() -> None:
    """Put all of this in moto's place."""
    global _create_route, _replace_route, _associate
    # A destination is a CIDR block and has one route; a route has one target, of the same VPC.
    _create_route = replace(RouteBackend, "create_route", create_route)
    _replace_route = replace(RouteBackend, "replace_route", replace_route)
    # A route is a blackhole while its interface is detached or gone.
    replace(Route, "state", property(state))
    # A route to an interface names the instance too.
    replace(Route, "instance_id", property(instance_id))
    Route.instance_owner_id = property(instance_owner_id)  # type: ignore[attr-defined]
    # A subnet has one route table: ReplaceRouteTableAssociation changes it.
    _associate = replace(RouteBackend, "associate_route_table", associate)
    # A listing with MaxResults has pages.
    replace(RouteTables, "describe_route_tables", respond_describe)
    for name in (
        "associate_route_table", "create_route_table", "delete_route", "delete_route_table",
        "disassociate_route_table", "replace_route_table_association",
    ):  # fmt: skip
        replace(RouteTables, name, respond_with_dry_run(getattr(RouteTables, name)))


_create_route: Any = None
_replace_route: Any = None
_associate: Any = None
