# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the full lifecycle of a per-zone cluster under client traffic, with the commands that a user runs."""

from __future__ import annotations

import json

import pytest

from lab.account import make_subnet
from tests.support.terraform.cluster import Clients, cluster_on_lab, dead_connections
from tests.support.terraform.deployment import WAITS
from tests.support.terraform.tofu import Failed

pytestmark = pytest.mark.usefixtures("installed")
BAD_VALUE = {"cluster_token": 5}


def problems(cluster, name):
    return {each["kind"] for each in cluster.status(name).get("troubles", [{"kind": "no answer"}])}


def running_token(cluster, instance_id):
    return int(cluster.run(instance_id, "corosync-cmapctl", "-g", "totem.token").split()[-1])


def add_subnet(lab, cidr, address, name):
    """Create a subnet with a route table and a client in the first AZ. Return the table."""
    subnet, table = make_subnet(lab.ec2, lab.account.vpc_id, cidr, lab.account.zones[0].name)
    lab.fabric.add_client(subnet, address, name)
    return table


def test_no_connection_dies_from_creation_to_destruction(tmp_path):
    with cluster_on_lab("tflife", tmp_path, zones=3) as cluster, Clients(cluster.lab) as clients:
        lab = cluster.lab
        first, second, third = (zone.client for zone in lab.account.zones)

        print("Create in two AZs. When apply ends, the NAT works.")
        zones = {"m": cluster.zone(0), "n": cluster.zone(1)}
        cluster.apply(zones=zones)
        assert [report["lifecycle"] for report in cluster.reports().values()] == ["InService"] * 2
        clients.add(first, second)

        print("Add a third AZ, whose key sorts first.")
        zones["c"] = cluster.zone(2)
        before = cluster.instances()
        cluster.apply(zones=zones)
        assert before.items() < cluster.instances().items()
        clients.add(third)

        print("Cut the power of an active instance. It replicates on the second port.")
        lab.power_cut(before["nat-n"])
        clients.wait_flowing()
        assert cluster.tofu.changes() == ""
        lab.power_on(before["nat-n"])
        cluster.wait_until("nat-n is back", lambda: not problems(cluster, "nat-n"))

        print("Add a route table at the front, for a subnet in a secondary CIDR block.")
        lab.ec2.associate_vpc_cidr_block(VpcId=lab.account.vpc_id, CidrBlock="100.64.0.0/16")
        table = add_subnet(lab, "100.64.1.0/24", "100.64.1.10", "pod")
        zones["m"]["route_tables"] = {"a-pods": table, **zones["m"]["route_tables"]}
        cluster.apply(zones=zones)
        clients.add("pod")

        print("Apply a bad value. It fails, says why, and harms nothing.")
        cluster.set(settings=BAD_VALUE)
        with pytest.raises(Failed, match="cluster_token"):
            cluster.tofu.apply()
        cluster.wait_until(
            "each instance reports the failure",
            lambda: all("change-failed" in problems(cluster, name) for name in cluster.instances()),
        )
        assert {address.endswith(WAITS) for address in cluster.tofu.planned()} == {True}

        print("Terminate an instance while the bad value is in the bucket, and no mirror can be reached.")
        cluster.wait_mirror_saved()
        lab.has_mirrors = False
        lab.ec2.terminate_instances(InstanceIds=[before["nat-m"]])
        cluster.wait_in_service(without=[before["nat-m"]])
        lab.has_mirrors = True
        clients.wait_flowing()
        cluster.apply(settings=None)
        assert not any("change-failed" in problems(cluster, name) for name in cluster.instances())

        print("Change a timer that all nodes share, although each instance configures only itself.")
        before = cluster.instances()
        cluster.apply(settings={"cluster_token": 1500})
        assert cluster.instances() == before
        assert [running_token(cluster, each) for each in before.values()] == [1500] * 3
        assert {name: problems(cluster, name) for name in before} == {name: set() for name in before}

        print("Change the instance type.")
        cluster.apply(instance_types=["t3.medium"])
        after = lab.ec2.describe_instances(InstanceIds=[*cluster.instances().values()])["Reservations"]
        assert [each["Instances"][0]["InstanceType"] for each in after] == ["t3.medium"] * 3
        assert {name: problems(cluster, name) for name in before} == {name: set() for name in before}

        records = clients.stop()
        assert dead_connections(records) == {}
        addresses = json.loads(cluster.tofu("output", "-json", "nat_public_ips"))  # of nat-c, nat-m and nat-n
        seen = [records[name].egress_addresses() for name in (third, first, second, "pod")]
        assert seen == [[address] for address in (*addresses, addresses[1])]

        print("Destroy.")
        cluster.destroy()
        assert cluster.leftovers() == {}
