# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each example and each block of the manual routes all private tables. test_module.py applies one of them."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest

from lab import ROOT
from lab.aws import Aws
from tests.support.terraform import migration
from tests.support.terraform.deployment import deployment
from tests.support.terraform.tofu import copy_example, copy_module, tofu

pytestmark = pytest.mark.usefixtures("installed")
EXAMPLES = sorted(each.parent.name for each in ROOT.glob("terraform/examples/*/main.tf"))
VARIABLES = {
    "company": [
        "-var=alarm_topic_arn=arn:aws:sns:eu-west-1:123456789012:pages",
        "-var=event_topic_arn=arn:aws:sns:eu-west-1:123456789012:events",
        "-var=kms_key_arn=arn:aws:kms:eu-west-1:123456789012:key/11111111-2222-3333-4444-555555555555",
        "-var=permissions_boundary_arn=arn:aws:iam::123456789012:policy/boundary",
    ]
}
ROUTES = {"company": 1, "standby": 1, "vpc": 1, "zones": 3}
PAGES = ("README.md", "docs/tutorials/terraform.md", "terraform/README.md")
EACH_LAYOUT = pytest.mark.parametrize("tables", [1, 3, 6], ids=["one table", "one for each AZ", "two for each AZ"])
MIGRATIONS = {
    ("cover", "several"): migration.VPC_WITH_GATEWAYS,
    ("cover", "several", "last", "tidy"): migration.VPC_WITH_GATEWAYS,
    ("add", "switch"): migration.VPC_WITH_GATEWAYS,
    ("add", "switch", "reuse"): migration.VPC_WITH_GATEWAYS,
    ("instance",): migration.VPC + migration.OLD_INSTANCE % "eni-0123456789abcdef0",
    ("hand_over", "one_zone"): migration.VPC + migration.OLD_CLUSTER,
    ("hand_over", "several_zones"): migration.VPC + migration.OLD_CLUSTER,
    ("leave_shared",): migration.VPC + migration.ONE_ADDRESS,
}


@pytest.mark.parametrize("name", EXAMPLES)
def test_an_example_plans_without_a_warning(name: str, tmp_path: Path) -> None:
    with Aws() as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        with tofu(copy_example(tmp_path, name), endpoint, aws.settings.region) as run:
            run("init", "-no-color")
            output = run("plan", "-no-color", *VARIABLES.get(name, ()))  # validates first
    assert "Warning:" not in output
    assert output.count("# module.nat.aws_route.") == ROUTES[name]


def vpc_module(tables: int) -> dict[str, object]:
    return {
        "source": "./vpc",
        "name": "example",
        "cidr": "10.0.0.0/16",
        "azs": migration.AZS,
        "public_subnets": [f"10.0.{number}.0/24" for number in range(3)],
        "private_subnets": [f"10.0.1{number}.0/24" for number in range(max(3, tables))],
        "single_nat_gateway": tables == 1,
    }


@EACH_LAYOUT
def test_each_block_routes_all_private_tables(tables: int, tmp_path: Path) -> None:
    files = [*PAGES, *(f"terraform/examples/{name}/main.tf" for name in EXAMPLES)]
    text = "".join((ROOT / file).read_text() for file in files).replace('"../.."', f'"{migration.SOURCE}"')
    usages = re.findall(r'^module "nat" \{\n.*?^\}\n', text, re.M | re.S)
    blocks = [block.replace('"nat"', f'"nat{number}"', 1) for number, block in enumerate(usages)]
    values = dict(each.removeprefix("-var=").split("=") for each in VARIABLES["company"])
    variables = re.findall(r'^variable "\w+" \{\n.*?^\}\n', text, re.M | re.S)
    tmp_path.joinpath("main.tf").write_text("".join([*variables, *blocks]))
    tmp_path.joinpath("terraform.tfvars.json").write_text(json.dumps(values))
    tmp_path.joinpath("vpc.tf.json").write_text(json.dumps({"module": {"vpc": vpc_module(tables)}}))
    copy_module((tmp_path / migration.SOURCE).parent)
    shutil.copytree(ROOT / "tests/support/terraform/vpc", tmp_path / "vpc")
    with Aws() as aws, tofu(tmp_path, "http://{}:{}".format(*aws.listen("127.0.0.1", 0)), aws.settings.region) as run:
        run("init", "-no-color")
        planned = run.planned()

    def counts(kind: str) -> list[int]:
        return [sum(each.startswith(f"module.nat{n}.{kind}.") for each in planned) for n in range(len(blocks))]

    assert counts("aws_route") == [tables] * len(blocks)
    # The figures of docs/planning.md: three Elastic IPs for one egress IP, otherwise two per AZ.
    assert counts("aws_eip") == [3, 3, 3, 6, 3, 3, 3, 6]


@pytest.mark.slow
@EACH_LAYOUT
def test_each_migration_routes_all_private_tables(tables: int, tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        net = root.create_network(public=3, private=tables)
        migration.write_stand_ins(tmp_path, net.public, net.tables)
        address = root.ec2.allocate_address(Domain="vpc")["PublicIp"]
        root.aws.settings.unseen_for = 0  # a first read can miss a new address, but the reader's is old
        for steps, start in MIGRATIONS.items():
            if tables == 1 and "several" in steps:  # one table has one gateway
                continue
            text = migration.configuration(start, steps).replace(migration.EGRESS_IP, address)
            root.tofu.folder.joinpath("main.tf").write_text(text.replace(migration.SOURCE, "../terraform"))
            root.tofu("init", "-no-color")
            assert sum("aws_route." in each for each in root.tofu.planned()) == tables, steps
