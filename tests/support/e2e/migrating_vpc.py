# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lab in which a user follows the manual's migrations with Ansible, under traffic."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from lab import migration
from lab.hosts.host import Host
from lab.lab import Delays, Lab, LabSettings
from lab.logs import save_logs
from lab.migration import Observation
from lab.pair import Pair
from tests.support.e2e.migration_manual import ADDRESS, GATEWAY, Manual
from tests.support.e2e.names import lab_name

DELAYS = Delays(api=0.05, detach=0.5, attach=0.5, link=0.2, reassign=1.0)
AWS_SECONDS = DELAYS.elastic_ip_injected_ms / 1000
GATEWAY_SECONDS = 8.0  # to create or delete a NAT gateway


class Vpc:
    """AZs with a client each, and the Elastic IP that the user wants to keep."""

    def __init__(self, lab: Lab) -> None:
        self.lab, self.manual = lab, Manual(lab)
        self.tables = [zone.private_route_table_id for zone in lab.account.zones]
        self.choose_address()

    def choose_address(self) -> None:
        allocated = self.lab.ec2.allocate_address(Domain="vpc")
        self.allocation_id = allocated["AllocationId"]
        self.address = self.manual.values[ADDRESS] = allocated["PublicIp"]

    def add_gateway(self, zone: int, tables: list[str]) -> str:
        """Create the gateway that the manual's examples have in this AZ, and return its address."""
        ec2, values = self.lab.ec2, self.manual.values
        address = ec2.allocate_address() if zone else {"AllocationId": self.allocation_id, "PublicIp": self.address}
        subnet = self.lab.account.zones[zone].public_subnet_id
        created = ec2.create_nat_gateway(SubnetId=subnet, AllocationId=address["AllocationId"])
        gateway = values[f"{GATEWAY[:-1]}{zone}"] = created["NatGateway"]["NatGatewayId"]
        ec2.get_waiter("nat_gateway_available").wait(NatGatewayIds=[gateway], WaiterConfig={"Delay": 1})
        for table in tables:
            ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NatGatewayId=gateway)
        values[f"{ADDRESS[:-1]}{7 + zone}"] = address["PublicIp"]
        return address["PublicIp"]

    def addresses(self) -> dict[str, Any]:
        return {each["PublicIp"]: each for each in self.lab.ec2.describe_addresses()["Addresses"]}

    def active(self) -> str:
        return str(self.addresses()[self.address]["InstanceId"])

    def is_active(self, node: str) -> bool:
        """Return whether the node has the Elastic IP. During a takeover, neither node has it for a moment."""
        return bool(self.addresses()[self.address].get("InstanceId") == node)

    def observe(self, label: str, step: Callable[[], object]) -> list[Observation]:
        seen = migration.observe(self.lab.fabric, [zone.client for zone in self.lab.account.zones], step)
        print(label, seen, flush=True)
        return [*seen.values()]

    def follow(self, step: str, quota: int, **settings: Any) -> list[Observation]:
        self.lab.aws.settings.elastic_ip_quota = quota
        return self.observe(step, lambda: self.manual.follow(step, **settings))

    def assert_failover_works(self) -> None:
        before = self.active()
        for each in self.observe("power cut", lambda: self.lab.power_cut(before)):
            assert (len(each.addresses), each.resets, each.dead_flows) == (1, 0, [])
        assert self.active() != before


@contextmanager
def vpc_on_lab(name: str, zones: int = 2, ipv6: bool = False) -> Iterator[Vpc]:
    with Lab(LabSettings(name=lab_name(name), zones=zones, delays=DELAYS, ipv6=ipv6)) as lab:
        lab.aws.settings.nat_gateway_delay = GATEWAY_SECONDS
        Pair(lab).install()
        yield Vpc(lab)
        save_logs(lab)


def journal(host: Host) -> str:
    return host.run(["journalctl", "--quiet", "--output=short-precise"], timeout=120).stdout


def assert_cutover(seen: list[Observation], *addresses: str) -> None:
    for each in seen:
        each.check(addresses, AWS_SECONDS)
        assert each.resets <= 1
