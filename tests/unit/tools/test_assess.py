# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the assessment on a stand-in account whose replies have one item per page."""

from __future__ import annotations

import itertools
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import elastic_ips
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.topology import MAX_HOSTS
from botocore.exceptions import ClientError

from _evernat_core import dependents
from tools import assess

ROOT = Path(__file__).parents[3]
NOW, GIGABYTE = datetime.now(UTC), 2**30
KEYS = {
    "describe_nat_gateways": "NatGateways",
    "describe_subnets": "Subnets",
    "describe_route_tables": "RouteTables",
    "describe_vpc_endpoints": "VpcEndpoints",
    "describe_vpcs": "Vpcs",
    "describe_instance_type_offerings": "InstanceTypeOfferings",
}


class Aws:
    """EC2 and CloudWatch, with a public and a private subnet in each of three AZs."""

    meta = SimpleNamespace(region_name="eu-west-1")

    def __init__(self):
        self.items, self.metrics, self.denied = {key: [] for key in KEYS.values()}, {}, set()
        internet = [{"DestinationCidrBlock": "0.0.0.0/0", "GatewayId": "igw-1"}]
        self.add("RouteTables", RouteTableId="rtb-main", Associations=[{"Main": True}], Routes=internet)
        for zone in "abc":
            for each in assess.TYPES:
                self.add("InstanceTypeOfferings", Location=zone, InstanceType=each.name)
            for kind in ("public", "private"):
                self.add("Subnets", SubnetId=f"{kind}-{zone}", AvailabilityZone=zone)
            self.add(
                "RouteTables", RouteTableId=f"rtb-{zone}", Associations=[{"SubnetId": f"private-{zone}"}], Routes=[]
            )

    def add(self, key, **item):
        self.items[key].append({"VpcId": "vpc-1", **item})

    def gateway(self, zone, clients, gigabytes=(0.5,) * 1000, days=100, **more):
        """Add a gateway for these AZs' tables. `gigabytes` is its traffic in the last minutes."""
        name, age = f"nat-{zone}", NOW - timedelta(days=days)
        item = {"SubnetId": f"public-{zone}", "NatGatewayAddresses": [{"PublicIp": "192.0.2.1"}], **more}
        self.add("NatGateways", NatGatewayId=name, State="available", CreateTime=age, **item)
        for table in (each for each in self.items["RouteTables"] if each["RouteTableId"][4:] in [*clients]):
            table["Routes"].append({"DestinationCidrBlock": "0.0.0.0/0", "NatGatewayId": name})
        for metric in ("BytesInFromSource", "BytesInFromDestination"):
            self.metrics[metric, name] = [each * GIGABYTE / 2 for each in gigabytes]

    def get_paginator(self, call):
        return SimpleNamespace(paginate=lambda **options: self._pages(call, **options))

    def _pages(self, call, MetricDataQueries=(), **options):
        self._authorize(call)
        if call in KEYS:
            return [{KEYS[call]: [each]} for each in self.items[KEYS[call]]]
        metric = MetricDataQueries[0]["MetricStat"]["Metric"]
        values = self.metrics.get((metric["MetricName"], *(each["Value"] for each in metric["Dimensions"])), ())
        times = (NOW - timedelta(minutes=each) for each in itertools.count(1))
        return [{"MetricDataResults": [{"Timestamps": [at], "Values": [each]}]} for at, each in zip(times, values)]

    def describe_account_attributes(self, **options):
        return {"AccountAttributes": [{"AttributeValues": [{"AttributeValue": "5"}]}]}

    def describe_addresses(self):
        self._authorize("describe_addresses")
        return {"Addresses": [{} for _each in self.items["NatGateways"]]}

    def _authorize(self, call):
        if call in self.denied:
            raise ClientError({"Error": {"Code": "AccessDenied"}}, call)

    def output(self, *vpc_ids, tool="ansible"):
        account = assess.Account(self, self)
        account.now = NOW
        return "\n".join(assess.format_lines(account, vpc_ids, tool))

    def settings(self):
        return yaml.safe_load(self.output())


@pytest.fixture
def aws():
    return Aws()


def test_the_cost_agrees_with_the_example_of_the_pricing_page():
    """https://aws.amazon.com/vpc/pricing/ has one gateway for an hour, and 1 GB through it: $0.045 for each."""
    assert assess.gateway_cost(hours=1, gigabytes=1) == pytest.approx(0.09)


def test_the_prices_and_sizes_agree_with_the_manual():
    page, (smallest, *others) = (ROOT / "docs/planning.md").read_text(), assess.TYPES
    for number, name in enumerate(("One AZ", "Two AZs", "Three AZs"), 1):
        assert f"| {name} | ${assess.cluster_cost(smallest, number):.0f} |" in page
    for each in others:
        assert (
            f"| {each.gbits:g} Gbit/s | `{each.name}` | {each.connections:,} | ${assess.cluster_cost(each, 1):.0f} |"
            in page
        )


def test_three_gateways_become_a_ring_that_is_sized_for_a_failover(aws):
    for zone in "abc":
        aws.gateway(zone, zone)  # 0.07 Gbit/s each, and 1,086 GB a month
    output = aws.output()
    assert "Today: $256 a month for nat-a, nat-b, nat-c and 3,259 GB" in output
    assert "Cluster: $191 a month for 3 x c6a.large, multi-AZ.\n# Saving: $65 a month." in output
    assert "need 6 new Elastic IPs. Raise the quota L-0263D0A3 by 4." in output
    assert "in us-east-1, December 2026" in output
    assert aws.settings()["provision_hosts"][2] == {"name": "c", "subnet_id": "public-c", "route_table_ids": ["rtb-c"]}


@pytest.mark.parametrize(
    ("clients", "hosts"), [("a", None), ("ac", [{"name": "a"}, {"name": "b", "subnet_id": "public-c"}])]
)
def test_one_gateway_gets_a_standby_where_its_clients_are(aws, clients, hosts):
    aws.gateway("a", clients)
    settings = aws.settings()
    assert (settings["provision_instance_type"], settings.get("provision_hosts")) == ("t4g.small", hosts)


def test_a_young_gateway_is_extrapolated_from_its_own_age(aws):
    aws.gateway("a", "a", days=7)
    assert "2,173 GB" in aws.output()


@pytest.mark.parametrize(
    ("gigabytes", "connections", "reason"),
    [([0.001], 0, "a cluster would cost $37"), ([40] * 1000, 0, "cannot carry 5.7 Gbit/s"), ([1], 600000, "600,000")],
)
def test_keep_the_gateway(aws, gigabytes, connections, reason):
    aws.gateway("a", "a", gigabytes)
    aws.metrics["ActiveConnectionCount", "nat-a"] = [connections]
    assert (reason in aws.output().partition("Keep the gateway: ")[2], aws.settings()) == (True, None)


def test_no_gateways(aws):
    assert (aws.output(), aws.output("vpc-2")) == ("# eu-west-1 has no NAT gateway.", "# vpc-2 has no NAT gateway.")


def test_missing_metrics_and_denied_calls_are_named(aws):
    aws.gateway("a", "a", gigabytes=())
    assert "metrics are missing" in aws.output()
    aws.gateway("b", "b")
    aws.denied = {"get_metric_data", "describe_addresses", "describe_vpc_endpoints", "describe_vpcs"}
    output = aws.output()
    assert all(f"because {call} failed" in output for call in aws.denied)
    assert ("quota could not be read" in output, "S3" in output) == (True, False)
    aws.denied = {"describe_route_tables"}
    with pytest.raises(ClientError):
        aws.output()


def test_private_and_unused_gateways_are_left_out(aws):
    aws.gateway("a", "a")
    aws.gateway("b", "b", ConnectivityType="private")
    aws.gateway("c", "", gigabytes=())
    assert "Keep nat-b: it is a private gateway.\n# nat-c costs $36 a month, and no subnet" in aws.output()
    assert aws.settings()["provision_route_table_ids"] == ["rtb-a"]


@pytest.mark.parametrize("has_metrics_by_az", [True, False])
def test_a_regional_gateway_is_billed_for_each_az(aws, has_metrics_by_az):
    addresses = [{"PublicIp": "192.0.2.1", "AvailabilityZone": zone} for zone in "ab"]
    aws.gateway("r", "ab", SubnetId="", NatGatewayAddresses=addresses)
    if has_metrics_by_az:
        aws.metrics = {
            (*key, zone): [each / 2 for each in values] for key, values in aws.metrics.items() for zone in "ab"
        }
    assert "Today: $122 a month for nat-r and 1,086 GB" in aws.output()
    assert [each["subnet_id"] for each in aws.settings()["provision_hosts"]] == ["public-a", "public-b"]
    aws.items["RouteTables"][0]["Routes"].clear()
    assert "Keep the gateway: a cluster needs a public subnet" in aws.output()


def test_a_missing_s3_endpoint_and_other_routes_are_pointed_out(aws):
    aws.gateway("a", "ab")
    aws.add("VpcEndpoints", ServiceName="com.amazonaws.eu-west-1.s3", RouteTableIds=["rtb-a"])
    aws.items["RouteTables"][1]["Routes"] += [
        {"DestinationCidrBlock": "192.0.2.0/24", "NatGatewayId": "nat-a"},
        {"DestinationIpv6CidrBlock": "64:ff9b::/96", "NatGatewayId": "nat-a"},
    ]
    assert "S3 gateway endpoint to rtb-b first" in aws.output()
    assert "does not manage the route 192.0.2.0/24 of rtb-a" in aws.output()
    assert aws.settings()["provision_nat64"] is True


# --- The basis of the advice


@pytest.mark.parametrize(("days", "sample"), [(2 / 24, "2 hours"), (3, "3 days"), (100, "14 days")])
def test_the_sample_has_its_length_and_a_short_one_a_warning(aws, days, sample):
    aws.gateway("a", "a", [0] * 110 + [2] * 10, days)
    output = aws.output()
    assert f"Sample: the last {sample}, with 20 GB." in output
    assert ("too short for a reliable month: without traffic, you pay $36" in output) == (days < 7)


@pytest.mark.parametrize(("even", "minutes", "advice"), [(0.025, 1, "Keep the gateway"), (0.5, 90, "2 x c6a.large")])
def test_a_burst_that_decides_comes_with_the_cheaper_alternative(aws, even, minutes, advice):
    aws.gateway("a", "a", [1] * minutes + [even] * (assess.MINUTES - minutes))
    output = aws.output()
    assert advice in output
    assert f"$37 a month with t4g.small. Traffic exceeded its baseline of 0.128 Gbit/s for {minutes} minute" in output


def test_a_gateway_without_a_default_route_does_not_look_unused(aws):
    aws.gateway("a", "")
    aws.items["RouteTables"][1]["Routes"].append({"DestinationCidrBlock": "198.51.100.0/24", "NatGatewayId": "nat-a"})
    assert "Its routes: 198.51.100.0/24 of rtb-a. Its traffic in the sample: 500.0 GB." in aws.output()


def test_only_a_type_that_both_azs_offer_is_recommended(aws):
    aws.gateway("a", "ac", [3] * 3000)
    assert aws.settings()["provision_instance_type"] == "c6a.large"
    offers = aws.items["InstanceTypeOfferings"]
    offers.remove({"VpcId": "vpc-1", "Location": "c", "InstanceType": "c6a.large"})
    assert aws.settings()["provision_instance_type"] == "c6in.large"
    assert "Not offered in all of the cluster's AZs: c6a.large." in aws.output()
    offers[:] = [each for each in offers if each["Location"] != "c"]
    assert "Keep the gateway: its AZs offer none of" in aws.output()
    aws.denied = {"describe_instance_type_offerings"}
    assert "Check that your AZs offer the instance type" in aws.output()


def test_a_vpc_is_reported_before_the_next_one_is_read(aws):
    aws.gateway("a", "a")
    aws.gateway("b", "b", VpcId="vpc-2")
    account = assess.Account(aws, aws)
    lines = assess.format_lines(account, [], "ansible")
    assert next(lines) == "# vpc-1"
    aws.denied = {"get_metric_data"}
    assert any("because get_metric_data failed" in line for line in lines)


def test_the_copied_limits_agree_with_the_collection():
    assert assess.MAX_INSTANCES == MAX_HOSTS
    for pool, manager in itertools.product(({}, {"PublicIpv4Pool": "amazon"}, {"PublicIpv4Pool": "own"}), ("", "alb")):
        addresses = [{**pool, "ServiceManaged": manager}]
        expected = elastic_ips.count_against_quota(addresses)
        assert assess.count_against_quota(addresses) == expected


@pytest.mark.parametrize(
    ("options", "arguments", "message"),
    [(["-S"], [], "pip install boto3"), ([], ["--profile", "absent"], "(absent) could not be found")],
)
def test_a_failure_to_start_has_no_traceback(tmp_path, options, arguments, message):
    command = [sys.executable, *options, ROOT / "tools/assess.py", *arguments]
    environment = {"HOME": str(tmp_path), "AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": "http://127.0.0.1:1"}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120, check=False)
    assert (done.returncode, message in done.stderr, "Traceback" in done.stderr) == (1, True, False)


# --- Clients that do not simply follow their default route


def test_no_settings_if_a_table_uses_the_gateway_only_for_nat64(aws):
    aws.gateway("a", "a")
    aws.items["RouteTables"][2]["Routes"].append({"DestinationIpv6CidrBlock": "64:ff9b::/96", "NatGatewayId": "nat-a"})
    assert ("No settings: rtb-b uses nat-a only for NAT64" in aws.output(), aws.settings()) == (True, None)


@pytest.mark.parametrize("zones", ["a", "ab"])
def test_clients_behind_a_firewall_are_served_only_by_a_single_egress_ip(aws, zones):
    for zone in zones:
        aws.gateway(zone, zone)
    aws.items["RouteTables"][0]["Routes"].append({"DestinationCidrBlock": "10.0.8.0/24", "GatewayId": "vpce-1"})
    assert ("No settings: 10.0.8.0/24 can reach nat-a through a firewall" in aws.output()) == (zones == "ab")
    assert (aws.settings() is None) == (zones == "ab")


# --- Clients behind a transit gateway

SPOKES = {"DestinationCidrBlock": "172.16.0.0/12", "TransitGatewayId": "tgw-1"}
LOCAL = {"DestinationCidrBlock": "10.0.0.0/16", "GatewayId": "local"}
RETURN_ROUTES = [
    SPOKES,
    {"DestinationCidrBlock": "172.16.0.0/13", "TransitGatewayId": "tgw-1"},
    {"DestinationCidrBlock": "172.24.0.0/13", "CoreNetworkArn": "arn:core"},
    {"DestinationCidrBlock": "10.0.0.0/8", "TransitGatewayId": "tgw-1"},
    {"DestinationCidrBlock": "10.1.0.0/16", "TransitGatewayId": "tgw-1"},
    {"DestinationCidrBlock": "10.0.0.0/15", "TransitGatewayId": "tgw-1"},
    {"DestinationCidrBlock": "192.168.0.0/16", "TransitGatewayId": "tgw-1", "State": "blackhole"},
    {"DestinationCidrBlock": "192.168.1.0/24", "VpcPeeringConnectionId": "pcx-1"},
    {"DestinationCidrBlock": "192.168.2.0/24", "GatewayId": "vgw-1"},
    {"DestinationCidrBlock": "0.0.0.0/0", "TransitGatewayId": "tgw-1"},
    {"DestinationIpv6CidrBlock": "2001:db8::/32", "TransitGatewayId": "tgw-1"},
    {"DestinationPrefixListId": "pl-1", "TransitGatewayId": "tgw-1"},
    {"DestinationPrefixListId": "pl-2", "GatewayId": "vpce-1"},
]


def test_the_rules_for_remote_clients_agree_with_the_collection():
    singles = [{"Routes": [LOCAL, each]} for each in RETURN_ROUTES]
    doubles = [{"Routes": [LOCAL, *each]} for each in itertools.combinations(RETURN_ROUTES, 2)]
    for first, second in itertools.product(singles, doubles):
        assert assess.remote_clients([first, second]) == dependents.remote_clients([first, second])
        cidrs = [each for each in dependents.remote_clients([first]) if not each.startswith("pl-")]
        assert assess.without_return_route(cidrs, second) == dependents.without_return_route(cidrs, second)


@pytest.mark.parametrize("zones", ["a", "abc"])
def test_the_settings_of_an_egress_vpc_serve_its_spokes(aws, zones):
    for zone in zones:
        aws.gateway(zone, zone)
    assert "shared_client_cidrs" not in aws.output() + aws.output(tool="terraform")
    aws.items["RouteTables"][0]["Routes"] += [SPOKES, {**SPOKES, "DestinationCidrBlock": "192.168.0.0/16"}]
    assert aws.settings()["provision_shared_client_cidrs"] == ["172.16.0.0/12", "192.168.0.0/16"]
    assert '\n  shared_client_cidrs = ["172.16.0.0/12", "192.168.0.0/16"]\n' in aws.output(tool="terraform")


def test_a_private_tables_route_to_a_transit_gateway_adds_no_clients(aws):
    aws.gateway("a", "a")
    aws.items["RouteTables"][1]["Routes"].append(SPOKES)
    assert "provision_shared_client_cidrs" not in aws.settings()


def test_a_regional_gateway_has_its_return_routes_in_its_own_table(aws):
    aws.gateway("r", "a", SubnetId="", RouteTableId="rtb-edge")
    aws.add("RouteTables", RouteTableId="rtb-edge", Associations=[], Routes=[SPOKES])
    assert "No settings: public-a has no route back to 172.16.0.0/12" in aws.output()
    assert aws.settings() is None
    aws.items["RouteTables"][0]["Routes"].append(SPOKES)
    assert aws.settings()["provision_shared_client_cidrs"] == ["172.16.0.0/12"]


@pytest.mark.parametrize("tool", ["ansible", "terraform"])
def test_no_settings_if_the_standby_could_not_answer_the_spokes(aws, tool):
    aws.gateway("a", "ac")
    routes = [*aws.items["RouteTables"][0]["Routes"], SPOKES]
    aws.add("RouteTables", RouteTableId="rtb-public", Associations=[{"SubnetId": "public-a"}], Routes=routes)
    output = aws.output(tool=tool)
    assert "No settings: public-c has no route back to 172.16.0.0/12" in output
    assert all(line.startswith("#") for line in output.splitlines() if line)


@pytest.mark.parametrize("tool", ["ansible", "terraform"])
def test_no_settings_for_spokes_in_a_prefix_list(aws, tool):
    aws.gateway("a", "a")
    aws.items["RouteTables"][0]["Routes"].append({"DestinationPrefixListId": "pl-1", "TransitGatewayId": "tgw-1"})
    output = aws.output(tool=tool)
    assert "Saving: " in output
    assert "No settings: the prefix list pl-1" in output
    assert all(line.startswith("#") for line in output.splitlines() if line)
