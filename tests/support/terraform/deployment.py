# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A root module that calls the NAT module, in an emulated account whose instances do not boot."""

from __future__ import annotations

import functools
import json
import shutil
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab import ROOT, released
from lab.aws import Aws, AwsSettings, InterfaceRecord
from lab.aws.access import client
from tests.support.terraform.tofu import MODULE_DIRECTORIES, Tofu, tofu

RELEASED_MODULE = "3a49e224"
VPC_CIDR, SECONDARY_CIDR = "10.0.0.0/16", "100.64.0.0/16"
DEFAULT_ROUTE = "0.0.0.0/0"
PARALLEL = "-parallelism=40"  # the provider mostly waits
# The resources of waits.tf, which change with every revision.
WAITS = (
    "aws_cloudformation_stack.instances_ready[0]", "aws_cloudformation_stack.routes_ready[0]",
    "aws_s3_object.attempt[0]", "aws_s3_object.receipt[0]", "terraform_data.revision", "terraform_data.stacks",
    "terraform_data.routes_revision",
)  # fmt: skip


class Expression(str):
    """HCL that is written without quotes."""


def hcl(value: Any) -> str:
    """Return a Python value as an HCL expression."""
    if isinstance(value, Expression):
        return value
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{json.dumps(key)} = {hcl(each)}" for key, each in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(hcl, value)) + "]"
    return json.dumps(value, ensure_ascii=False).replace("${", "$${").replace("%{", "%%{")


def module_block(label: str, arguments: Mapping[str, Any]) -> str:
    lines = [f"  {name} = {hcl(value)}\n" for name, value in {"source": "../terraform", **arguments}.items()]
    return f'module "{label}" {{\n{"".join(lines)}}}\n'


@dataclass(frozen=True)
class Network:
    """A VPC with a secondary CIDR block. The subnets are spread over three AZs in turn."""

    vpc_id: str
    public: list[str]
    private: list[str]
    tables: list[str]  # one for each private subnet

    def zone(self, number: int, **more: Any) -> dict[str, Any]:
        """Return an entry of the input `zones`."""
        return {"subnet_id": self.public[number], "route_tables": {"private": self.tables[number]}, **more}

    def zones(self, keys: str) -> dict[str, Any]:
        """Return the input `zones`. The key "a" gets the first subnet, and so on."""
        return {key: self.zone(ord(key) - ord("a")) for key in keys}

    def lists(self, count: int) -> dict[str, Any]:
        return {"subnet_ids": self.public[:count], "route_table_ids": self.tables[:count]}


@dataclass(frozen=True)
class Plan:
    errors: list[str]
    warnings: list[str]
    actions: dict[str, str]  # by address within the root module, without the prefix `module.nat.`

    def of(self, *types: str) -> dict[str, str]:
        """Return the actions for some resource types. Fail if the plan has errors."""
        assert self.errors == []
        return {
            address: action for address, action in self.actions.items() if any(f"{each}." in address for each in types)
        }

    def destructive(self) -> set[str]:
        """Return what is replaced or deleted, other than wait conditions. Fail if the plan has errors."""
        assert self.errors == []
        return {
            address
            for address, action in self.actions.items()
            if action in ("replace", "delete") and not address.endswith(WAITS)
        }


class Deployment:
    def __init__(self, aws: Aws, endpoint: str, run: Tofu) -> None:
        self.aws, self.endpoint, self.tofu = aws, endpoint, run
        self.client = functools.cache(lambda service: client(service, endpoint, aws.settings.region))
        self.ec2 = self.client("ec2")
        self._modules: set[str] = set()

    # --- the configuration

    def write(self, extra: str = "", /, **modules: Mapping[str, Any]) -> None:
        """Write the root module: a call of the NAT module for each keyword, and further HCL."""
        blocks = [module_block(label, arguments) for label, arguments in modules.items()]
        self.tofu.folder.joinpath("main.tf").write_text("".join([*blocks, extra, "\n"]))
        if not modules.keys() <= self._modules:
            self.tofu("init", "-no-color")
            self._modules = {*modules}

    def use_module(self, commit: str | None = None) -> None:
        """Put a released version of the module in place, or by default this checkout's."""
        root = self.tofu.folder.parent
        for part in MODULE_DIRECTORIES:
            shutil.rmtree(root / part, ignore_errors=True)
        released.unpack(commit, root) if commit else _copy_module(root)

    def apply(self, *options: str, codes: tuple[int, ...] = (0,)) -> str:
        return self.tofu("apply", "-auto-approve", "-no-color", PARALLEL, *options, codes=codes)

    def destroy(self) -> str:
        return self.tofu("destroy", "-auto-approve", "-no-color", PARALLEL)

    def plan(self, refresh: bool = False) -> Plan:
        """Plan, by default from the state alone, which is faster. Data sources are read in both cases."""
        output = self.tofu("plan", "-json", f"-refresh={str(refresh).lower()}", PARALLEL, codes=(0, 1))
        messages = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        diagnostics = [each["diagnostic"] for each in messages if each["type"] == "diagnostic"]
        errors, warnings = (
            [f"{each['summary']}: {each['detail']}" for each in diagnostics if each["severity"] == severity]
            for severity in ("error", "warning")
        )
        changes = [each["change"] for each in messages if each["type"] == "planned_change"]
        actions = {each["resource"]["addr"].removeprefix("module.nat."): each["action"] for each in changes}
        return Plan(errors, warnings, {key: each for key, each in actions.items() if each not in ("read", "noop")})

    def state(self, label: str = "nat") -> dict[str, dict[str, Any]]:
        """Return the attributes of a module's resources by address, with the key `tainted` added."""
        found = {}
        for resource in json.loads(self.tofu.folder.joinpath("terraform.tfstate").read_text())["resources"]:
            if (resource.get("module"), resource["mode"]) == (f"module.{label}", "managed"):
                for each in resource["instances"]:
                    index = f"[{json.dumps(each['index_key'])}]" if "index_key" in each else ""
                    address = f"{resource['type']}.{resource['name']}{index}"
                    found[address] = {**each["attributes"], "tainted": each.get("status") == "tainted"}
        return found

    def configuration(self, label: str = "nat") -> dict[str, Any]:
        """Return pair.json, as the instances read it."""
        bucket = self.state(label)["aws_s3_bucket.pair"]["id"]
        return json.load(self.client("s3").get_object(Bucket=bucket, Key="pair.json")["Body"])

    # --- the account

    def create_network(self, public: int = 3, private: int = 4) -> Network:
        ec2 = self.ec2
        vpc_id = ec2.create_vpc(CidrBlock=VPC_CIDR)["Vpc"]["VpcId"]
        ec2.associate_vpc_cidr_block(VpcId=vpc_id, CidrBlock=SECONDARY_CIDR)
        gateway = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc_id)
        public_table, *tables = (
            ec2.create_route_table(VpcId=vpc_id)["RouteTable"]["RouteTableId"] for _ in range(private + 1)
        )
        ec2.create_route(RouteTableId=public_table, DestinationCidrBlock=DEFAULT_ROUTE, GatewayId=gateway)

        def subnet(number: int, first: int, table: str) -> str:
            zone = f"{self.aws.settings.region}{'abc'[number % 3]}"
            found = ec2.create_subnet(VpcId=vpc_id, CidrBlock=f"10.0.{first + number}.0/24", AvailabilityZone=zone)
            ec2.associate_route_table(SubnetId=found["Subnet"]["SubnetId"], RouteTableId=table)
            return str(found["Subnet"]["SubnetId"])

        return Network(
            vpc_id,
            [subnet(number, 0, public_table) for number in range(public)],
            [subnet(number, 100, table) for number, table in enumerate(tables)],
            tables,
        )

    def instances(self, label: str = "nat") -> dict[str, Any]:
        """Return the running instances of a cluster, by name."""
        state, groups, known = self.state(label), self.aws.groups(), self.aws.snapshot().instances
        names = [each["name"] for address, each in state.items() if address.startswith("aws_autoscaling_group.")]
        members = [known[each] for name in names for each in groups[name].instances]
        return {each.tags["Name"]: each for each in members if each.state == "running"}

    def interface(self, name: str, label: str = "nat") -> InterfaceRecord:
        """Return an ENI for client traffic."""
        return self.aws.snapshot().interfaces[self.state(label)[f'aws_network_interface.nat["{name}"]']["id"]]

    def routes(self) -> dict[str, str]:
        """Return the target of each default route that does not lead to an internet gateway, by route table."""
        return {
            table.id: route.target_id
            for table in self.aws.snapshot().route_tables.values()
            for route in table.routes
            if route.cidr == DEFAULT_ROUTE and not route.target_id.startswith("igw-")
        }

    def activate(self, service: str, on: str, label: str = "nat") -> None:
        """Move a zone's Elastic IP and routes to the instance `on`, as that instance does when it becomes active."""
        nodes = {each["name"]: each for each in self.configuration(label)["evernat_hosts"]["vars"]["cluster_nodes"]}
        interface, allocation = self.interface(on, label), nodes[service]["allocation_id"]
        if interface.attachment is None:
            instance = self.instances(label)[on]
            self.ec2.attach_network_interface(NetworkInterfaceId=interface.id, InstanceId=instance.id, DeviceIndex=1)
        self.ec2.associate_address(
            AllocationId=allocation, NetworkInterfaceId=interface.id, AllowReassociation=True,
            PrivateIpAddress=interface.private_ips[0 if service == on else 1],
        )  # fmt: skip
        self.ec2.create_tags(Resources=[allocation], Tags=[{"Key": "evernat:serves", "Value": on}])
        for table in nodes[service]["route_table_ids"]:
            self.ec2.replace_route(
                RouteTableId=table, DestinationCidrBlock=DEFAULT_ROUTE, NetworkInterfaceId=interface.id
            )

    def leftovers(self) -> dict[str, Any]:
        """Return all resources in the account of the types that the module creates."""
        found = self.aws.snapshot()
        groups = self.ec2.describe_security_groups()["SecurityGroups"]
        left = {
            "instances": [each.id for each in found.instances.values() if each.state != "terminated"],
            "interfaces": [*found.interfaces],
            "addresses": [each["AllocationId"] for each in self.ec2.describe_addresses()["Addresses"]],
            "launch templates": self.ec2.describe_launch_templates()["LaunchTemplates"],
            "security groups": [each["GroupName"] for each in groups if each["GroupName"] != "default"],
            "placement groups": self.ec2.describe_placement_groups()["PlacementGroups"],
            "routes": self.routes(),
            "groups": [*self.aws.groups()],
            "stacks": [*self.aws.stacks()],
            "buckets": self.client("s3").list_buckets()["Buckets"],
            "roles": self.client("iam").list_roles()["Roles"],
        }
        return {kind: each for kind, each in left.items() if each}


def _copy_module(folder: Path) -> None:
    """Copy only what the HCL interprets. No instance runs the collection, and packing it slows down each plan."""
    patterns = ("terraform/*.tf", "terraform/*.tftpl", "terraform/host/*.*", "roles/*/meta/argument_specs.yml")
    patterns += ("agent/**/aws/signature.py", "roles/monitoring/files/alarms.yml")
    for file in (file for pattern in patterns for file in ROOT.glob(pattern)):
        copy = folder / file.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)


@contextmanager
def deployment(folder: Path, **settings: Any) -> Iterator[Deployment]:
    """Yield an empty root module in an empty account. The keywords are those of AwsSettings."""
    _copy_module(folder)
    main = folder / "main"
    main.mkdir()
    with Aws(AwsSettings(**settings)) as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        with tofu(main, endpoint, aws.settings.region) as run:
            yield Deployment(aws, endpoint, run)
