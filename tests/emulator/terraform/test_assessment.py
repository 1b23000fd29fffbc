# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the assessment on an emulated account, and preview its settings with each tool."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml

from lab import ROOT
from lab.account import make_account
from lab.aws import Aws, AwsSettings, access
from lab.operator import BUNDLE, install_collection
from tests.support.emulator.emulated_site import Site
from tests.support.terraform.tofu import copy_module, tofu

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
SPOKES = ["10.0.0.0/8", "172.16.0.0/12"]  # the first includes the VPC
NAME = 'prod "${file("x")}" {{ 1 }} */\nprovision_name: evil\u2028x = 1'


def add_gateways(site: Site, gateways: int, zones: int) -> None:
    account = make_account(site.ec2, "eu-west-1a", site.public_key, ["eu-west-1b", "eu-west-1c"][: zones - 1])
    site.ec2.create_tags(Resources=[account.vpc_id], Tags=[{"Key": "Name", "Value": NAME}])
    for number, zone in enumerate(account.zones):
        if number < gateways:
            address = site.ec2.allocate_address()["AllocationId"]
            made = site.ec2.create_nat_gateway(SubnetId=zone.public_subnet_id, AllocationId=address)["NatGateway"]
            gateway, at = {"NatGatewayId": made["NatGatewayId"]}, datetime.now(UTC) - timedelta(minutes=5)
            site.ec2.get_waiter("nat_gateway_available").wait(WaiterConfig={"Delay": 1})
            dimensions = [{"Name": "NatGatewayId", "Value": made["NatGatewayId"]}]
            point = {"MetricName": "BytesInFromSource", "Dimensions": dimensions, "Timestamp": at, "Value": 4e8}
            site.client("cloudwatch").put_metric_data(Namespace="AWS/NATGateway", MetricData=[point])
        site.ec2.create_route(RouteTableId=zone.private_route_table_id, DestinationCidrBlock="0.0.0.0/0", **gateway)


def add_spokes(site: Site) -> None:
    transit = site.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
    for table in site.ec2.describe_route_tables()["RouteTables"]:
        if any(route.get("GatewayId", "").startswith("igw-") for route in table["Routes"]):
            for cidr in SPOKES:
                site.ec2.create_route(
                    RouteTableId=table["RouteTableId"], DestinationCidrBlock=cidr, TransitGatewayId=transit
                )


@pytest.mark.parametrize(("gateways", "zones"), [(1, 1), (1, 3), (3, 3)], ids=["one-az", "one-gateway", "three-azs"])
def test_it_only_reads_and_both_tools_accept_its_settings(tmp_path: Path, gateways: int, zones: int) -> None:
    for name in ("logs", "main"):
        (tmp_path / name).mkdir()
    install_collection(tmp_path / "collections", BUNDLE)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "key"], check=True)
    with Aws(AwsSettings(unseen=(), elastic_ip_quota=9)) as aws:
        site = Site(aws, tmp_path, (tmp_path / "key.pub").read_text())
        add_gateways(site, gateways, zones)
        has_spokes = zones > 1
        if has_spokes:
            add_spokes(site)
        mark = aws.calls.mark()
        environment = {**access.environment(site.endpoint, aws.settings.region), "AWS_EC2_METADATA_DISABLED": "true"}
        for tool, file in (("ansible", "pair.yml"), ("terraform", "main/main.tf")):
            command = [sys.executable, ROOT / "tools/assess.py", "--tool", tool]
            (tmp_path / file).write_bytes(subprocess.check_output(command, env=environment, timeout=300))
        assert all(call.action.startswith(("Describe", "Get")) for call in aws.calls.since(mark))
        print((tmp_path / "main/main.tf").read_text())
        for file in ("pair.yml", "main/main.tf"):
            found = re.findall(r"shared_client_cidrs(?::| =) (.+)", (tmp_path / file).read_text())
            assert [sorted(yaml.safe_load(each)) for each in found] == [SPOKES] * has_spokes

        checkip = json.dumps({"verify_egress_url": f"http://127.0.0.1:{site.egress.server_port}"})
        options = ("-e", f"@{tmp_path}/pair.yml", "-e", checkip)
        assert "instance nat-a" in site.operator.playbook("evernat.aws.site", "--check", *options, timeout=900).output

        copy_module(tmp_path / "main/evernat")
        with tofu(tmp_path / "main", site.endpoint, aws.settings.region) as run:
            run("init", "-no-color")
            assert run("plan", "-no-color").count("# module.nat.aws_route.") == zones
