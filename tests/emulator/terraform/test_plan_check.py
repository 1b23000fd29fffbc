# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the plan check on the provider's own plans for a NAT instance and an ordinary server."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.terraform.deployment import deployment
from tests.support.terraform.tofu import copy_module

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
CHECK = "terraform plan -out=plan >/dev/null && terraform show -json plan | python3 evernat/terraform/check_plan.py"
SERVERS = """
resource "aws_instance" "nat" {
  ami               = local.image
  instance_type     = "t3.small" # nat
  subnet_id         = local.subnet
  source_dest_check = false
  tags              = { Team = "one" }
}

resource "aws_instance" "web" {
  ami           = local.image
  instance_type = "t3.small" # web
  subnet_id     = local.subnet
}

resource "aws_eip" "nat" {
  instance = aws_instance.nat.id
  tags     = { Team = "one" }
}

resource "aws_route" "private" {
  route_table_id         = local.table
  destination_cidr_block = "0.0.0.0/0"
  network_interface_id   = aws_instance.nat.primary_network_interface_id
}
"""
NEW_SERVER = """
resource "aws_instance" "new" {
  ami           = local.image
  instance_type = "t3.small"
  subnet_id     = local.subnet
}

resource "aws_eip" "new" {}

resource "aws_eip_association" "new" {
  allocation_id = aws_eip.new.id
  instance_id   = aws_instance.new.id
}
"""
RELAYED = """
resource "terraform_data" "address" {
  input = aws_eip.nat.id
}

resource "aws_eip_association" "relayed" {
  allocation_id = terraform_data.address.output
  instance_id   = aws_instance.web.id
}
"""


def test_only_changes_that_keep_the_nat_pass(tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        copy_module(root.tofu.folder / "evernat")
        net = root.create_network(public=1, private=1)
        image = root.ec2.describe_images()["Images"][0]["ImageId"]
        facts = f'locals {{\n  image = "{image}"\n  subnet = "{net.public[0]}"\n  table = "{net.tables[0]}"\n}}\n'
        main = root.tofu.folder / "main.tf"
        main.write_text(facts + SERVERS)
        root.tofu("init", "-no-color")
        root.tofu.apply()

        def check(text: str, code: int) -> str:
            main.write_text(facts + text)
            return root.tofu.shell(CHECK, codes=(code,))

        harmless = SERVERS.replace('"one"', '"two"').replace('"t3.small" # web', '"t3.large"') + NEW_SERVER
        assert "The plan keeps the egress IPs" in check(harmless, 0)
        assert "by the change of instance_type" in check(SERVERS.replace('"t3.small" # nat', '"t3.large"'), 1)
        assert "would lose aws_eip.nat" in check(SERVERS.replace("aws_instance.nat.id", "aws_instance.web.id"), 1)
        assert "first apply its source with -target" in check(SERVERS + NEW_SERVER + RELAYED, 1)
        root.tofu("apply", "-auto-approve", "-no-color", "-target=terraform_data.address")
        assert "could lose its address to aws_eip_association.relayed" in check(SERVERS + RELAYED, 1)
