# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Small plans in Terraform's JSON, and a folder with stub programs in which check_plan.py runs on them."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from lab import ROOT

DEFAULT, NAT64, VPC_CIDR = "0.0.0.0/0", "64:ff9b::/96", "10.0.0.0/16"
# The files `fail-*` make a command fail. `changes` records the commands that would change something.
TERRAFORM = """#!/bin/sh
[ -e "fail-$1" ] && exit 1
case $1 in
  show) [ -e "$3" ] && cat plan.json ;;
  plan) touch "${2#-out=}" ;;
  *) [ -e "$2" ] && echo "terraform $*" >>changes ;;
esac
"""
AWS = """#!/bin/sh
[ -e "fail-$2" ] && echo "An error occurred (ExpiredToken)." >&2 && exit 254
case $2 in
  describe-*) echo "$*" >>reads && cat tables.json ;;
  *) echo "aws $*" >>changes ;;
esac
"""


def change(address: str, *actions: str, before: Any = None, after: Any = None, **more: Any) -> dict:
    *module, kind, name = address.partition("[")[0].split(".")
    names = {"address": address, "module_address": ".".join(module), "type": kind, "name": name, "mode": "managed"}
    return {**names, "change": {"actions": [*actions], "before": before, "after": after}, **more}


def kept(address: str, **values: Any) -> dict:
    return change(address, "no-op", before=values, after=values)


def created(address: str, **values: Any) -> dict:
    return change(address, "create", after=values)


def deleted(address: str, **values: Any) -> dict:
    return change(address, "delete", before=values)


def route(table: str, target: str, destination: str = DEFAULT) -> dict:
    """Return the attributes of an aws_route. The targets "nat-" and "eni-" are known only after `apply`."""
    key = "destination_ipv6_cidr_block" if ":" in destination else "destination_cidr_block"
    values = {"route_table_id": table, key: destination, "nat_gateway_id": None, "network_interface_id": None}
    name = {"nat": "nat_gateway_id", "eni": "network_interface_id", "tgw": "transit_gateway_id"}[target[:3]]
    values[name] = target
    return {key: value for key, value in values.items() if value not in ("nat-", "eni-")}


def rerouted(address: str, source: str, target: str, table: str = "rtb-a") -> dict:
    after = route(table, target)
    if source.startswith("eni-") and not target.startswith("eni-"):
        after["network_interface_id"] = source  # as the provider plans it
    return change(address, "update", before=route(table, source), after=after)


def elastic_ip(holder: str = "", number: int = 1, **more: Any) -> dict:
    association = {"association_id": f"eipassoc-{number}", "network_interface": holder, "private_ip": "10.0.0.4"}
    values = {"id": f"eipalloc-{number}", "public_ip": f"192.0.2.{number}", **(association if holder else {}), **more}
    return kept(f"aws_eip.egress[{number - 1}]", **values)


def gateway(number: int) -> dict:
    """Return the attributes of an existing NAT gateway."""
    ids = {"allocation_id": f"eipalloc-{number}", "network_interface_id": f"eni-of-nat-{number}"}
    return {"id": f"nat-{number}", "subnet_id": f"subnet-{number}", "region": "eu-west-1", **ids}


def cluster(
    module: str = "module.nat",
    interface: str = "",
    *,
    subnet: str = "subnet-1",
    address: str = "eipalloc-1",
    clients: tuple[str, ...] | None = (),
    has_waits: bool = True,
) -> list[dict]:
    """Return a cluster without routes, which is new unless it has an interface. `clients=None` is unknown."""
    resource = kept if interface else created
    rule = {"protocol": "-1"} if clients is None else {"protocol": "-1", "cidr_blocks": [VPC_CIDR, *clients]}
    found = [
        resource(f"{module}.aws_s3_bucket.pair", region="eu-west-1"),
        resource(
            f'{module}.aws_network_interface.nat["a"]', subnet_id=subnet, **({"id": interface} if interface else {})
        ),
        resource(f"{module}.aws_security_group.nat", ingress=[rule]),
    ]
    if address:
        found.append(resource(f'{module}.terraform_data.external_ip["a"]', triggers_replace=address))
    if has_waits:
        found.append(resource(f"{module}.aws_cloudformation_stack.instances_ready[0]", name="wait"))
    return found


def leaving(*, gateways: int = 1, subnet: str = "subnet-1", holder: str = "eni-1", **options: Any) -> list[dict]:
    """Return step 1 of "To NAT gateways". Every gateway gets the one address, as in terraform-aws-modules/vpc."""
    return [
        *cluster(interface="eni-1", **{"has_waits": False, **options}),
        elastic_ip(holder),
        rerouted("module.vpc.aws_route.private_nat_gateway[0]", "eni-1", "nat-"),
        *(
            created(f"module.vpc.aws_nat_gateway.this[{number}]", allocation_id="eipalloc-1", subnet_id=subnet)
            for number in range(gateways)
        ),
    ]


def taking_over(**options: Any) -> list[dict]:
    """Return step 1 of "From another NAT instance"."""
    route_change = rerouted('module.nat.aws_route.this["a/a"]', "eni-old", "eni-")
    return [*cluster(**options), elastic_ip("eni-old", instance="i-old"), route_change]


def switching(**options: Any) -> list[dict]:
    """Return step 2 of "From one gateway"."""
    route_change = rerouted('module.nat.aws_route.this["a/a"]', "nat-1", "eni-1")
    old = kept("module.vpc.aws_nat_gateway.this[0]", **gateway(1))
    return [*cluster(interface="eni-1", address="", **options), old, route_change]


def table(table_id: str, subnet: str, routes: dict[str, str], vpc_id: str = "vpc-1") -> dict:
    """Return a route table as EC2 describes it. `routes` has each destination's target."""
    targets = {"nat": "NatGatewayId", "eni": "NetworkInterfaceId", "tgw": "TransitGatewayId"}
    listed = []
    for destination, target in {VPC_CIDR: "local", **routes}.items():
        key = "DestinationIpv6CidrBlock" if ":" in destination else "DestinationCidrBlock"
        if destination.startswith("pl-"):
            key = "DestinationPrefixListId"
        listed.append({key: destination, targets.get(target[:3], "GatewayId"): target})
    associations = [{"SubnetId": subnet}] if subnet else []
    return {"RouteTableId": table_id, "VpcId": vpc_id, "Routes": listed, "Associations": associations}


class Workspace:
    """A root module's folder. Its PATH has only stubs and a few basic programs, so nothing can reach AWS."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "evernat").symlink_to(ROOT)
        (folder / "python3").symlink_to(sys.executable)
        for name in ("cat", "rm", "touch", "xargs"):
            (folder / name).symlink_to(str(shutil.which(name)))
        for name, script in (("terraform", TERRAFORM), ("aws", AWS)):
            (folder / name).write_text(script)
            (folder / name).chmod(0o755)
        for name in ("plan", "changes", "reads"):
            (folder / name).touch()
        self.set_tables(table("rtb-a", "subnet-a", {}))

    def set_tables(self, *tables: dict) -> None:
        (self.folder / "tables.json").write_text(json.dumps({"RouteTables": tables}))

    def set_plan(self, changes: list[dict], **more: Any) -> None:
        """Write a plan whose state has each resource that exists before it."""
        state = [{"type": each["type"], "values": each["change"]["before"]} for each in changes]
        prior = {"values": {"root_module": {"resources": [each for each in state if each["values"]]}}}
        document = {"planned_values": {}, "prior_state": prior, "resource_changes": changes, **more}
        (self.folder / "plan.json").write_text(json.dumps(document))

    def fail(self, command: str) -> None:
        (self.folder / f"fail-{command}").touch()

    def lines(self, name: str) -> list[str]:
        return (self.folder / name).read_text().splitlines()

    def shell(self, script: str, shell: str = "bash") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [str(shutil.which(shell)), "-c", script], cwd=self.folder, env={"PATH": str(self.folder)},
            capture_output=True, text=True, timeout=120, check=False,
        )  # fmt: skip

    def check(self, changes: list[dict], options: str = "", **more: Any) -> subprocess.CompletedProcess[str]:
        self.set_plan(changes, **more)
        return self.shell(f"python3 evernat/terraform/check_plan.py {options} <plan.json")

    def refusal(self, changes: list[dict], options: str = "", **more: Any) -> str:
        """Return why the check refuses a plan, or an empty string if the plan passes."""
        done = self.check(changes, options, **more)
        assert (done.returncode, done.stderr.endswith("Do not apply this plan.\n")) in ((0, False), (1, True)), done
        return done.stderr if done.returncode else ""
