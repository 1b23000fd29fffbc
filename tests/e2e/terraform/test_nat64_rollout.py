# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test NAT64 on the recommended topology, with instances that configure themselves. The tests run in order."""

from __future__ import annotations

import pytest

from lab.services import Services
from tests.support.e2e.dead_addresses import add_dead_addresses, assert_dead_address_is_first
from tests.support.terraform.cluster import Clients, cluster_on_lab, dead_connections

pytestmark = pytest.mark.usefixtures("installed")


@pytest.fixture(scope="module")
def cluster(installed, tmp_path_factory):
    with cluster_on_lab("tf64", tmp_path_factory.mktemp("module"), ipv6=True) as cluster:
        add_dead_addresses(cluster.lab)
        cluster.set(zones={"a": cluster.zone(0)}, failover="elastic_ip")
        cluster.tofu.apply()
        yield cluster


@pytest.fixture
def clients(cluster):
    with Clients(cluster.lab) as clients:
        clients.add("client")
        yield clients


def routes(cluster):
    table = cluster.lab.aws.snapshot().route_tables[cluster.lab.account.private_route_table_id]
    return {route.cidr: route.target_id for route in table.routes}


def test_connections_survive_a_power_cut_despite_dead_addresses(cluster, clients):
    assert_dead_address_is_first(cluster.lab)
    cluster.lab.power_cut(cluster.instances()["nat-a"])
    [record] = clients.stop().values()
    assert (record.died(), len(record.outages)) == ([], 1), record.outages
    assert record.egress_addresses() == cluster.tofu.outputs()["nat_public_ips"]
    Services(cluster).bring_home()


def test_enabling_serves_ipv6_clients_and_disturbs_no_ipv4_client(cluster, clients):
    instances, before = cluster.instances(), routes(cluster)
    cluster.apply(nat64=True)
    clients.add("client6")
    records = clients.stop()
    assert (cluster.instances(), routes(cluster)) == (instances, {**before, "64:ff9b::/96": before["0.0.0.0/0"]})
    assert records["client6"].egress_addresses() == cluster.tofu.outputs()["nat_public_ips"]
    assert (dead_connections(records), records["client"].outages) == ({}, ())


def test_connections_survive_a_failover_and_the_failback_to_a_replacement(cluster, clients):
    clients.add("client6")
    lost, before = cluster.instances()["nat-a"], routes(cluster)
    cluster.lab.power_cut(lost)
    clients.wait_flowing()
    cluster.lab.ec2.terminate_instances(InstanceIds=[lost])
    cluster.wait_in_service(without=[lost])
    cluster.run(cluster.instances()["nat-a"], "evernat", "move", "nat-a", "--service", "nat-a")
    assert (dead_connections(clients.stop()), routes(cluster)) == ({}, before)


def test_disabling_removes_the_route_and_the_translator(cluster, clients):
    cluster.apply(nat64=False)
    [record] = clients.stop().values()
    assert (record.died(), record.outages) == ([], ())
    assert "64:ff9b::/96" not in routes(cluster)
    for instance in cluster.instances().values():
        assert "evernat-nat64" not in cluster.run(instance, "systemctl", "list-unit-files", "evernat*")


def test_destroy_leaves_nothing(cluster):
    cluster.destroy()
    assert cluster.leftovers() == {}
    assert routes(cluster)["::/0"].startswith("eigw-")
