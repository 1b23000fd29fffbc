# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that an allow list's test clients outlast an upgrade, a new subnet and the replacement of an instance."""

from __future__ import annotations

import pytest

from lab.released import RELEASES
from tests.support.e2e.names import lab_name
from tests.support.terraform.cluster import Clients, cluster_on_lab

LOWER = "10.0.0.128/25"


@pytest.mark.usefixtures("installed")
def test_a_replacement_keeps_the_test_clients_of_the_previous_release(tmp_path):
    with cluster_on_lab(lab_name("tfallow"), tmp_path, zones=2) as cluster:
        lab = cluster.lab
        zone = lab.account.zones[0]

        def listings():
            return [cluster.run(each, "evernat-router", "clients").split()[::2] for each in lab.pair()]

        cluster.use_module(RELEASES[-1])
        cluster.apply(zones={"a": cluster.zone(0), "b": cluster.zone(1)})
        first = {listing[0] for listing in listings()}
        identity = cluster.identity()
        with Clients(lab) as clients:
            clients.add(*(each.client for each in lab.account.zones))
            cluster.use_module()
            cluster.apply()
            records = clients.stop().values()
        assert [(record.died(), record.outages) for record in records] == [([], ())] * 2
        assert cluster.identity() == identity

        subnet = lab.ec2.create_subnet(VpcId=lab.account.vpc_id, CidrBlock=LOWER, AvailabilityZone=zone.name)["Subnet"]
        lab.ec2.associate_route_table(SubnetId=subnet["SubnetId"], RouteTableId=zone.private_route_table_id)
        cluster.wait_until("the instances serve the subnet", lambda: all(LOWER in each for each in listings()))
        assert {listing[0] for listing in listings()} == first == {"10.0.2.0/24"}

        lost = cluster.instances()["nat-a"]
        lab.ec2.terminate_instances(InstanceIds=[lost])
        cluster.wait_in_service(without=[lost])
        assert [(listing[0], LOWER in listing) for listing in listings()] == [("10.0.2.0/24", True)] * 2
