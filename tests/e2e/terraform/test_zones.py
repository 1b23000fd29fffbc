# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a per-zone cluster, from the released module to other layouts. The tests run in order."""

from __future__ import annotations

import pytest

from tests.support.terraform.cluster import RELEASED, Clients, cluster_on_lab, dead_connections

pytestmark = pytest.mark.usefixtures("installed")
NO_LISTS = dict.fromkeys(("subnet_ids", "route_table_ids", "client_cidrs"))


@pytest.fixture(scope="module")
def cluster(installed, tmp_path_factory):
    with cluster_on_lab("tfzones", tmp_path_factory.mktemp("module"), zones=3) as cluster:
        cluster.create_with(RELEASED, zones=2)
        yield cluster


@pytest.fixture
def clients(cluster):
    with Clients(cluster.lab) as clients:
        yield clients


def names(cluster, *numbers):
    return [cluster.lab.account.zones[number].client for number in numbers]


def outages(records):
    return {name: record.outages for name, record in records.items() if record.outages}


def test_the_upgrade_replaces_nothing_and_loses_no_packet(cluster, clients):
    clients.add(*names(cluster, 0, 1))
    before = cluster.identity()
    cluster.use_module()
    cluster.apply()
    records = clients.stop()
    assert cluster.identity() == before
    assert (dead_connections(records), outages(records)) == ({}, {})


def test_a_later_subnet_of_a_served_route_table_gets_nat_without_apply(cluster, clients):
    lab, zone = cluster.lab, cluster.lab.account.zones[1]
    subnet = lab.ec2.create_subnet(VpcId=lab.account.vpc_id, CidrBlock="10.0.50.0/24", AvailabilityZone=zone.name)
    lab.ec2.associate_route_table(SubnetId=subnet["Subnet"]["SubnetId"], RouteTableId=zone.private_route_table_id)
    lab.fabric.add_client(subnet["Subnet"]["SubnetId"], "10.0.50.10", "database")
    cluster.wait_until(
        "the instances serve the subnet",
        lambda: all("10.0.50.0/24" in cluster.run(each, "cat", "/etc/evernat/inventory.json") for each in lab.pair()),
    )
    clients.add("database")
    assert clients.stop()["database"].egress_addresses() == [cluster.tofu.outputs()["nat_public_ips"][1]]


def test_the_lists_become_zones_with_a_third_one_that_has_no_route_table(cluster, clients):
    clients.add(*names(cluster, 0, 1))
    cluster.tofu.folder.joinpath("moved.tf").write_text(
        "".join(
            f"moved {{\n  from = module.nat.aws_route.clients_of_zone[{number}]\n"
            f'  to = module.nat.aws_route.this["{key}/private"]\n}}\n'
            for number, key in enumerate("ab")
        )
    )
    cluster.apply(**NO_LISTS, zones={"a": cluster.zone(0), "b": cluster.zone(1), "c": cluster.zone(2, route_tables={})})
    records = clients.stop()
    assert (dead_connections(records), outages(records)) == ({}, {})


def test_the_first_zone_is_removed_without_a_lost_packet(cluster, clients):
    clients.add(*names(cluster, 1))
    cluster.tofu.folder.joinpath("moved.tf").unlink()
    cluster.apply(zones={"b": cluster.zone(1), "c": cluster.zone(2)})
    clients.add(*names(cluster, 2))
    records = clients.stop()
    assert (dead_connections(records), outages(records)) == ({}, {})
    assert len(cluster.lab.ec2.describe_addresses()["Addresses"]) == 4


def test_the_last_zone_gives_way_to_a_standby_in_the_same_subnet(cluster, clients):
    """The standby gets the node ID of the zone that was removed before."""
    clients.add(*names(cluster, 1))
    standby = {"subnet_id": cluster.zone(1)["subnet_id"], "standby": True}
    cluster.apply(zones={"b": cluster.zone(1), "spare": standby})
    records = clients.stop()
    assert (dead_connections(records), outages(records)) == ({}, {})


def test_connections_survive_a_failover_to_the_standby(cluster, clients):
    clients.add(*names(cluster, 1))
    cluster.lab.power_cut(cluster.instances()["nat-b"])
    assert dead_connections(clients.stop()) == {}
    assert cluster.tofu.changes() == ""


def test_destroy_after_a_failover_leaves_nothing(cluster):
    cluster.destroy()
    assert cluster.leftovers() == {}
