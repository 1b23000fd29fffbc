# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the VPC's configuration from EC2, with the subnet checks that the active node and the standby share."""

from __future__ import annotations

import ipaddress
from contextlib import contextmanager

from _evernat_core import drift, firewalls
from _evernat_core import routes as core_routes
from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from _evernat_core.drift import Finding
from evernat.aws.boto_format import from_xml
from evernat.aws.filters import all_pages, filtered_call

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence
    from typing import Any

    from _evernat_core.drift import Observed
    from evernat.aws.ec2 import Caller


# The XML element that holds the results of each EC2 action.
RESULT_ELEMENTS = {
    "DescribeNetworkAcls": "networkAclSet",
    "DescribeNetworkInterfaces": "networkInterfaceSet",
    "DescribeRouteTables": "routeTableSet",
    "DescribeSecurityGroups": "securityGroupInfo",
    "DescribeSubnets": "subnetSet",
    "DescribeVpcBlockPublicAccessExclusions": "vpcBlockPublicAccessExclusionSet",
}
PAGE_SIZES = {"DescribeVpcBlockPublicAccessExclusions": "1000"}  # for actions that require either IDs or a page size


class Reader:
    """Wrapper for EC2 Describe calls that collects denied actions in `denied` and raises ApiError for other errors."""

    def __init__(self, client: Caller, left: Callable[[], float]) -> None:
        """Wrap an EC2 API client. `left` returns the timeout for the next call, in seconds."""
        self._client = client
        self._left = left
        self.denied: list[str] = []

    def read(self, action: str, filters: Mapping[str, Sequence[str]]) -> list[Any]:
        """Return the resources that match every filter. If a filter has no values, return [] without calling EC2."""
        if not all(any(values) for values in filters.values()):
            return []
        call = filtered_call(action, filters)
        if action in PAGE_SIZES:
            call["MaxResults"] = PAGE_SIZES[action]
        try:
            response = all_pages(lambda each: self._client.ask(each, self._left()), call)
        except ApiError as error:
            if error.code != UNAUTHORIZED_CODE:
                raise
            self.denied.append(f"ec2:{action}")
            return []
        return [from_xml(item) for item in response.findall(f"{{*}}{RESULT_ELEMENTS[action]}/{{*}}item")]


@contextmanager
def reject_malformed() -> Iterator[None]:
    """Raise ApiError if an EC2 response cannot be processed, for example because a field is missing or not a number."""
    try:
        yield
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        raise ApiError("BadAnswer", f"EC2 described the VPC in an unexpected format: {error!r}") from error


def vpc_cidrs(seen: Observed) -> list[ipaddress.IPv4Network]:
    """Return the VPC's CIDR blocks, each of which has a local route."""
    return [
        ipaddress.IPv4Network(route["DestinationCidrBlock"])
        for route in core_routes.table_of(seen.subnet_id, seen.tables).get("Routes") or ()
        if route.get("GatewayId") == "local" and route.get("DestinationCidrBlock")
    ]


def return_route_findings(seen: Observed, clients: Sequence[str]) -> Iterator[Finding]:
    """Yield findings for clients outside the VPC, such as an office network, that lack a return route."""
    table = core_routes.table_of(seen.subnet_id, seen.tables)
    routes = table.get("Routes") or ()
    own = vpc_cidrs(seen)
    for client in map(ipaddress.IPv4Network, clients if own else ()):
        if not any(client.overlaps(cidr) for cidr in own):
            problem = core_routes.return_route_problem(
                client, seen.vpc_id, table["RouteTableId"], seen.subnet_id, routes
            )
            if problem:
                yield Finding(drift.EGRESS_ROUTE, problem, cuts_off=True)


def public_access_findings(reader: Reader, seen: Observed) -> Iterator[Finding]:
    """Yield a finding if VPC Block Public Access blocks the ENI's subnet.

    The Region's exclusions are read only if the feature is on. Without permission to read them, nothing is reported.
    """
    routes = core_routes.table_of(seen.subnet_id, seen.tables).get("Routes") or ()
    leads_to = core_routes.target(core_routes.default_route(routes))
    for subnet in reader.read("DescribeSubnets", {"subnet-id": [seen.subnet_id]}):
        if firewalls.block_public_access(subnet, leads_to, ()):
            before = len(reader.denied)
            exclusions = reader.read("DescribeVpcBlockPublicAccessExclusions", {})
            problem = firewalls.block_public_access(subnet, leads_to, exclusions)
            if problem and len(reader.denied) == before:
                yield Finding(drift.EGRESS_ROUTE, problem, cuts_off=True)
