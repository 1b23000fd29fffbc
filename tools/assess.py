#!/usr/bin/env python3
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimate what evernat.aws would save on the NAT gateways of a Region, and print its settings for each VPC.

This file only reads, and needs only boto3, so it runs in CloudShell. Its output is valid HCL or YAML.
"""

from __future__ import annotations

import argparse
import json
import operator
import os
import sys
from array import array
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone
from functools import cached_property
from ipaddress import IPv4Network, collapse_addresses
from typing import Any, NamedTuple

try:
    import boto3
    from botocore.config import Config
    from botocore.exceptions import BotoCoreError, ClientError
except ImportError:
    sys.exit("This needs boto3. Run it in CloudShell, or in a virtualenv after: pip install boto3")

Json = dict[str, Any]

# On-Demand prices in dollars. A test compares the results with the tables of docs/planning.md.
PRICE_REGION, PRICE_DATE = "us-east-1", "December 2026"
GATEWAY_HOUR, GATEWAY_GB, ADDRESS_HOUR, VOLUME_MONTH, CROSS_AZ_GB = 0.045, 0.045, 0.005, 0.64, 0.02
MONTH_HOURS, DAYS, PERIOD_SECONDS = 730, 14, 60
BYTES_TO_GBITS = 8 / PERIOD_SECONDS / 1e9  # from the bytes of a period to their rate
MINUTES = DAYS * 24 * 60
SHORT_SAMPLE_HOURS = 7 * 24  # a shorter sample may miss weekly jobs, or consist of the first deployment
CLOSED_SECONDS = 75  # how long a closed connection stays in the conntrack table
MAX_INSTANCES = 8
DEFAULT_ROUTE, NAT64_ROUTE = "0.0.0.0/0", "64:ff9b::/96"
REMOTE_TARGET_KEYS = ("TransitGatewayId", "CoreNetworkArn")  # through these, other networks can use a NAT gateway


class InstanceType(NamedTuple):
    """`gbits` is the baseline bandwidth, and `connections` the size of the conntrack table."""

    name: str
    gbits: float
    connections: int
    hour: float


TYPES = (  # by price
    InstanceType("t4g.small", 0.128, 262_144, 0.0168),
    InstanceType("c6a.large", 0.78, 524_288, 0.0765),
    InstanceType("c6in.large", 3.1, 524_288, 0.1134),
    InstanceType("c5n.xlarge", 5.0, 1_048_576, 0.216),
)
ASSUMPTIONS = f"""Assumptions:
- Prices are On-Demand in {PRICE_REGION}, {PRICE_DATE}. Data transfer to the internet costs the same either way.
- The sample is typical. Bursts within a minute do not show.
- An instance sustains its baseline bandwidth, also for two AZs after a failover. EC2's packet limits are unmeasured.
- Traffic fills at most half of the conntrack table.
- Your time, and the optional alarms and CloudTrail events, are not counted."""


def new_series() -> array[float]:
    """Return a zero for each minute of the sample. That takes 80 KB, unlike a dictionary of timestamps."""
    return array("f", [0.0]) * MINUTES


def add_series(first: Sequence[float], second: Sequence[float]) -> array[float]:
    return array("f", map(operator.add, first, second))


@dataclass
class Load:
    """Traffic by minute, and its monthly volume."""

    gbits: Sequence[float] = field(default_factory=new_series)
    connections: Sequence[float] = field(default_factory=new_series)
    gigabytes: float = 0.0

    def __add__(self, other: Load) -> Load:
        gbits = add_series(self.gbits, other.gbits)
        return Load(gbits, add_series(self.connections, other.connections), self.gigabytes + other.gigabytes)


@dataclass
class Vpc:
    """What the account shows of a VPC. `loads` has each gateway's traffic by AZ. None means unreadable.

    offers: the instance types of each AZ.
    """

    id: str
    name: str
    gateways: list[Json]
    subnets: list[Json]
    tables: list[Json]
    endpoints: list[Json] | None
    offers: dict[str, set[str]] | None
    loads: dict[str, dict[str, Load]] = field(default_factory=dict)

    @cached_property
    def _tables_by_subnet(self) -> dict[str, Json]:
        return {
            "main" if association.get("Main") else association.get("SubnetId"): table
            for table in self.tables
            for association in table.get("Associations", ())
        }

    def table_of(self, subnet: Json) -> Json:
        """Return the subnet's own route table, or else the main one."""
        tables = self._tables_by_subnet
        return tables.get(subnet["SubnetId"]) or tables.get("main") or {"RouteTableId": "", "Routes": []}

    def table_of_gateway(self, gateway: Json) -> Json:
        """Return the table that routes a gateway's packets. A regional gateway has its own, and no subnet."""
        if not is_regional(gateway):
            return self.table_of(gateway)
        return next((each for each in self.tables if each["RouteTableId"] == gateway.get("RouteTableId")), {})

    def zones_of(self, table_ids: Sequence[str]) -> list[str]:
        subnets = (each for each in self.subnets if self.table_of(each)["RouteTableId"] in table_ids)
        return sorted({each["AvailabilityZone"] for each in subnets})

    def public_subnets(self) -> dict[str, str]:
        """Return a public subnet for each AZ that has one."""
        return {
            subnet["AvailabilityZone"]: subnet["SubnetId"]
            for subnet in self.subnets
            for route in self.table_of(subnet)["Routes"]
            if route.get("DestinationCidrBlock") == DEFAULT_ROUTE and route.get("GatewayId", "").startswith("igw-")
        }

    def routes_to(self, gateway: Json) -> list[tuple[str, str]]:
        """Return the route table and the destination of each route to a gateway."""
        return [
            (table["RouteTableId"], next(value for key, value in route.items() if key.startswith("Destination")))
            for table in self.tables
            for route in table["Routes"]
            if route.get("NatGatewayId") == gateway["NatGatewayId"]
        ]

    def client_tables(self, gateway: Json) -> list[str]:
        """Return the route tables that a cluster would take over from a gateway."""
        tables = {table for table, cidr in self.routes_to(gateway) if cidr in (DEFAULT_ROUTE, NAT64_ROUTE)}
        return sorted(tables) if is_public(gateway) and self.zones_of([*tables]) else []


@dataclass
class Site:
    """An instance with an egress IP, or a standby, which has no route tables."""

    subnet_id: str
    zone: str
    tables: list[str] = field(default_factory=list)
    load: Load = field(default_factory=Load)


class Proposal(NamedTuple):
    """The cluster for a VPC. Costs are monthly. `remote_clients` are the networks behind a transit gateway.

    load: see `busiest_load`.
    """

    sites: list[Site]
    instance_type: InstanceType
    cost: float
    remote_clients: list[str]
    load: Load

    @property
    def minutes_above_baseline(self) -> int:
        return sum(each > self.instance_type.gbits for each in self.load.gbits)

    @property
    def elastic_ips(self) -> int:
        return len(self.sites) + sum(bool(each.tables) for each in self.sites)


# --- Decisions


def is_public(gateway: Json) -> bool:
    return gateway.get("ConnectivityType") != "private"


def is_regional(gateway: Json) -> bool:
    return not gateway.get("SubnetId")  # an older boto3 omits AvailabilityMode


def is_prefix_list(destination: str) -> bool:
    return destination.startswith("pl-")


def remote_clients(tables: Iterable[Json]) -> list[str]:
    """Return the CIDRs and prefix lists that these tables of a NAT send to a transit gateway or Cloud WAN.

    A test compares this and the next function with plugins/module_utils/_evernat_core/dependents.py.
    """
    destinations = (
        route.get("DestinationCidrBlock") or route.get("DestinationPrefixListId")
        for table in tables
        for route in table.get("Routes", ())
        if any(map(route.get, REMOTE_TARGET_KEYS)) and route.get("State") != "blackhole"
    )
    return [each for each in dict.fromkeys(destinations) if each and each != DEFAULT_ROUTE]


def without_return_route(cidrs: Iterable[str], table: Json) -> list[str]:
    """Return the remote clients that would get no replies from a NAT whose subnet has this route table."""
    destinations = remote_clients([table])
    if any(map(is_prefix_list, destinations)):
        return []  # the list's contents are unknown, so it may match
    local = [route.get("DestinationCidrBlock") for route in table["Routes"] if route.get("GatewayId") == "local"]
    routed = [*collapse_addresses(IPv4Network(each) for each in (*destinations, *local) if each)]
    return [each for each in cidrs if not any(map(IPv4Network(each).subnet_of, routed))]


def count_against_quota(addresses: Iterable[Json]) -> int:
    """Return how many addresses use the quota. A test compares this with the collection's rule."""
    own = (each for each in addresses if not each.get("ServiceManaged"))  # such as those of load balancers
    return sum(each.get("PublicIpv4Pool", "amazon") == "amazon" for each in own)


def sample_hours(gateway: Json, now: datetime) -> float:
    age: timedelta = now - gateway["CreateTime"]
    return min(DAYS * 24, max(age / timedelta(hours=1), 1))


def to_gigabytes(gbits: Iterable[float]) -> float:
    """Return the volume of a series of rates."""
    return sum(gbits) / BYTES_TO_GBITS / 2**30


def gateway_cost(hours: float, gigabytes: float) -> float:
    return hours * GATEWAY_HOUR + gigabytes * GATEWAY_GB


def current_cost(vpc: Vpc, gateways: Iterable[Json]) -> float:
    """Return the monthly cost. A regional gateway is billed for each of its AZs."""
    total = 0.0
    for gateway in gateways:
        loads = vpc.loads[gateway["NatGatewayId"]].values()
        addresses = sum("PublicIp" in each for each in gateway.get("NatGatewayAddresses", ()))
        total += gateway_cost(MONTH_HOURS * len(loads), sum(each.gigabytes for each in loads))
        total += addresses * ADDRESS_HOUR * MONTH_HOURS
    return total


def cluster_cost(instance_type: InstanceType, egress_ips: int) -> float:
    instances = max(2, egress_ips)
    return instances * (instance_type.hour * MONTH_HOURS + VOLUME_MONTH) + (
        (instances + egress_ips) * ADDRESS_HOUR * MONTH_HOURS
    )


def place(vpc: Vpc, gateway: Json) -> tuple[list[Site], float]:
    """Return the instances that replace a gateway, and the gigabytes that would begin to cross AZs."""
    tables, loads = vpc.client_tables(gateway), vpc.loads[gateway["NatGatewayId"]]
    if not is_regional(gateway):
        return [Site(gateway["SubnetId"], zone, tables, load) for zone, load in loads.items()], 0.0
    public, sites = vpc.public_subnets(), dict[str, Site]()
    for table in tables if public else ():
        zone = next((each for each in vpc.zones_of([table]) if each in public), min(public))
        sites.setdefault(zone, Site(public[zone], zone)).tables.append(table)
    for zone, load in loads.items() if sites else ():
        site = sites.get(zone) or next(iter(sites.values()))
        site.load += load
    return [*sites.values()], sum(load.gigabytes for zone, load in loads.items() if zone not in sites)


def standby_for(vpc: Vpc, active: Site) -> Site:
    """Place the standby in another AZ if clients are there, so that they survive an outage of the active one's."""
    public = vpc.public_subnets()
    zone = next((each for each in vpc.zones_of(active.tables) if each != active.zone and each in public), "")
    return Site(public[zone], zone) if zone else Site(active.subnet_id, active.zone)


def busiest_load(sites: Sequence[Site]) -> Load:
    """Return, for each minute, the highest load of an instance that also carries its neighbor's clients."""
    loads = [site.load + sites[index - 1].load for index, site in enumerate(sites)]
    gbits = array("f", map(max, *(each.gbits for each in loads)))
    return Load(gbits, array("f", map(max, *(each.connections for each in loads))))


def is_offered(vpc: Vpc, instance_type: InstanceType, sites: Iterable[Site]) -> bool:
    return vpc.offers is None or all(instance_type.name in vpc.offers.get(site.zone, ()) for site in sites)


def propose(vpc: Vpc, gateways: Sequence[Json]) -> list[Proposal] | str:
    """Return a cluster for each instance type that is offered and holds the connections, or why there is none."""
    placed = [place(vpc, each) for each in gateways]
    if not all(sites for sites, _crossing in placed):
        return "a cluster needs a public subnet. Create one in each AZ, and run this again"
    sites = sorted((site for each, _crossing in placed for site in each), key=lambda site: (site.zone, site.tables))
    egress_ips = len(sites)
    if egress_ips > MAX_INSTANCES:
        return f"a cluster replaces at most {MAX_INSTANCES} of them"
    sites += [standby_for(vpc, sites[0])] if egress_ips == 1 else []
    offered = [each for each in TYPES if is_offered(vpc, each, sites)]
    if not offered:
        return (
            f"its AZs offer none of {', '.join(each.name for each in TYPES)}. docs/planning.md helps to choose another"
        )
    load = busiest_load(sites)
    connections = max(load.connections)
    crossing_cost = sum(gigabytes for _sites, gigabytes in placed) * CROSS_AZ_GB
    clients = remote_clients(map(vpc.table_of_gateway, gateways))
    proposals = [
        Proposal(sites, each, cluster_cost(each, egress_ips) + crossing_cost, clients, load)
        for each in offered
        if each.connections >= 2 * connections
    ]
    return proposals or f"one instance cannot hold {connections:,.0f} connections"


def table_obstacles(vpc: Vpc, proposal: Proposal) -> Iterator[str]:
    """Yield the route tables whose clients do not simply follow their default route to a gateway."""
    own_subnets = {each.get("SubnetId") for each in vpc.gateways}
    keeps_path = len(proposal.sites) == 2 and all(site.subnet_id in own_subnets for site in proposal.sites)
    is_multi_az = all(site.tables for site in proposal.sites)
    for gateway in filter(vpc.client_tables, vpc.gateways):
        name, routes = gateway["NatGatewayId"], vpc.routes_to(gateway)
        for table in (each for each in vpc.client_tables(gateway) if (each, DEFAULT_ROUTE) not in routes):
            yield f"{table} uses {name} only for NAT64, and a cluster would also take its default route"
        behind_firewall = inspected_clients(vpc.table_of_gateway(gateway))
        if behind_firewall and (is_multi_az or not keeps_path):
            yield (
                f"{', '.join(behind_firewall)} can reach {name} through a firewall. Give each"
                " instance the client_cidrs of its AZ, and its subnet the routes back, as docs/networking.md describes"
            )


def inspected_clients(table: Json) -> list[str]:
    """Return the CIDRs that a NAT's table sends to a firewall's endpoint or to an appliance."""
    return [
        route["DestinationCidrBlock"]
        for route in table.get("Routes", ())
        if route.get("DestinationCidrBlock", DEFAULT_ROUTE) != DEFAULT_ROUTE and route.get("State") != "blackhole"
        if route.get("GatewayId", "").startswith("vpce-") or route.get("NetworkInterfaceId")
    ]


def obstacles(vpc: Vpc, proposal: Proposal) -> Iterator[str]:
    """Yield why settings for this cluster would cut off clients."""
    yield from table_obstacles(vpc, proposal)
    for each in filter(is_prefix_list, proposal.remote_clients):
        yield (
            f"the prefix list {each} can use the NAT through a transit gateway, and a cluster accepts only CIDRs. List"
            ' them as "Clients behind a transit gateway or VPN" in docs/networking.md describes'
        )
    cidrs = [each for each in proposal.remote_clients if not is_prefix_list(each)]
    for subnet_id in dict.fromkeys(site.subnet_id for site in proposal.sites):
        if missing := without_return_route(cidrs, vpc.table_of({"SubnetId": subnet_id})):
            yield (
                f"{subnet_id} has no route back to {', '.join(missing)}, which can use the NAT through a transit"
                " gateway. Add the route, and run this again"
            )


# --- The report


def report(vpc: Vpc, free_elastic_ips: int | None, now: datetime) -> tuple[list[str], Proposal | None]:
    """Return the findings for a VPC, and the cluster if it is worth deploying and serves all clients."""
    title = f"{vpc.id} {json.dumps(vpc.name)}" if vpc.name else vpc.id  # the name cannot end the comment
    used = [each for each in vpc.gateways if vpc.client_tables(each)]
    if not used:
        return [title, *remarks(vpc)], None
    advice, proposal = advise(vpc, used, free_elastic_ips)
    return [title, *describe_today(vpc, used, now), *advice, *remarks(vpc)], proposal


def advise(vpc: Vpc, gateways: Sequence[Json], free_elastic_ips: int | None) -> tuple[list[str], Proposal | None]:
    """Recommend the cheapest cluster whose baseline bandwidth covers every minute, if it saves money."""
    keep, today = f"Keep the gateway{'s' * (len(gateways) > 1)}", current_cost(vpc, gateways)
    proposals = propose(vpc, gateways)
    if isinstance(proposals, str):
        return [f"{keep}: {proposals}."], None
    chosen = next((each for each in proposals if not each.minutes_above_baseline), None)
    cheaper = [each for each in proposals if each.minutes_above_baseline and each.cost < today]
    basis = [*map(describe_alternative, cheaper), *describe_offers(vpc, proposals[0].sites, chosen)]
    if chosen is None:
        return [f"{keep}: one instance cannot carry {max(proposals[0].load.gbits):.1f} Gbit/s.", *basis], None
    if chosen.cost >= today:
        return [f"{keep}: a cluster would cost ${chosen.cost:,.0f} with {chosen.instance_type.name}.", *basis], None
    lines = [*describe(chosen, today), *basis]
    if found := [f"No settings: {each}." for each in obstacles(vpc, chosen)]:
        return [*lines, *found], None
    return [*lines, *describe_settings(chosen, free_elastic_ips)], chosen


def describe_today(vpc: Vpc, gateways: Sequence[Json], now: datetime) -> Iterator[str]:
    loads = [load for each in gateways for load in vpc.loads[each["NatGatewayId"]].values()]
    total, names = sum(loads, Load()), ", ".join(each["NatGatewayId"] for each in gateways)
    peak = max(total.gbits)
    traffic = f"{total.gigabytes:,.0f} GB, with peaks of {peak:.2f} Gbit/s" if peak else "no traffic"
    yield f"Today: ${current_cost(vpc, gateways):,.0f} a month for {names} and {traffic}."
    hours = min(sample_hours(each, now) for each in gateways)
    yield f"Sample: the last {duration(hours * 60)}, with {to_gigabytes(total.gbits):,.0f} GB."
    if hours < SHORT_SAMPLE_HOURS:
        idle = current_cost(vpc, gateways) - total.gigabytes * GATEWAY_GB
        yield (
            f"That is too short for a reliable month: without traffic, you pay ${idle:,.0f}. Run this again when the"
            " newest gateway is a week old."
        )
    if not all(any(load.gbits) for load in loads):
        yield "Some traffic metrics are missing or zero, so the cost and the instance type may be too low."


def describe_alternative(proposal: Proposal) -> str:
    kind = proposal.instance_type
    return (
        f"Cheaper: ${proposal.cost:,.0f} a month with {kind.name}. Traffic exceeded its baseline of"
        f" {kind.gbits:g} Gbit/s for {duration(proposal.minutes_above_baseline)} of the sample. It can burst only for a"
        " limited time."
    )


def describe_offers(vpc: Vpc, sites: Sequence[Site], chosen: Proposal | None) -> Iterator[str]:
    """Name the instance types that would have been considered before the chosen one."""
    if vpc.offers is None:
        yield "Check that your AZs offer the instance type, because that could not be read."
    earlier = TYPES[: TYPES.index(chosen.instance_type)] if chosen else TYPES
    if missing := [each.name for each in earlier if not is_offered(vpc, each, sites)]:
        yield f"Not offered in all of the cluster's AZs: {', '.join(missing)}."


def duration(minutes: float) -> str:
    for unit, length in (("days", 24 * 60), ("hours", 60)):
        if round(minutes) >= 2 * length:
            return f"{minutes / length:.0f} {unit}"
    return "1 minute" if minutes == 1 else f"{minutes:.0f} minutes"


def describe(proposal: Proposal, now: float) -> Iterator[str]:
    first, second, *_others = proposal.sites
    topology = "multi-AZ" if second.tables else "single-AZ" if first.zone == second.zone else "standby in another AZ"
    instances = f"{len(proposal.sites)} x {proposal.instance_type.name}"
    yield f"Cluster: ${proposal.cost:,.0f} a month for {instances}, {topology}."
    yield f"Saving: ${round(now) - round(proposal.cost):,} a month."


def describe_settings(proposal: Proposal, free_elastic_ips: int | None) -> Iterator[str]:
    if proposal.remote_clients:
        yield f"The clients include {', '.join(proposal.remote_clients)}, behind a transit gateway."
    needed = f"These settings need {proposal.elastic_ips} new Elastic IPs"
    if free_elastic_ips is None:
        yield f"{needed}. Your quota could not be read."
    elif free_elastic_ips < proposal.elastic_ips:
        yield f"{needed}. Raise the quota L-0263D0A3 by {proposal.elastic_ips - free_elastic_ips}."
    yield "To switch the routes and keep your addresses, which needs fewer Elastic IPs, follow docs/migration.md."


def remarks(vpc: Vpc) -> Iterator[str]:
    for gateway in vpc.gateways:
        name, routes = gateway["NatGatewayId"], vpc.routes_to(gateway)
        if not is_public(gateway):
            yield f"Keep {name}: it is a private gateway."
        elif not vpc.client_tables(gateway):
            yield describe_other_gateway(vpc, gateway)
        else:
            others = ((table, cidr) for table, cidr in routes if cidr not in (DEFAULT_ROUTE, NAT64_ROUTE))
            for table, cidr in others:
                yield f"The cluster does not manage the route {cidr} of {table}. Move it before you delete {name}."
            if not is_regional(gateway) and len(gateway.get("NatGatewayAddresses", ())) > 1:
                yield f"{name} has several addresses, and its instance would have one. Check the connection limits."
    if has_nat64(vpc):
        yield "Clients use NAT64, which is limited to about 0.4 Gbit/s per instance."
    covered = {
        table
        for endpoint in vpc.endpoints or ()
        for table in endpoint.get("RouteTableIds", ())
        if endpoint["ServiceName"].endswith(".s3")
    }
    tables = sorted({table for each in vpc.gateways for table in vpc.client_tables(each)} - covered)
    if tables and vpc.endpoints is not None:
        yield f"Add a free S3 gateway endpoint to {', '.join(tables)} first: S3's traffic then needs no NAT."


def describe_other_gateway(vpc: Vpc, gateway: Json) -> str:
    """Describe a public gateway that a cluster would not replace. It may well be in use."""
    name = gateway["NatGatewayId"]
    start = f"{name} costs ${current_cost(vpc, [gateway]):,.0f} a month, and no subnet's default route uses it."
    routes = ", ".join(f"{cidr} of {table}" for table, cidr in vpc.routes_to(gateway)) or "none"
    gigabytes = sum(to_gigabytes(each.gbits) for each in vpc.loads[name].values())
    return f"{start} Its routes: {routes}. Its traffic in the sample: {gigabytes:,.1f} GB."


def has_nat64(vpc: Vpc) -> bool:
    return any(cidr == NAT64_ROUTE for each in vpc.gateways if is_public(each) for _table, cidr in vpc.routes_to(each))


def ansible_settings(name: str, region: str, proposal: Proposal, nat64: bool) -> Iterator[str]:
    first, second, *_others = proposal.sites
    yield from ("---", f"provision_name: {name}", f"provision_region: {region}")
    yield f"provision_instance_type: {proposal.instance_type.name}"
    yield "provision_replace_default_routes: true  # a run gives the clients new addresses; remove this line afterwards"
    yield from ["provision_nat64: true"] * nat64
    if proposal.remote_clients:
        yield f"provision_shared_client_cidrs: [{', '.join(proposal.remote_clients)}]"
    if second.tables:
        yield "provision_hosts:"
        for key, site in zip("abcdefgh", proposal.sites):
            yield f"  - {{name: {key}, subnet_id: {site.subnet_id}, route_table_ids: [{', '.join(site.tables)}]}}"
        return
    yield from ("provision_failover: elastic_ip", f"provision_subnet_id: {first.subnet_id}")
    yield f"provision_route_table_ids: [{', '.join(first.tables)}]"
    if second.zone != first.zone:
        yield f"provision_hosts: [{{name: a}}, {{name: b, subnet_id: {second.subnet_id}}}]"


def terraform_settings(name: str, _region: str, proposal: Proposal, nat64: bool) -> Iterator[str]:
    first, second, *_others = proposal.sites
    is_single_az = not second.tables and second.zone == first.zone
    yield from (f'module "{name}" {{', '  source         = "./evernat/terraform"', f'  name           = "{name}"')
    yield f'  instance_types = ["{proposal.instance_type.name}"]'
    yield from ['  failover       = "elastic_ip"'] * is_single_az + ["  nat64          = true"] * nat64
    yield "  zones = {"
    for key, site in zip("abcdefgh", [first] if is_single_az else proposal.sites):
        tables = ", ".join(f'{table} = "{table}"' for table in site.tables)
        clients = f"route_tables = {{ {tables} }}" if tables else "standby = true"
        yield f'    {key} = {{ subnet_id = "{site.subnet_id}", {clients} }}'
    yield "  }"
    if proposal.remote_clients:
        yield f"  shared_client_cidrs = {json.dumps(proposal.remote_clients)}"
    yield "}"


SETTINGS = {"terraform": terraform_settings, "ansible": ansible_settings}


def format_lines(account: Account, vpc_ids: Sequence[str], tool: str) -> Iterator[str]:
    """Yield the whole output. Everything but the settings is a comment."""
    vpcs, free = account.vpcs(), account.free_elastic_ips()
    chosen = [each for each in vpcs if not vpc_ids or each.id in vpc_ids]
    for missing in sorted({*vpc_ids} - {each.id for each in vpcs}) if vpc_ids else [account.region] * (not vpcs):
        yield f"# {json.dumps(missing)[1:-1]} has no NAT gateway."
    for vpc in chosen:
        findings, proposal = report(account.with_loads(vpc), free, account.now)
        yield from (f"# {line}" for line in findings)
        if proposal:
            name = "nat" if len(vpcs) == 1 else f"nat-{vpc.id[-8:]}"
            yield from SETTINGS[tool](name, account.region, proposal, has_nat64(vpc))
            free = None if free is None else max(0, free - proposal.elastic_ips)
        yield ""
    notes = [*account.denied.values(), *(ASSUMPTIONS.splitlines() if chosen else ())]
    yield from (f"# {line}" for line in notes)


# --- AWS


class Account:
    """The read-only calls. `denied` has a note for each optional call that has failed."""

    def __init__(self, ec2: Any, cloudwatch: Any) -> None:
        self.ec2, self.cloudwatch, self.region = ec2, cloudwatch, ec2.meta.region_name
        self.denied: dict[str, str] = {}
        self.now = datetime.now(timezone.utc).replace(second=0, microsecond=0)

    def vpcs(self) -> list[Vpc]:
        """Return the VPCs that have NAT gateways, without their loads. Raises ClientError."""
        gateways = [each for each in self._list("describe_nat_gateways", "NatGateways") if each["State"] == "available"]
        if not gateways:
            return []
        subnets, tables = self._list("describe_subnets", "Subnets"), self._list("describe_route_tables", "RouteTables")
        endpoints = self._optional(self._list, "describe_vpc_endpoints", "VpcEndpoints")
        offers = self._offers()
        names = {
            vpc["VpcId"]: tag["Value"]
            for vpc in self._optional(self._list, "describe_vpcs", "Vpcs") or ()
            for tag in vpc.get("Tags", ())
            if tag["Key"] == "Name"
        }

        def of(vpc_id: str, resources: list[Json]) -> list[Json]:
            return [each for each in resources if each["VpcId"] == vpc_id]

        return [
            Vpc(key, names.get(key, ""), of(key, gateways), of(key, subnets), of(key, tables), endpoints, offers)
            for key in sorted({each["VpcId"] for each in gateways})
        ]

    def with_loads(self, vpc: Vpc) -> Vpc:
        """Return a copy with the traffic, which can be discarded before the next VPC's is read."""
        loads = {each["NatGatewayId"]: self._loads(vpc, each) for each in vpc.gateways if is_public(each)}
        return replace(vpc, loads=loads)

    def free_elastic_ips(self) -> int | None:
        quota = self._optional(self.ec2.describe_account_attributes, AttributeNames=["vpc-max-elastic-ips"])
        addresses = self._optional(self.ec2.describe_addresses)
        if not quota or not addresses:
            return None
        limit = int(quota["AccountAttributes"][0]["AttributeValues"][0]["AttributeValue"])
        return max(0, limit - count_against_quota(addresses["Addresses"]))

    def _offers(self) -> dict[str, set[str]] | None:
        wanted = [{"Name": "instance-type", "Values": [each.name for each in TYPES]}]
        found = self._optional(
            self._list, "describe_instance_type_offerings", "InstanceTypeOfferings",
            LocationType="availability-zone", Filters=wanted,
        )  # fmt: skip
        offers: dict[str, set[str]] = {}
        for each in found or ():
            offers.setdefault(each["Location"], set()).add(each["InstanceType"])
        return offers or None

    def _loads(self, vpc: Vpc, gateway: Json) -> dict[str, Load]:
        """Return a gateway's traffic by AZ. Without metrics for its AZs, a regional one's counts for the first."""
        if not is_regional(gateway):
            zones = (each["AvailabilityZone"] for each in vpc.subnets if each["SubnetId"] == gateway["SubnetId"])
            return {next(zones, ""): self._load(gateway)}
        listed = {each.get("AvailabilityZone", "") for each in gateway.get("NatGatewayAddresses", ())} - {""}
        names = sorted(listed) or vpc.zones_of(vpc.client_tables(gateway)) or [self.region]
        loads = {zone: self._load(gateway, AvailabilityZone=zone) for zone in names}
        return loads if any(any(each.gbits) for each in loads.values()) else {**loads, names[0]: self._load(gateway)}

    def _load(self, gateway: Json, **dimensions: str) -> Load:
        def series(metric: str, statistic: str, factor: float) -> array[float]:
            name = gateway["NatGatewayId"]
            return (
                self._optional(self._series, metric, statistic, factor, NatGatewayId=name, **dimensions) or new_series()
            )

        sent = series("BytesInFromSource", "Sum", BYTES_TO_GBITS)
        gbits = add_series(sent, series("BytesInFromDestination", "Sum", BYTES_TO_GBITS))
        closed = series("ConnectionAttemptCount", "Sum", CLOSED_SECONDS / PERIOD_SECONDS)
        connections = add_series(series("ActiveConnectionCount", "Maximum", 1), closed)
        return Load(gbits, connections, to_gigabytes(gbits) * MONTH_HOURS / sample_hours(gateway, self.now))

    def _series(self, name: str, statistic: str, factor: float, **dimensions: str) -> array[float]:
        listed = [{"Name": key, "Value": value} for key, value in dimensions.items()]
        metric = {"Namespace": "AWS/NATGateway", "MetricName": name, "Dimensions": listed}
        query = {"Id": "m", "MetricStat": {"Metric": metric, "Period": PERIOD_SECONDS, "Stat": statistic}}
        start, series = self.now - timedelta(days=DAYS), new_series()
        pages = self.cloudwatch.get_paginator("get_metric_data").paginate(
            MetricDataQueries=[query], StartTime=start, EndTime=self.now
        )
        for result in (each for page in pages for each in page["MetricDataResults"]):
            for moment, value in zip(result["Timestamps"], result["Values"]):
                minute = int((moment - start).total_seconds()) // PERIOD_SECONDS
                if 0 <= minute < MINUTES:
                    series[minute] = value * factor
        return series

    def _list(self, call: str, key: str, **parameters: Any) -> list[Json]:
        pages = self.ec2.get_paginator(call).paginate(**parameters, PaginationConfig={"PageSize": 100})
        return [each for page in pages for each in page.get(key, ())]

    def _optional(self, call: Any, *arguments: Any, **options: Any) -> Any:
        try:
            return call(*arguments, **options)
        except ClientError as error:
            name, code = error.operation_name, json.dumps(error.response["Error"].get("Code"))
            self.denied[name] = f"This report is incomplete, because {name} failed with {code}."
            return None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--region", default=os.environ.get("AWS_REGION"), help="default: that of your AWS profile or CloudShell"
    )
    parser.add_argument("--profile", help="an AWS profile")
    parser.add_argument("--vpc", action="append", default=[], metavar="ID", help="only this VPC; can be repeated")
    parser.add_argument("--tool", type=str.lower, choices=SETTINGS, default="terraform", help="default: terraform")
    options = parser.parse_args()
    try:
        session = boto3.Session(profile_name=options.profile, region_name=options.region)
        config = Config(retries={"mode": "standard"})
        account = Account(session.client("ec2", config=config), session.client("cloudwatch", config=config))
        for line in format_lines(account, [each.strip() for each in options.vpc], options.tool):
            print(line, flush=True)
    except (KeyboardInterrupt, BrokenPipeError):
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # or Python reports the pipe as it exits
        return 1
    except (BotoCoreError, ClientError, RuntimeError) as error:  # botocore raises the last for expired credentials
        fix = "Check --region and your credentials, which need ec2:Describe* and cloudwatch:GetMetricData."
        print(f"The account cannot be read: {error}\n{fix}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
