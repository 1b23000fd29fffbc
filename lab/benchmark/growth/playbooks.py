# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks `to_nat_gateways`, `finish_bypass` and `teardown`, and `evernat measure`, against the emulator."""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from lab.account import make_account, make_key
from lab.aws import ACCOUNT_ID, Aws, AwsSettings, access, backends
from lab.benchmark.growth.rows import Row, Sample, output_of, timed
from lab.operator import BUNDLE, Operator, install_collection

TABLES = (2, 20, 200)  # the last is AWS's default quota
OTHER_ROUTES = 10  # in each table
PLAYBOOKS = ("to_nat_gateways", "finish_bypass", "teardown")
MEASUREMENTS = ((1, 10), (10, 10), (100, 10), (1, 100))  # route tables, and the option --runs
DEFAULT_ROUTE = "0.0.0.0/0"
# The runs of `evernat measure --interrupt`, without Pacemaker and the pauses. Traffic follows the address at once.
MEASURE = """
import itertools, json, sys, types
sys.path[:0] = ["agent", "plugins/module_utils"]
from evernat.aws import ec2, http_client, signature
from evernat.cli.measure import command, eip
from evernat.resources.eip.client import Client
from evernat.state import directory
from evernat.util import lock
given = types.SimpleNamespace(**json.loads(sys.argv[1]))
directory.PATH = given.folder
lock.LOCK_FILE = given.folder + "/{}.lock"
keys = signature.Credentials(given.AWS_ACCESS_KEY_ID, given.AWS_SECRET_ACCESS_KEY, "")
api = ec2.Ec2(given.AWS_REGION, http_client.HttpClient(given.AWS_ENDPOINT_URL, "EC2"), lambda *_: keys)
measurement = eip.Measurement("", given, Client(api, given.allocation_id), itertools.cycle((False, True)).__next__)
measurement.dry_run()
runs = []
for _run in range(given.runs):
    runs.append(measurement.move_off_and_on())
    measurement.bring_back()
command.table(command.summary(runs, "", "", measurement.steps), measurement.steps)
"""


class Vpc:
    """An emulated VPC with a single-AZ Elastic IP cluster, whose instances do not boot."""

    def __init__(self, aws: Aws, folder: Path) -> None:
        self._aws = aws
        self._folder = folder
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        self._ec2 = access.client("ec2", endpoint, aws.settings.region)
        self._key = make_key(folder / "key")
        self._access = {**access.environment(endpoint, aws.settings.region), "AWS_EC2_METADATA_DISABLED": "true"}
        operator = Operator([], self._access, folder, self._key, folder)
        install_collection(operator.collections, BUNDLE)
        self._environment = ["env", "-i", *(f"{name}={value}" for name, value in operator.environment.items())]
        self._tables: list[str] = []

    def build(self) -> None:
        """Empty the account, and create the cluster without clients."""
        self._aws.reset()
        self._tables = []
        self._account = make_account(self._ec2, self._aws.settings.zone, self._key.with_suffix(".pub").read_text())
        output_of(*self._environment, *self._playbook(str(Path(__file__).with_suffix(".yml"))))
        named = [{"Name": "tag:Name", "Values": ["nat-a"]}]
        [self._interface] = self._ec2.describe_network_interfaces(Filters=named)["NetworkInterfaces"]
        [self._address] = self._ec2.describe_addresses(Filters=named)["Addresses"]
        self._interface_id = self._interface["NetworkInterfaceId"]
        self._ec2.associate_address(AllocationId=self._address["AllocationId"], NetworkInterfaceId=self._interface_id)

    def grow_to(self, tables: int) -> None:
        """Add client route tables, each with a subnet, an ENI and a security group. The API would be much slower."""
        backend = backends.ec2(self._aws.settings.region, ACCOUNT_ID)
        vpc_id = self._account.vpc_id
        transit_id = self._ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
        for number in range(len(self._tables), tables):
            subnet = backend.create_subnet(
                vpc_id, f"10.0.{10 + number}.0/24", availability_zone=self._aws.settings.zone
            )
            group = backend.create_security_group(f"app-{number}", "An application", vpc_id)
            backend.create_network_interface(subnet, f"10.0.{10 + number}.10", group_ids=[group.id])
            table_id = backend.create_route_table(vpc_id).id
            backend.associate_route_table(table_id, subnet_id=subnet.id)
            backend.create_route(table_id, DEFAULT_ROUTE, interface_id=self._interface_id)
            for network in range(OTHER_ROUTES):
                backend.create_route(table_id, f"172.16.{network}.0/24", transit_gateway_id=transit_id)
            self._tables.append(table_id)

    def return_routes(self) -> None:
        for table_id in self._tables:
            self._ec2.replace_route(
                RouteTableId=table_id, DestinationCidrBlock=DEFAULT_ROUTE, NetworkInterfaceId=self._interface_id
            )

    def play(self, name: str) -> tuple[Sample, int]:
        """Return the cost of a playbook, and its number of AWS calls."""
        return self._counted(*self._playbook(f"evernat.aws.{name}"))

    def run_measurement(self, tables: int, runs: int) -> tuple[Sample, int]:
        given: dict[str, Any] = {
            **self._access,
            "folder": str(self._folder),
            "allocation_id": self._address["AllocationId"],
            "interface_id": self._interface_id,
            "private_ip": self._interface["PrivateIpAddress"],
            "route_tables": self._tables[:tables],
            "runs": runs,
        }
        return self._counted(sys.executable, "-I", "-S", "-c", MEASURE, json.dumps(given))

    def _counted(self, *argv: str) -> tuple[Sample, int]:
        mark = self._aws.calls.mark()
        sample = timed(*argv, within=self._environment)
        return sample, len(self._aws.calls.since(mark))

    def _playbook(self, name: str) -> list[str]:
        variables = {
            "provision_name": "nat",
            "provision_failover": "elastic_ip",
            "provision_subnet_id": self._account.public_subnet_id,
            "provision_route_table_ids": [self._account.private_route_table_id],
            "provision_admin_cidrs": ["192.0.2.50/32"],
            "provision_key_name": self._account.key_name,
            "teardown_wait": 0,
        }
        return [str(Path(sys.executable).with_name("ansible-playbook")), name, "-e", json.dumps(variables)]


def measure(options: argparse.Namespace, folder: Path) -> Iterator[Row]:
    with Aws(AwsSettings(unseen=())) as aws:
        vpc = Vpc(aws, folder)
        exits = {tables: [_leave(vpc, tables) for _run in range(options.runs)] for tables in TABLES}
        for name in PLAYBOOKS:
            for tables, results in exits.items():
                yield _row(f"`{name}`", f"{tables} route tables", [each[name] for each in results])
        vpc.build()
        vpc.grow_to(max(tables for tables, _runs in MEASUREMENTS))
        for tables, runs in MEASUREMENTS:
            measured = [vpc.run_measurement(tables, runs) for _run in range(options.runs)]
            yield _row("`evernat measure`", f"{runs} runs, {tables} route table{'s' * (tables > 1)}", measured)


def _leave(vpc: Vpc, tables: int) -> dict[str, tuple[Sample, int]]:
    vpc.build()
    vpc.grow_to(tables)
    results = {name: vpc.play(name) for name in ("to_nat_gateways", "finish_bypass")}
    vpc.return_routes()  # so that teardown has to delete them
    return {**results, "teardown": vpc.play("teardown")}


def _row(interface: str, size: str, results: list[tuple[Sample, int]]) -> Row:
    calls = max(count for _sample, count in results)
    return Row(interface, f"{size}: {calls:,} AWS calls", [sample for sample, _count in results])
