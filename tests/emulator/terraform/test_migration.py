# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the documented migration from a NAT gateway with OpenTofu. The tests run in order.

Two VPCs migrate in the same applies, because the provider mostly waits: one with a single gateway, and one with two.
No instance boots here. The emulator completes the waits, and `Vpc.start_instances` does the rest of their part.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from typing import Any

import pytest

from lab import ROOT
from lab.aws import Aws
from lab.aws.access import client
from lab.aws.calls import Call
from tests.support.terraform import migration
from tests.support.terraform.tofu import Tofu, copy_module, tofu

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
OPTIONS = ("-no-color", "-parallelism=60")
ROUTE_CALLS = ("CreateRoute", "ReplaceRoute", "DeleteRoute")
# For each VPC, the instance that becomes active on each ENI for client traffic.
ACTIVE = {
    "one_zone": {"nat": "nat-a"},
    "two_zones": {"nat-eu-west-1a": "nat-eu-west-1a", "nat-eu-west-1b": "nat-eu-west-1b"},
}
START = """
module "vpc" {
  source             = "../vpc"
  name               = "example"
  cidr               = "10.0.0.0/16"
  azs                = ["eu-west-1a", "eu-west-1b"]
  public_subnets     = ["10.0.1.0/24", "10.0.2.0/24"]
  private_subnets    = ["10.0.11.0/24", "10.0.12.0/24"]
  enable_nat_gateway = true
  single_nat_gateway = SINGLE
}

output "vpc" {
  value = { id = module.vpc.vpc_id, tables = module.vpc.private_route_table_ids, addresses = module.vpc.nat_ids }
}
"""


def where(**values: str) -> list[dict[str, Any]]:
    """Return EC2 filters for the keywords vpc, owner and name."""
    names = {"vpc": "vpc-id", "owner": "tag:evernat:owner", "name": "tag:Name"}
    return [{"Name": names[key], "Values": [value]} for key, value in values.items()]


class Vpc:
    """One of the VPCs, created with its NAT gateways."""

    def __init__(self, aws: Aws, ec2: Any, active: dict[str, str], output: dict[str, Any]) -> None:
        self._aws, self._ec2, self._active, self._id = aws, ec2, active, output["id"]
        self.tables: list[str] = output["tables"]
        self.gateway_addresses: list[str] = output["addresses"]
        self.gateways = self.targets()
        self.owner = ""
        self.interfaces: list[str] = []
        assert len(self.gateways) == len(active)

    def start_instances(self) -> None:
        """Attach the ENIs for client traffic, and with several zones associate the egress IPs."""
        ec2 = self._ec2
        for name, host in self._active.items():
            [eni] = ec2.describe_network_interfaces(Filters=where(vpc=self._id, name=name))["NetworkInterfaces"]
            self.owner = next(tag["Value"] for tag in eni["TagSet"] if tag["Key"] == "evernat:owner")
            self.interfaces.append(eni["NetworkInterfaceId"])
            target = {"NetworkInterfaceId": eni["NetworkInterfaceId"]}
            [found] = ec2.describe_instances(Filters=where(owner=self.owner, name=host))["Reservations"]
            ec2.attach_network_interface(InstanceId=found["Instances"][0]["InstanceId"], DeviceIndex=1, **target)
            if len(self._active) > 1:
                [address] = ec2.describe_addresses(Filters=where(owner=self.owner, name=name))["Addresses"]
                ec2.associate_address(AllocationId=address["AllocationId"], **target)
        self._aws.settle()

    def targets(self) -> list[str]:
        """Return the target of each private route table's default route. Fail if one is missing or a blackhole."""
        tables = self._aws.snapshot().route_tables
        routes = [route for table in self.tables for route in tables[table].routes if route.cidr == "0.0.0.0/0"]
        assert [route.state for route in routes] == ["active"] * len(self.tables)
        return [route.target_id for route in routes]

    def changes(self, calls: list[Call]) -> list[str]:
        """Return this VPC's route changes and its cluster's waits, in order."""
        return [
            call.action
            for call in calls
            if (call.action in ROUTE_CALLS and call.params["RouteTableId"] in self.tables)
            or (call.action == "CreateStack" and call.params["StackName"].startswith(self.owner))
        ]


class Account:
    """A root module with a child module for each VPC. Each child holds the documented configuration."""

    def __init__(self, aws: Aws, endpoint: str, run: Tofu) -> None:
        self._aws, self._tofu, self._ec2 = aws, run, client("ec2", endpoint, aws.settings.region)
        root = [f'module "{n}" {{ source = "./{n}" }}\noutput "{n}" {{ value = module.{n}.vpc }}\n' for n in ACTIVE]
        run.folder.joinpath("main.tf").write_text("".join(root))
        self.write(())
        run("apply", "-auto-approve", *OPTIONS)
        outputs = run.outputs()
        self.vpcs = [Vpc(aws, self._ec2, active, outputs[name]) for name, active in ACTIVE.items()]
        self.lapses: list[tuple[str, str]] = []  # in the last apply: a table without NAT, and the call that caused it

    def write(self, steps: tuple[str, ...]) -> None:
        for name, active in ACTIVE.items():
            start = START.replace("SINGLE", str(len(active) == 1).lower())
            text = migration.configuration(start, steps, migration.FLOATING_ENI if len(active) == 1 else "")
            self._tofu.folder.joinpath(name, "main.tf").write_text(text)
        self._tofu("init", "-no-color")

    def apply(self, steps: tuple[str, ...]) -> list[Call]:
        """Apply a step, and record in `lapses` what its calls did to the NAT. Return those that changed something."""
        self.write(steps)
        routes, addresses, mark = self._routes(), self._addresses(), self._aws.calls.mark()
        self._tofu("apply", "-auto-approve", *OPTIONS)
        self._aws.settle()
        calls = [call for call in self._aws.calls.since(mark) if call.mutates]
        lapses: dict[str, str] = {}
        for call in calls:
            replay(call, routes, addresses)
            lapses = {**{table: call.action for table, target in routes.items() if target not in addresses}, **lapses}
        self.lapses = list(lapses.items())
        assert routes == self._routes()
        assert {each for each in routes.values() if each in addresses} == {*routes.values()} & {*self._addresses()}
        return calls

    def plan(self, code: int = 0) -> str:
        """Plan, and by default fail unless the plan is empty."""
        return self._tofu("plan", "-detailed-exitcode", *OPTIONS, codes=(code,))

    def holders(self, allocation_ids: list[str]) -> list[str]:
        """Return the ENI of each Elastic IP, or an empty string. Fail if one has been released."""
        found = {each["AllocationId"]: each for each in self._ec2.describe_addresses()["Addresses"]}
        return [found[each].get("NetworkInterfaceId", "") for each in allocation_ids]

    def _routes(self) -> dict[str, str]:
        return {table: target for vpc in self.vpcs for table, target in zip(vpc.tables, vpc.targets(), strict=True)}

    def _addresses(self) -> dict[str, str]:
        """Return the ENIs and gateways that have a public address, each ENI with the ID of the association."""
        addresses = self._ec2.describe_addresses()["Addresses"]
        gateways = self._ec2.describe_nat_gateways()["NatGateways"]
        return {
            **{each["NetworkInterfaceId"]: each["AssociationId"] for each in addresses if each.get("AssociationId")},
            **{each["NatGatewayId"]: "" for each in gateways if each["State"] == "available"},
        }


def replay(call: Call, routes: dict[str, str], addresses: dict[str, str]) -> None:
    """Update the route targets and the public addresses for one call."""
    target = call.params.get("NetworkInterfaceId") or call.params.get("NatGatewayId", "")
    if call.action in ROUTE_CALLS:
        routes[call.params["RouteTableId"]] = target
    elif call.action in ("DeleteNatGateway", "DeleteNetworkInterface"):
        addresses.pop(target, None)
    elif call.action == "AssociateAddress":
        addresses[target] = ""  # it displaces the previous association
    elif call.action == "DisassociateAddress":
        for each in [each for each, association in addresses.items() if association == call.params["AssociationId"]]:
            del addresses[each]


def actions(calls: list[Call], *names: str) -> list[str]:
    return [call.action for call in calls if call.action in names]


@pytest.fixture(scope="module")
def account(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Account]:
    folder = tmp_path_factory.mktemp("migration")
    for name in ACTIVE:
        copy_module((folder / name / migration.SOURCE).parent)
    shutil.copytree(ROOT / "tests/support/terraform/vpc", folder / "vpc")
    with Aws() as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        with tofu(folder, endpoint, aws.settings.region) as run:
            yield Account(aws, endpoint, run)


def test_adding_the_cluster_changes_no_route(account: Account) -> None:
    calls = account.apply(migration.ADDED)
    for vpc in account.vpcs:
        vpc.start_instances()
    assert (actions(calls, *ROUTE_CALLS), account.lapses) == ([], [])
    account.plan()


def test_each_route_is_replaced_once_between_the_two_waits(account: Account) -> None:
    calls = account.apply(migration.SWITCHED)
    assert account.lapses == []
    for vpc in account.vpcs:
        assert vpc.changes(calls) == ["CreateStack", *["ReplaceRoute"] * len(vpc.tables), "CreateStack"]
        assert vpc.targets() == vpc.interfaces
    account.plan()


def test_the_way_back_replaces_each_route_once(account: Account) -> None:
    calls = account.apply(migration.SWITCHED_BACK)
    assert (actions(calls, *ROUTE_CALLS), account.lapses) == (["ReplaceRoute"] * 3, [])
    assert [vpc.targets() for vpc in account.vpcs] == [vpc.gateways for vpc in account.vpcs]
    account.plan()


def test_the_routes_can_be_switched_again(account: Account) -> None:
    calls = account.apply(migration.SWITCHED)
    assert (actions(calls, *ROUTE_CALLS), account.lapses) == (["ReplaceRoute"] * 3, [])
    assert [vpc.targets() for vpc in account.vpcs] == [vpc.interfaces for vpc in account.vpcs]


def test_plan_refuses_an_elastic_ip_that_a_gateway_still_uses(account: Account) -> None:
    account.write(migration.REUSED)
    output = " ".join(account.plan(code=1).split())
    for address in (each for vpc in account.vpcs for each in vpc.gateway_addresses):
        assert f"({address}) is in use by another resource, such as a NAT gateway" in output


def test_removing_the_gateways_keeps_routes_and_elastic_ips(account: Account) -> None:
    calls = account.apply(migration.REMOVED)
    assert actions(calls, "DeleteNatGateway", "ReleaseAddress", *ROUTE_CALLS) == ["DeleteNatGateway"] * 3
    assert account.lapses == []
    assert [account.holders(vpc.gateway_addresses) for vpc in account.vpcs] == [[""], ["", ""]]
    account.plan()


def test_the_cluster_takes_the_elastic_ips_of_the_gateways(account: Account) -> None:
    one_zone, two_zones = account.vpcs
    calls = account.apply(migration.REUSED)
    assert actions(calls, "ReleaseAddress", *ROUTE_CALLS) == ["ReleaseAddress"] * 3
    assert account.holders(one_zone.gateway_addresses) == one_zone.interfaces
    # With several zones, the instances swap the addresses during the first wait. Until then they need the old ones.
    waits = [call for call in calls if call.action == "CreateStack" and two_zones.owner in call.params["StackName"]]
    old = [call for call in calls if call.action == "ReleaseAddress"]
    assert sum(call.monotonic > waits[0].monotonic for call in old) >= len(two_zones.tables)
    account.plan()


def test_the_floating_eni_has_a_public_address_throughout_the_swap(account: Account) -> None:
    assert [lapse for lapse in account.lapses if lapse[0] in account.vpcs[0].tables] == []
