# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the migrations from and to NAT gateways with OpenTofu, by the manual's blocks and commands.

No instance boots here. The emulator completes the waits, and `Account` associates the addresses for the instances.
Set EVERNAT_VPC_MODULE to a checkout of terraform-aws-modules/vpc to test with that instead of the stand-in.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from lab import ROOT
from lab.aws import Aws, AwsSettings, Fault
from tests.support.terraform import migration
from tests.support.terraform.deployment import Deployment, deployment
from tests.support.terraform.tofu import copy_module, tofu

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
GATEWAY_SECONDS, POLL_SECONDS = 3.0, 0.2
START = """
module "vpc" {
  source             = "../vpc"
  name               = "example"
  cidr               = "10.0.0.0/16"
  azs                = %s
  public_subnets     = [for number in range(%d) : "10.0.${number}.0/24"]
  private_subnets    = [for number in range(%d) : "10.0.1${number}.0/24"]
  enable_nat_gateway = true
  single_nat_gateway = %s
}

output "vpc" {
  value = { tables = module.vpc.private_route_table_ids, addresses = module.vpc.nat_public_ips }
}
"""


class Account(Deployment):
    """A VPC with NAT gateways, whose root module is edited step by step."""

    nat_arguments = ""
    egress_ip = migration.EGRESS_IP

    def begin(self, zones: int, private_subnets: int, is_single: bool) -> None:
        self.start = START % (json.dumps(migration.AZS[:zones]), zones, private_subnets, json.dumps(is_single))
        self.steps: tuple[str, ...] = ()
        self.edit()
        self.apply()
        self.tables, self.original = (self.tofu.outputs()["vpc"][key] for key in ("tables", "addresses"))

    def edit(self, *steps: str) -> None:
        self.steps += steps
        text = migration.configuration(self.start, self.steps, self.nat_arguments)
        self.tofu.folder.joinpath("main.tf").write_text(text.replace(migration.EGRESS_IP, self.egress_ip))
        self.tofu("init", "-no-color")

    def step(self, name: str, check_options: str = "") -> set[str]:
        """Apply a step. Return each address that clients had meanwhile, and "" if some had no NAT."""
        self.edit(name)
        seen, is_done = set(), threading.Event()

        def watch() -> None:
            while not is_done.wait(POLL_SECONDS):
                if name not in (*migration.LEAVING, "left"):
                    self._take_addresses()
                seen.update(self.public_addresses())

        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            migration.apply_safely(self.tofu, name, check_options)
        finally:
            is_done.set()
            watcher.join()
        assert self.tofu.outputs()["vpc"]["addresses"] == self.original
        return seen | {*self.public_addresses()}

    def _take_addresses(self) -> None:
        """Start each egress IP on its own instance, as soon as the configuration names it."""
        s3, found = self.client("s3"), self.aws.snapshot()
        for bucket in (each["Name"] for each in s3.list_buckets()["Buckets"]):
            if s3.list_objects_v2(Bucket=bucket, Prefix="pair.json").get("Contents"):
                document = json.load(s3.get_object(Bucket=bucket, Key="pair.json")["Body"])
                for node in document["evernat_hosts"]["vars"]["cluster_nodes"]:
                    interface = found.interfaces[node["interface_id"]]
                    if "public_ip" in node and node["public_ip"] not in interface.public_ips.values():
                        target = {"NetworkInterfaceId": interface.id, "AllowReassociation": True}
                        self.ec2.associate_address(AllocationId=node["allocation_id"], **target)

    def public_addresses(self) -> list[str]:
        """Return the address that servers see from the clients of each table, or "" if they have no NAT."""
        found = self.aws.snapshot()
        enis = {key: each.interface_id for key, each in found.nat_gateways.items()}
        routes = (
            each for table in self.tables for each in found.route_tables[table].routes if each.cidr == "0.0.0.0/0"
        )
        targets = [found.interfaces.get(enis.get(each.target_id, each.target_id)) for each in routes]
        addresses = [next(iter(each.public_ips.values()), "") if each else "" for each in targets]
        return addresses + [""] * (len(self.tables) - len(addresses))

    def check(self, *steps: str) -> str:
        """Return why the plan check refuses these edits without moved blocks, and undo them."""
        before = self.steps
        self.edit(*steps)
        self.steps = before
        self.tofu.shell("rm -f moved.tf && terraform plan -out=plan")
        return self.tofu.shell(migration.commands("apply"), codes=(1,))

    def leave(self) -> None:
        """Go back to gateways, and check that only they remain."""
        assert "is in use" in self.check("leave")
        assert self.step("leave") <= {*self.original, ""}
        assert self.step("left") == {*self.original}
        assert self.public_addresses() == self.original
        assert self.tofu.changes() == ""
        assert self.leftovers().keys() == {"addresses", "interfaces", "routes"}
        assert len(self.leftovers()["addresses"]) == len(self.original)


@contextmanager
def account(folder: Path, quota: int) -> Iterator[Account]:
    main = folder / "main"
    copy_module((main / migration.SOURCE).parent)
    shutil.copytree(os.environ.get("EVERNAT_VPC_MODULE") or ROOT / "tests/support/terraform/vpc", folder / "vpc")
    with Aws(AwsSettings(nat_gateway_delay=GATEWAY_SECONDS, elastic_ip_quota=quota)) as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        with tofu(main, endpoint, aws.settings.region) as run:
            yield Account(aws, endpoint, run)


@pytest.mark.parametrize(("zones", "private_subnets"), [(3, 3), (2, 4)], ids=["three-azs", "more-subnets-than-azs"])
def test_from_several_gateways_and_back(tmp_path: Path, zones: int, private_subnets: int) -> None:
    with account(tmp_path, quota=private_subnets + zones) as root:
        root.begin(zones, private_subnets, is_single=False)
        original = root.original
        assert "would delete the route 0.0.0.0/0" in root.check("cover")
        assert root.step("cover") <= {*original}
        assert root.public_addresses() == [original[zones - 1]] * private_subnets
        assert root.step("several") <= {*original}
        assert root.step("last") <= {*original}
        assert root.public_addresses() == [original[number % zones] for number in range(private_subnets)]
        mark = root.aws.calls.mark()
        root.step("tidy")
        assert not root.aws.calls.mutating(mark)
        named = [each for each in root.ec2.describe_addresses()["Addresses"] if each["PublicIp"] in original]
        assert all(any(tag["Key"] == "Name" for tag in each["Tags"]) for each in named)
        root.leave()


@pytest.mark.parametrize("has_outage", [False, True], ids=["temporary-address", "outage"])
def test_from_one_gateway_and_back(tmp_path: Path, has_outage: bool) -> None:
    with account(tmp_path, quota=4) as root:
        root.begin(zones=2, private_subnets=2, is_single=True)
        [original] = root.original
        assert root.step("add") == {original}
        temporary = root.state()['aws_eip.nat["nat-a"]']["public_ip"]
        if not has_outage:
            assert root.step("switch") == {original, temporary}
        refusal = root.check("reuse")
        assert all(f"would release {each} permanently" in refusal for each in (original, temporary))
        assert ("or pass --outage" in refusal) == has_outage
        seen = root.step("reuse", f"--release {temporary}{' --outage' * has_outage}")
        assert seen == {original, "" if has_outage else temporary}
        assert root.public_addresses() == [original]
        if not has_outage:
            root.leave()


# --- Accounts that differ from the manual's

SPOKES = "172.16.0.0/12"


def add_foreign_table(root: Account, **target: str) -> str:
    """Add a subnet and its route table outside Terraform. Return the table's ID."""
    vpc_id = root.ec2.describe_route_tables(RouteTableIds=root.tables)["RouteTables"][0]["VpcId"]
    table = root.ec2.create_route_table(VpcId=vpc_id)["RouteTable"]["RouteTableId"]
    subnet = root.ec2.create_subnet(VpcId=vpc_id, CidrBlock="10.0.99.0/24")["Subnet"]["SubnetId"]
    root.ec2.associate_route_table(RouteTableId=table, SubnetId=subnet)
    root.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", **target)
    return str(table)


def refusal_of(root: Account, step: str, check_options: str = "") -> str:
    """Return why the manual's blocks refuse a step, check that they have changed nothing, and undo the edits."""
    before = root.steps
    root.edit(step)
    root.steps = before
    mark = root.aws.calls.mark()
    root.tofu.shell(migration.commands("plan"))
    block = migration.commands("leave_apply" if step in migration.LEAVING else "apply", check_options)
    output = root.tofu.shell(block, codes=(1,))
    assert not root.aws.calls.mutating(mark)
    return output


def test_one_address_and_two_tables_go_to_one_gateway(tmp_path: Path) -> None:
    with account(tmp_path, quota=3) as root:
        vpc = START % (json.dumps(migration.AZS[:2]), 2, 2, "false")
        root.start = vpc.partition("output")[0].replace("  enable_nat_gateway = true\n", "") + migration.ONE_ADDRESS
        root.steps = ()
        root.edit()
        root.apply()
        root.activate("nat-a", on="nat-b")
        root.tables = root.tofu.outputs()["vpc"]["tables"]
        root.original = root.tofu.outputs()["vpc"]["addresses"]
        kept = root.original * 2
        assert root.public_addresses() == kept
        assert 'Follow "With fewer addresses than route tables"' in refusal_of(root, "leave")

        standby = root.interface("nat-b")
        foreign = add_foreign_table(root, NetworkInterfaceId=standby.id)
        assert f"the route 0.0.0.0/0 of {foreign} would still lead to it" in refusal_of(root, "leave_shared")
        root.ec2.delete_route(RouteTableId=foreign, DestinationCidrBlock="0.0.0.0/0")

        print("AWS refuses the gateway, and the printed command returns the address.")
        fault = root.aws.faults.add(Fault("error", "CreateNatGateway", code="NatGatewayLimitExceeded"))
        output = root.tofu.shell(migration.commands("leave_apply"), codes=(1,))
        assert root.public_addresses() == ["", ""]
        [undo] = re.findall(r"^To undo: (.+)", output, re.M)
        root.tofu.shell(undo)
        assert root.public_addresses() == kept
        assert root.interface("nat-b").public_ips == standby.public_ips
        root.aws.faults.remove(fault)

        print("A failover takes the address back, so the gateway fails.")
        root.edit("leave_shared")
        root.tofu.shell(migration.commands("plan"))
        root.tofu.shell("terraform apply plan", codes=(1,))
        assert [each["State"] for each in root.ec2.describe_nat_gateways()["NatGateways"]] == ["failed"]

        assert root.step("leave_shared") <= {*kept, ""}
        assert root.public_addresses() == kept
        mark = root.aws.calls.mark()
        assert root.step("leave_shared") == {*kept}
        assert not root.aws.calls.mutating(mark)
        assert root.step("left") == {*kept}
        assert root.tofu.outputs()["vpc"]["tables"] == root.tables
        assert root.tofu.changes() == ""
        assert len(root.leftovers()["addresses"]) == 1


def test_the_way_in_keeps_spokes_and_foreign_tables(tmp_path: Path) -> None:
    with account(tmp_path, quota=4) as root:
        root.begin(zones=2, private_subnets=2, is_single=False)
        gateway = root.routes()[root.tables[0]]
        subnet = root.ec2.describe_nat_gateways(NatGatewayIds=[gateway])["NatGateways"][0]["SubnetId"]
        filters = [{"Name": "association.subnet-id", "Values": [subnet]}]
        [public] = root.ec2.describe_route_tables(Filters=filters)["RouteTables"]
        transit = root.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
        root.ec2.create_route(
            RouteTableId=public["RouteTableId"], DestinationCidrBlock=SPOKES, TransitGatewayId=transit
        )
        foreign = add_foreign_table(root, NatGatewayId=gateway)
        root.step("cover")

        refusal = refusal_of(root, "several", "--outage")
        assert f"the route 0.0.0.0/0 of {foreign} would still lead to it" in refusal
        assert f"Add it to shared_client_cidrs, or pass --ignore {SPOKES}" in refusal

        root.ec2.delete_route(RouteTableId=foreign, DestinationCidrBlock="0.0.0.0/0")
        root.nat_arguments = "  rollout_timeout = 0\n"
        assert "Remove rollout_timeout" in refusal_of(root, "several")
        root.nat_arguments = f'  shared_client_cidrs = ["{SPOKES}"]\n'
        assert root.step("several") <= {*root.original}
        assert root.configuration()["options"]["shared_client_cidrs"] == [SPOKES]


@pytest.mark.parametrize(
    ("step", "last", "new"),
    [("instance", "instance_gone", "nat"), ("one_zone", "old_gone", "egress")],
    ids=["instance", "cluster"],
)
def test_a_cutover_leaves_no_table_with_the_old_nat(tmp_path: Path, step: str, last: str, new: str) -> None:
    with deployment(tmp_path) as base:
        root = Account(base.aws, base.endpoint, base.tofu)
        copy_module(root.tofu.folder / "evernat")
        net = root.create_network(public=2, private=3)
        migration.write_stand_ins(tmp_path, net.public, net.tables[:2])
        old = root.ec2.create_network_interface(SubnetId=net.public[0])["NetworkInterface"]["NetworkInterfaceId"]
        root.start = migration.VPC + (migration.OLD_INSTANCE % old if step == "instance" else migration.OLD_CLUSTER)
        root.steps = ()
        root.edit()
        root.apply()
        if step == "instance":
            root.ec2.associate_address(AllocationId=root.tofu.outputs()["allocation_id"], NetworkInterfaceId=old)
        else:
            old = root.interface("nat").id
            root.egress_ip = root.state()['aws_eip.nat["nat"]']["public_ip"]
            root.steps = ("hand_over",)
        route = {"RouteTableId": net.tables[2], "DestinationCidrBlock": "198.51.100.0/24"}
        root.ec2.create_route(**route, NetworkInterfaceId=old)
        assert f"the route 198.51.100.0/24 of {net.tables[2]} would still lead to it" in refusal_of(root, step)

        root.ec2.delete_route(**route)
        root.edit(step)
        migration.apply_safely(root.tofu, step)
        root.activate(f"{new}-a", on=f"{new}-a", label=new)
        root.edit(last)
        migration.apply_safely(root.tofu, last)
        assert root.routes() == dict.fromkeys(net.tables[:2], root.interface(f"{new}-a", new).id)
