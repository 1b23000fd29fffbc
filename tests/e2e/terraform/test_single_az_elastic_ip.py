# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the recommended topology, from a released module's state to its removal. The tests run in order."""

from __future__ import annotations

import re

import pytest

from lab.vpc.fabric import OPERATOR_ADDRESS
from tests.support.terraform.cluster import RELEASED_WITH_ZONES, Clients, cluster_on_lab, dead_connections

pytestmark = pytest.mark.usefixtures("installed")


@pytest.fixture(scope="module")
def cluster(installed, tmp_path_factory):
    with cluster_on_lab("tfeip", tmp_path_factory.mktemp("module")) as cluster:
        cluster.set(zones={"a": cluster.zone(0)}, failover="elastic_ip")
        cluster.set(key_name=cluster.lab.account.key_name, ssh_cidrs=[OPERATOR_ADDRESS])
        cluster.use_module(RELEASED_WITH_ZONES)
        cluster.tofu.apply()
        yield cluster


@pytest.fixture
def clients(cluster):
    with Clients(cluster.lab) as clients:
        clients.add("client")
        yield clients


def test_an_upgrade_that_is_killed_and_repeated_replaces_nothing_and_loses_no_packet(cluster, clients):
    aws = cluster.lab.aws
    before, released_stacks, mark = cluster.identity(), {*aws.stacks()}, aws.calls.mark()

    def instances_have_read_the_wait():
        new = aws.stacks().keys() - released_stacks
        reads = [call for call in aws.calls.since(mark) if call.action == "DescribeStackResources"]
        return any(call.params["StackName"] in new for call in reads)

    cluster.use_module()
    cluster.tofu.kill_apply(instances_have_read_the_wait)
    [abandoned] = aws.stacks()
    cluster.apply()
    [record] = clients.stop().values()
    assert cluster.identity() == before
    assert (record.died(), record.outages) == ([], ())
    cluster.wait_until("the instances have deleted the abandoned stack", lambda: abandoned not in aws.stacks())
    for instance in cluster.lab.pair():
        assert "AnyAddressConnection" in cluster.run(instance, "cat", "/usr/local/lib/evernat-apply/bucket.py")


def test_a_new_cidr_block_of_the_vpc_gets_nat_without_apply(cluster, clients):
    lab, zone = cluster.lab, cluster.lab.account.zones[0]
    lab.ec2.associate_vpc_cidr_block(VpcId=lab.account.vpc_id, CidrBlock="100.64.0.0/16")
    subnet = lab.ec2.create_subnet(VpcId=lab.account.vpc_id, CidrBlock="100.64.1.0/24", AvailabilityZone=zone.name)
    lab.ec2.associate_route_table(SubnetId=subnet["Subnet"]["SubnetId"], RouteTableId=zone.private_route_table_id)
    lab.fabric.add_client(subnet["Subnet"]["SubnetId"], "100.64.1.10", "pod")
    cluster.wait_until(
        "the instances serve the block",
        lambda: all("100.64.0.0/16" in cluster.run(each, "cat", "/etc/evernat/inventory.json") for each in lab.pair()),
    )
    clients.add("pod")
    records = clients.stop()
    assert records["pod"].egress_addresses() == cluster.tofu.outputs()["nat_public_ips"]
    assert (dead_connections(records), records["client"].outages) == ({}, ())


def test_connections_survive_the_loss_and_replacement_of_the_active_instance(cluster, clients):
    lost, mark = cluster.instances()["nat-a"], cluster.lab.aws.calls.mark()
    cluster.lab.power_cut(lost)
    clients.wait_flowing()
    cluster.lab.ec2.terminate_instances(InstanceIds=[lost])
    cluster.wait_in_service(without=[lost])
    [record] = clients.stop().values()
    assert (record.died(), len(record.outages)) == ([], 1), record.outages
    replacement = cluster.lab.hosts[cluster.instances()["nat-a"]]
    assert "ens6: leased" not in replacement.journal(), "with the address of its ENI, it appears active to its peer"
    assert "cloudformation" not in {call.service for call in cluster.lab.aws.calls.since(mark)}


def test_apply_admits_the_new_block_to_the_security_group_and_loses_no_packet(cluster, clients):
    def is_reported():
        troubles = [trouble for node in cluster.instances() for trouble in cluster.status(node)["troubles"]]
        return any("100.64.0.0/16" in trouble["text"] for trouble in troubles)

    before = cluster.identity()
    cluster.wait_until("the drift check reports the block", is_reported)
    cluster.apply()
    cluster.wait_until("the warning has cleared", lambda: not is_reported())
    [record] = clients.stop().values()
    assert cluster.identity() == before
    assert (record.died(), record.outages) == ([], ())


def test_an_endpoint_without_a_scheme_fails_the_apply_and_loses_no_packet(cluster, clients):
    """In the CIB, it would stop NAT and both watchers. A replacement starts from the last settings that worked."""
    endpoint = "ec2.eu-west-1.amazonaws.com"
    active = cluster.instances()[cluster.status("nat-a")["services"][0]["holder"]]
    [standby] = [each for each in cluster.instances().values() if each != active]
    resources = cluster.run(active, "cibadmin", "--query", "--scope", "resources")

    cluster.set(settings={"cluster_endpoint": endpoint})
    output = " ".join(cluster.tofu("apply", "-auto-approve", "-no-color", codes=(1,)).split())
    assert f"cluster_endpoint: {endpoint} is not an http(s) URL" in output
    assert cluster.run(active, "cibadmin", "--query", "--scope", "resources") == resources

    cluster.lab.ec2.terminate_instances(InstanceIds=[standby])
    cluster.wait_in_service(without=[standby])
    cluster.apply(settings=None)
    [record] = clients.stop().values()
    assert (record.died(), record.outages) == ([], ())


def test_a_ban_fails_an_apply_until_it_is_cleared_and_ends_with_its_instance(cluster, clients):
    active = cluster.instances()[cluster.status("nat-a")["services"][0]["holder"]]
    [(name, standby)] = [each for each in cluster.instances().items() if each[1] != active]
    ban = ("crm_resource", "--resource", "eip-nat-a", "--ban", "--node", name)

    def is_banned():
        return "cli-ban-" in cluster.run(active, "cibadmin", "--query", "--scope", "constraints")

    cluster.run(active, *ban)
    cluster.set(settings={"cluster_stickiness": 2000})
    output = " ".join(cluster.tofu("apply", "-auto-approve", "-no-color", codes=(1,)).split())
    assert is_banned()
    cluster.run(active, *re.findall(r"Run `sudo (crm_resource [^`]*--clear[^`]*)`", output)[0].split())
    cluster.apply()

    cluster.run(active, *ban)
    cluster.lab.ec2.terminate_instances(InstanceIds=[standby])
    cluster.wait_in_service(without=[standby])
    assert not is_banned()
    [record] = clients.stop().values()
    assert (record.died(), record.outages) == ([], ())


def test_an_instance_that_a_trial_stops_and_starts_returns_to_service(cluster):
    """Auto Scaling runs the launch hook again when an instance leaves the Standby state."""
    cluster.install()
    cluster.run_stop_trial()


def test_destroy_leaves_nothing(cluster):
    cluster.destroy()
    assert cluster.leftovers() == {}
