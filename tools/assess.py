#!/usr/bin/env python3
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimate what evernat.aws would save on the NAT gateways of a Region, and print its settings for each VPC.

This file only reads, and needs only boto3, so it runs in CloudShell. Its output is valid HCL or YAML.
"""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from ipaddress import IPv4Network, collapse_addresses
from typing import Any, NamedTuple

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

Json = dict[str, Any]

# On-Demand prices in dollars. A test compares the results with the tables of docs/planning.md.
PRICE_REGION, PRICE_DATE = "us-east-1", "December 2026"
GATEWAY_HOUR, GATEWAY_GB, ADDRESS_HOUR, VOLUME_MONTH, CROSS_AZ_GB = 0.045, 0.045, 0.005, 0.64, 0.02
MONTH_HOURS, DAYS, PERIOD_SECONDS = 730, 14, 60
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
- The last {DAYS} days are typical. Bursts within a minute do not show.
- An instance sustains its baseline bandwidth, also for two AZs after a failover. EC2's packet limits are unmeasured.
- Traffic fills at most half of the conntrack table.
- Your time, and the optional alarms and CloudTrail events, are not counted."""


@dataclass
class Load:
    """Traffic by minute, and its monthly volume."""

    gbits: Counter[datetime] = field(default_factory=Counter)
    connections: Counter[datetime] = field(default_factory=Counter)
    gigabytes: float = 0.0

    def __add__(self, other: Load) -> Load:
        return Load(self.gbits + other.gbits, self.connections + other.connections, self.gigabytes + other.gigabytes)

    def peak(self) -> tuple[float, float]:
        return max(self.gbits.values(), default=0), max(self.connections.values(), default=0)


@dataclass
class Vpc:
    """What the account shows of a VPC. `loads` has each gateway's traffic by AZ. None means unreadable."""

    id: str
    name: str
    gateways: list[Json]
    subnets: list[Json]
    tables: list[Json]
    endpoints: list[Json] | None
    loads: dict[str, dict[str, Load]]

    def table_of(self, subnet: Json) -> Json:
        """Return the subnet's own route table, or else the main one."""
        tables = {
            "main" if association.get("Main") else association.get("SubnetId"): table
            for table in self.tables
            for association in table.get("Associations", ())
        }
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
    """The cluster for a VPC. Costs are monthly. `remote_clients` are the networks behind a transit gateway."""

    sites: list[Site]
    instance_type: InstanceType
    cost: float
    remote_clients: list[str]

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


def highest_load(sites: Sequence[Site]) -> tuple[float, float]:
    """Return the peaks of an instance that also carries its neighbor's clients."""
    peaks = [(site.load + sites[index - 1].load).peak() for index, site in enumerate(sites)]
    return max(each[0] for each in peaks), max(each[1] for each in peaks)


def propose(vpc: Vpc, gateways: Sequence[Json]) -> Proposal | str:
    """Return the cheapest cluster that carries the traffic, or why there is none."""
    placed = [place(vpc, each) for each in gateways]
    if not all(sites for sites, _crossing in placed):
        return "a cluster needs a public subnet. Create one in each AZ, and run this again"
    sites = sorted((site for each, _crossing in placed for site in each), key=lambda site: (site.zone, site.tables))
    egress_ips = len(sites)
    if egress_ips > MAX_INSTANCES:
        return f"a cluster replaces at most {MAX_INSTANCES} of them"
    sites += [standby_for(vpc, sites[0])] if egress_ips == 1 else []
    gbits, connections = highest_load(sites)
    chosen = next((each for each in TYPES if each.gbits >= gbits and each.connections >= 2 * connections), None)
    if not chosen:
        return f"one instance cannot carry {gbits:.1f} Gbit/s and {connections:,.0f} connections"
    crossing = sum(gigabytes for _sites, gigabytes in placed)
    cost = cluster_cost(chosen, egress_ips) + crossing * CROSS_AZ_GB
    return Proposal(sites, chosen, cost, remote_clients(map(vpc.table_of_gateway, gateways)))


def obstacles(vpc: Vpc, proposal: Proposal) -> Iterator[str]:
    """Yield why settings for this cluster would cut off clients behind a transit gateway."""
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


def report(vpc: Vpc, free_elastic_ips: int | None) -> tuple[list[str], Proposal | None]:
    """Return the findings for a VPC, and the cluster if it is worth deploying and serves all clients."""
    used = [each for each in vpc.gateways if vpc.client_tables(each)]
    loads = [load for each in used for load in vpc.loads[each["NatGatewayId"]].values()]
    total, now = sum(loads, Load()), current_cost(vpc, used)
    lines = [f"{vpc.id} {json.dumps(vpc.name)}" if vpc.name else vpc.id]  # the name cannot end the comment
    if not used:
        return [*lines, *remarks(vpc)], None
    traffic = f"{total.gigabytes:,.0f} GB, with peaks of {total.peak()[0]:.2f} Gbit/s" if total.gbits else "no traffic"
    lines.append(f"Today: ${now:,.0f} a month for {', '.join(each['NatGatewayId'] for each in used)} and {traffic}.")
    if not all(load.gbits for load in loads):
        lines.append("Some traffic metrics are missing or zero, so the cost and the instance type may be too low.")
    proposal = propose(vpc, used)
    if isinstance(proposal, Proposal) and proposal.cost < now:
        lines += describe(proposal, now)
        if found := [f"No settings: {each}." for each in obstacles(vpc, proposal)]:
            return [*lines, *found, *remarks(vpc)], None
        return [*lines, *describe_settings(proposal, free_elastic_ips), *remarks(vpc)], proposal
    reason = proposal if isinstance(proposal, str) else f"a cluster would cost ${proposal.cost:,.0f}"
    return [*lines, f"Keep the gateway{'s' * (len(used) > 1)}: {reason}.", *remarks(vpc)], None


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
            yield f"{name} costs ${current_cost(vpc, [gateway]):,.0f} a month, and no subnet's default route uses it."
        else:
            others = ((table, cidr) for table, cidr in routes if cidr not in (DEFAULT_ROUTE, NAT64_ROUTE))
            yield from (f"The cluster does not manage the route {cidr} of {table}." for table, cidr in others)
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
        findings, proposal = report(account.with_loads(vpc), free)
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
        names = {
            vpc["VpcId"]: tag["Value"]
            for vpc in self._optional(self._list, "describe_vpcs", "Vpcs") or ()
            for tag in vpc.get("Tags", ())
            if tag["Key"] == "Name"
        }

        def of(vpc_id: str, resources: list[Json]) -> list[Json]:
            return [each for each in resources if each["VpcId"] == vpc_id]

        return [
            Vpc(key, names.get(key, ""), of(key, gateways), of(key, subnets), of(key, tables), endpoints, {})
            for key in sorted({each["VpcId"] for each in gateways})
        ]

    def with_loads(self, vpc: Vpc) -> Vpc:
        vpc.loads = {each["NatGatewayId"]: self._loads(vpc, each) for each in vpc.gateways if is_public(each)}
        return vpc

    def free_elastic_ips(self) -> int | None:
        quota = self._optional(self.ec2.describe_account_attributes, AttributeNames=["vpc-max-elastic-ips"])
        addresses = self._optional(self.ec2.describe_addresses)
        if not quota or not addresses:
            return None
        counted = [each for each in addresses["Addresses"] if each.get("PublicIpv4Pool", "amazon") == "amazon"]
        return max(0, int(quota["AccountAttributes"][0]["AttributeValues"][0]["AttributeValue"]) - len(counted))

    def _loads(self, vpc: Vpc, gateway: Json) -> dict[str, Load]:
        """Return a gateway's traffic by AZ. Without metrics for its AZs, a regional one's counts for the first."""
        if not is_regional(gateway):
            zones = (each["AvailabilityZone"] for each in vpc.subnets if each["SubnetId"] == gateway["SubnetId"])
            return {next(zones, ""): self._load(gateway)}
        listed = {each.get("AvailabilityZone", "") for each in gateway.get("NatGatewayAddresses", ())} - {""}
        names = sorted(listed) or vpc.zones_of(vpc.client_tables(gateway)) or [self.region]
        loads = {zone: self._load(gateway, AvailabilityZone=zone) for zone in names}
        return loads if any(each.gbits for each in loads.values()) else {**loads, names[0]: self._load(gateway)}

    def _load(self, gateway: Json, **dimensions: str) -> Load:
        def series(metric: str, statistic: str, factor: float) -> Counter[datetime]:
            points = self._optional(self._metric, metric, statistic, NatGatewayId=gateway["NatGatewayId"], **dimensions)
            return Counter({time: value * factor for time, value in points or ()})

        to_gbits = 8 / PERIOD_SECONDS / 1e9
        gbits = series("BytesInFromSource", "Sum", to_gbits) + series("BytesInFromDestination", "Sum", to_gbits)
        closed = series("ConnectionAttemptCount", "Sum", CLOSED_SECONDS / PERIOD_SECONDS)
        age = min(timedelta(days=DAYS), max(self.now - gateway["CreateTime"], timedelta(hours=1)))
        gigabytes = sum(gbits.values()) / to_gbits / 2**30 * (timedelta(hours=MONTH_HOURS) / age)
        return Load(gbits, series("ActiveConnectionCount", "Maximum", 1) + closed, gigabytes)

    def _metric(self, name: str, statistic: str, **dimensions: str) -> list[tuple[datetime, float]]:
        listed = [{"Name": key, "Value": value} for key, value in dimensions.items()]
        metric = {"Namespace": "AWS/NATGateway", "MetricName": name, "Dimensions": listed}
        query = {"Id": "m", "MetricStat": {"Metric": metric, "Period": PERIOD_SECONDS, "Stat": statistic}}
        pages = self.cloudwatch.get_paginator("get_metric_data").paginate(
            MetricDataQueries=[query], StartTime=self.now - timedelta(days=DAYS), EndTime=self.now
        )
        results = (each for page in pages for each in page["MetricDataResults"])
        return [point for each in results for point in zip(each["Timestamps"], each["Values"])]

    def _list(self, call: str, key: str) -> list[Json]:
        pages = self.ec2.get_paginator(call).paginate(PaginationConfig={"PageSize": 100})
        return [each for page in pages for each in page[key]]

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
    parser.add_argument("--vpc", action="append", default=[], metavar="ID", help="only this VPC; can be repeated")
    parser.add_argument("--tool", type=str.lower, choices=SETTINGS, default="terraform", help="default: terraform")
    options = parser.parse_args()
    try:
        session, config = boto3.Session(region_name=options.region), Config(retries={"mode": "standard"})
        account = Account(session.client("ec2", config=config), session.client("cloudwatch", config=config))
        print(*format_lines(account, [each.strip() for each in options.vpc], options.tool), sep="\n")
    except (BotoCoreError, ClientError) as error:
        fix = "Check --region and your credentials, which need ec2:Describe* and cloudwatch:GetMetricData."
        print(f"The account cannot be read: {error}\n{fix}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
