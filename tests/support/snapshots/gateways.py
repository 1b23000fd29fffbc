# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An emulated dual-stack VPC in three AZs, for the actions that move clients to and from NAT gateways."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from lab.account import make_account, make_subnet
from lab.aws import Aws, AwsSettings
from lab.hosts.wait import wait_until
from tests.support.snapshots.calls import Account
from tests.support.snapshots.migration import DEFAULT, Migration
from tests.support.snapshots.pairs import KEY, instance, lead_to_home

NAT64, SPOKES = "64:ff9b::/96", "172.16.0.0/12"
TOPOLOGIES = (
    "elastic_ip",
    *(pytest.param(each, marks=pytest.mark.slow) for each in ("floating_eni", "standby_elsewhere", "three_zones")),
)
GATEWAY_SECONDS, QUOTA = 0.1, 20


class Interruption(BaseException):
    """Ctrl-C, or a lost control node."""


class Gateways(Migration):
    """`calls_left` interrupts the action right after that many calls that change something."""

    calls_left: float = float("inf")

    def _answer(self, api: Any, operation: str, timeout: float, parameters: Any) -> Any:
        is_write = not (operation.startswith(("describe_", "get_", "list_")) or parameters.get("DryRun"))
        if self.calls_left <= 0:
            raise Interruption
        response = super()._answer(api, operation, timeout, parameters)
        self.calls_left -= is_write
        return response

    def begin(self) -> None:
        Account.begin(self)
        self.aws.settings.elastic_ip_quota = QUOTA
        self.vpc = make_account(self.ec2, self.aws.settings.zone, KEY, ["eu-west-1b", "eu-west-1c"], ipv6=True)
        self.tables = [zone.private_route_table_id for zone in self.vpc.zones]
        self.subnets = [zone.public_subnet_id for zone in self.vpc.zones]
        self.set(name="nat", replace_hosts=False, put_routes=False, nat64=True)

    def describe(self, topology: str) -> None:
        """Set the variables of a cluster for all three route tables."""
        self.topology = topology
        if topology == "three_zones":
            places = zip("abc", self.subnets, self.tables)
            self.set(
                hosts=[{"name": name, "subnet_id": each, "route_table_ids": [table]} for name, each, table in places]
            )
            return
        self.set(subnet_id=self.subnets[0], route_table_ids=self.tables)
        self.set(failover="floating_eni" if topology == "floating_eni" else "elastic_ip")
        if topology == "standby_elsewhere":
            self.set(hosts=[{"name": "a"}, {"name": "b", "subnet_id": self.subnets[1]}])

    @property
    def homes(self) -> dict[str, str]:
        return {name: name for name in {"three_zones": "abc", "floating_eni": ""}.get(self.topology, "a")}

    def start_nodes(self) -> None:
        """Do what the nodes of a new cluster do when they start."""
        if self.topology == "floating_eni":
            host = instance(self, "nat-a")
            self.ec2.attach_network_interface(NetworkInterfaceId=self.eni("nat"), InstanceId=host, DeviceIndex=1)
        for name in self.homes if not self.variables.get("provision_elastic_ips") else ():
            lead_to_home(self, f"nat-{name}")

    def build(self, topology: str) -> None:
        self.describe(topology)
        self.site()
        self.start_nodes()
        self.switch(**self.homes)

    def gateway(self, zone: int = 0, *tables: str) -> str:
        """Create a gateway of the user's, and route these tables to it."""
        address = self.ec2.allocate_address()["AllocationId"]
        made = self.ec2.create_nat_gateway(SubnetId=self.subnets[zone], AllocationId=address)["NatGateway"]
        self.wait_for_gateways()
        for table in tables:
            self.ec2.create_route(RouteTableId=table, NatGatewayId=made["NatGatewayId"], **DEFAULT)
        return made["NatGatewayId"]

    def delete_gateway(self, gateway_id: str) -> None:
        self.ec2.delete_nat_gateway(NatGatewayId=gateway_id)
        self.wait_for_gateways()

    def add_table(self, destination: str = "0.0.0.0/0", **target: str) -> str:
        """Create a subnet and a route table that the cluster's variables do not list."""
        cidr = f"10.0.{50 + len(self.tables)}.0/24"
        table = make_subnet(self.ec2, self.vpc.vpc_id, cidr, self.aws.settings.zone)[1]
        self.ec2.create_route(RouteTableId=table, DestinationCidrBlock=destination, **target)
        self.tables = [*self.tables, table]
        return table

    def add_spokes(self, *zones: int, destination: str = SPOKES) -> None:
        """Give these public subnets a route back to networks behind a transit gateway."""
        transit = self.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
        key = "DestinationPrefixListId" if destination.startswith("pl-") else "DestinationCidrBlock"
        for zone in zones:
            table = self.aws.snapshot().subnets[self.subnets[zone]].route_table_id
            self.ec2.create_route(RouteTableId=table, TransitGatewayId=transit, **{key: destination})

    def zones_in_use(self) -> list[int]:
        """Return the number of the AZ in which each table's gateway is."""
        found = self.gateways()
        return [self.subnets.index(found[each]["SubnetId"]) for each in self.targets()]

    def wait_for_gateways(self) -> None:
        def are_available() -> bool:
            return all(each["State"] == "available" for each in self.gateways().values())

        wait_until("no gateway is pending or being deleted", are_available, 60.0, lambda: str(self.gateways()))

    def gateways(self) -> dict[str, Any]:
        found = self.ec2.describe_nat_gateways()["NatGateways"]
        return {each["NatGatewayId"]: each for each in found if each["State"] not in ("deleted", "failed")}

    def elastic_ips(self) -> set[str]:
        return {each["PublicIp"] for each in self.ec2.describe_addresses()["Addresses"]}

    def targets(self, cidr: str = "0.0.0.0/0") -> list[str]:
        tables = self.aws.snapshot().route_tables
        return [
            next((each.target_id for each in tables[table].routes if each.cidr == cidr), "") for table in self.tables
        ]

    def public_addresses(self) -> list[str]:
        """Return the address that servers see from the clients of each table, or "" if they have no NAT."""
        on_enis = {
            each.get("NetworkInterfaceId"): each["PublicIp"] for each in self.ec2.describe_addresses()["Addresses"]
        }
        on_gateways = {
            key: each["NatGatewayAddresses"][0]["PublicIp"]
            for key, each in self.gateways().items()
            if each["State"] == "available"
        }
        return [{**on_enis, **on_gateways}.get(target, "") for target in self.targets()]

    def move(self, operation: str = "bypass", is_check: bool = False, **variables: Any) -> dict[str, Any]:
        before = dict(self.variables)
        self.variables.update(variables)
        try:
            return self.run("nat_gateway_move", is_check, operation=operation)
        finally:
            self.variables = before

    def moved(self, operation: str = "bypass", **variables: Any) -> dict[str, Any]:
        result = self.move(operation, **variables)
        assert not result.get("failed"), result["msg"]
        return result

    def refused_move(self, operation: str = "bypass", **variables: Any) -> str:
        mark = self.aws.calls.mark()
        result = self.move(operation, **variables)
        assert not self.aws.calls.mutating(mark)
        return result["msg"]

    def end_bypass(self) -> None:
        self.set(end_bypass=True)
        self.site()
        self.switch(**self.homes)
        self.set(end_bypass=False)


@pytest.fixture(scope="module")
def aws() -> Iterator[Aws]:
    with Aws(AwsSettings(unseen=(), nat_gateway_delay=GATEWAY_SECONDS)) as emulator:
        yield emulator


@pytest.fixture
def account(aws: Aws, monkeypatch: pytest.MonkeyPatch) -> Gateways:
    created = Gateways(aws, monkeypatch)
    created.begin()
    return created
