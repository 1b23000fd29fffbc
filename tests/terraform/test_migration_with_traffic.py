# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documented migration from two NAT gateways, with real instances and packets."""

from __future__ import annotations

import json

import migration
import pytest
from cluster import Clients, cluster_on_lab

pytestmark = [pytest.mark.root, pytest.mark.usefixtures("installed")]
LONGEST_OUTAGE_MS = 30_000  # exchanging an egress IP restarts its service, on a busy machine
START = 'module "vpc" {\n  source = "../vpc"\n}\n'
# The gateways of terraform-aws-modules/vpc, at its resource addresses, in the VPC that the lab has created.
VPC_MODULE = """
variable "enable_nat_gateway" { default = true }
variable "create_private_nat_gateway_route" { default = true }

resource "aws_eip" "nat" {
  count  = var.enable_nat_gateway ? 2 : 0
  domain = "vpc"
}

resource "aws_nat_gateway" "this" {
  count         = length(aws_eip.nat)
  allocation_id = aws_eip.nat[count.index].id
  subnet_id     = local.subnets[count.index]
}

resource "aws_route" "private_nat_gateway" {
  count                  = var.create_private_nat_gateway_route ? length(aws_eip.nat) : 0
  route_table_id         = local.tables[count.index]
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = aws_nat_gateway.this[count.index].id
}

output "azs" { value = local.azs }
output "public_subnets" { value = local.subnets }
output "private_route_table_ids" { value = local.tables }
"""


def prepare(cluster):
    folder, zones = cluster.tofu.folder, cluster.lab.account.zones
    facts = {
        "azs": [zone.name for zone in zones],
        "subnets": [zone.public_subnet_id for zone in zones],
        "tables": [zone.private_route_table_id for zone in zones],
    }
    vpc = folder.parent / "vpc"
    vpc.mkdir()
    (vpc / "main.tf").write_text(VPC_MODULE)
    (vpc / "facts.tf.json").write_text(json.dumps({"locals": facts}))
    (folder / "main.tf.json").unlink()


def apply(cluster, steps):
    text = migration.configuration(START, steps, '  instance_types = ["t3.small"]')
    (cluster.tofu.folder / "main.tf").write_text(text.replace(migration.SOURCE, "../terraform"))
    cluster.tofu("init", "-no-color")
    cluster.tofu.apply()


def addresses_through(cluster, steps):
    """Apply a step under traffic. Return the public addresses that each zone's client has had, in order."""
    names = [zone.client for zone in cluster.lab.account.zones]
    with Clients(cluster.lab) as clients:
        clients.add(*names)
        apply(cluster, steps)
        records = clients.stop(connections_survive=False)
    for record in records.values():
        assert sum(outage.milliseconds for outage in record.outages) < LONGEST_OUTAGE_MS
    return [records[name].egress_addresses() for name in names]


def test_clients_have_nat_after_every_step(tmp_path):
    with cluster_on_lab("tfmigrate", tmp_path, zones=2) as cluster:
        prepare(cluster)
        apply(cluster, ())
        [first], [second] = addresses_through(cluster, migration.ADDED)

        switched = addresses_through(cluster, migration.SWITCHED)
        [own_first], [own_second] = ({*seen} - {first, second} for seen in switched)
        assert addresses_through(cluster, migration.REMOVED) == [[own_first], [own_second]]

        reused = addresses_through(cluster, migration.REUSED)
        assert [{*seen} for seen in reused] == [{own_first, first}, {own_second, second}]
        changes = cluster.tofu.changes()
        assert not changes, changes
        remaining = {each["PublicIp"] for each in cluster.lab.ec2.describe_addresses()["Addresses"]}
        assert remaining.isdisjoint({own_first, own_second})
