# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test `configure` on a hand-built floating ENI cluster, from the first preview to another ENI.

The tests share one lab and run in order.
"""

from __future__ import annotations

import dataclasses
import json
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from lab.account import PRIVATE_CIDR
from lab.aws.faults import Fault
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.operator import PlaybookRun
from tests.support.e2e import article, existing_objects
from tests.support.e2e.connections import ALL, wait_until_recovered
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest

pytestmark = pytest.mark.slow

OTHER_ADDRESS = "10.0.1.101"
FEATURES = {
    "cluster_maintenance_window": "Sun 03:00",
    "cluster_nat64": True,
    "monitoring_exporters": ["node", "hacluster"],
    "monitoring_webhook_url": "https://hooks.example.com/nat",
    "router_client_ipv6_cidrs": ["2001:db8:0:2::/64"],
    "router_egress": {"mode": "enforce", "allow": ["example.com"]},
    "router_nat64": True,
}


class HandBuilt(PairUnderTest):
    """The user's resources, and their inventory."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.existing = article.make(lab)
        self.inventory = lab.state / "existing.yml"

    def configure(self, *options: str, check: bool = True, **variables: object) -> PlaybookRun:
        self.inventory.write_text(self.existing.inventory(self.lab))
        arguments = ("-i", str(self.inventory), "-e", json.dumps(variables), *options)
        return self.lab.operator.playbook("evernat.aws.configure", *arguments, check=check)

    def run_roles(self, roles: list[str], **variables: object) -> PlaybookRun:
        """Run a playbook of the user's. Its inventory has only the nodes, so the play has only these variables."""
        hosts = self.existing.hosts
        first, second = (host["PrivateIpAddress"] for host in hosts.values())
        peers = {first: second, second: first}
        nodes = {
            name: {
                "ansible_host": host["PublicIpAddress"],
                "router_sync_address": host["PrivateIpAddress"],
                "router_sync_peer": peers[host["PrivateIpAddress"]],
            }
            for name, host in hosts.items()
        }
        play = {"hosts": "all", "become": True, "roles": [f"evernat.aws.{each}" for each in roles], "vars": variables}
        inventory, playbook = self.lab.state / "nodes.yml", self.lab.state / "own.yml"
        inventory.write_text(json.dumps({"all": {"hosts": nodes}}))
        playbook.write_text(json.dumps([play]))
        return self.lab.operator.playbook(str(playbook), "-i", str(inventory), "-u", "admin", check=False)

    @property
    def mistyped_mac(self) -> str:
        mac = self.existing.interface["MacAddress"]
        return f"{mac[:-2]}{int(mac[-2:], 16) ^ 1:02x}"

    def egress_addresses(self) -> list[str]:
        self.prepare()
        with self.traffic() as traffic:
            return traffic.stop().egress_addresses()

    @contextmanager
    def undisturbed(self) -> Iterator[None]:
        """Assert that a client loses no packet and no connection during the block."""
        self.prepare()
        with self.traffic() as traffic:
            yield
            wait_until_recovered(traffic, time.monotonic())
            record = traffic.stop()
        print(f"The client has lost {record.lost} of {record.sent} probes.")
        assert (record.lost, record.connects_failed, record.survived()) == (0, 0, ALL)


@pytest.fixture(scope="module")
def cluster() -> Iterator[HandBuilt]:
    with Lab(LabSettings(name=lab_name("hand"), delays=QUICK_DELAYS)) as lab:
        made = HandBuilt(lab)
        made.install()
        yield made


def assert_refused(run: PlaybookRun, message: str) -> None:
    assert message in run.output, run.tail()
    assert (run.rc, run.changed) == (2, 0)
    assert "Suspend" not in run.output  # the first change, which reports none


def test_a_preview_works_on_new_hosts(cluster: HandBuilt) -> None:
    assert "+++ after: /etc/corosync/corosync.conf" in cluster.configure("--check", "--diff").output
    assert "+++ after: /etc/evernat/tayga.conf" in cluster.configure("--check", "--diff", **FEATURES).output
    for host in existing_objects.ids(cluster.existing.hosts):
        cluster.run(host, "sh", "-c", "! test -e /etc/evernat && ! test -e /usr/sbin/corosync")


def test_the_first_run_names_what_is_missing_and_the_next_one_builds_a_working_cluster(cluster: HandBuilt) -> None:
    first = cluster.configure(check=False)
    assert f"nat-a: the source/destination check of {cluster.existing.interface['NetworkInterfaceId']}" in first.output
    assert "ec2:DescribeInstanceStatus" in first.output
    assert "ocf-exit-reason" not in first.output
    article.complete(cluster.lab, cluster.existing)
    cluster.configure()
    assert cluster.egress_addresses() == [cluster.existing.elastic_ip["PublicIp"]]


def test_a_mistyped_mac_address_costs_no_packet(cluster: HandBuilt) -> None:
    eni, mac = cluster.existing.interface, cluster.mistyped_mac
    message = f"cluster_eni_mac is {mac}, but {eni['NetworkInterfaceId']} has the MAC address {eni['MacAddress']}."
    with cluster.undisturbed():
        for options in ((), ("--check",), ("--tags", "router"), ("--skip-tags", "router"), ("--limit", "nat-b")):
            assert_refused(cluster.configure(*options, check=False, cluster_eni_mac=mac), message)
        assert cluster.configure().changed == 0


def test_a_mistyped_id_or_address_costs_no_packet(cluster: HandBuilt) -> None:
    with cluster.undisturbed():
        for name, value in (("cluster_eni_id", "eni-0123456789abcdef9"), ("cluster_eni_ip", OTHER_ADDRESS)):
            assert_refused(cluster.configure(check=False, **{name: value}), f"{name} is {value}, but ")


def test_the_roles_refuse_a_mistyped_value_in_a_playbook_of_the_users(cluster: HandBuilt) -> None:
    eni, mac = cluster.existing.interface, cluster.mistyped_mac
    router = {
        "router_eni_ip": eni["PrivateIpAddress"],
        "router_eni_mac": eni["MacAddress"],
        "router_client_cidrs": [PRIVATE_CIDR, "10.0.3.0/24"],  # a change, which must not be made either
    }
    hosts = cluster.existing.hosts
    with_wrong_id = {
        "cluster_name": "nat",
        "cluster_nodes": [{"name": name, "address": host["PrivateIpAddress"]} for name, host in hosts.items()],
        "cluster_region": cluster.lab.aws.settings.region,
        "cluster_eni_id": "eni-0123456789abcdef9",
        "cluster_eni_mac": eni["MacAddress"],
        "cluster_eni_ip": eni["PrivateIpAddress"],
        "cluster_subnet_cidr": "10.0.1.0/24",
    }
    with cluster.undisturbed():
        assert_refused(cluster.run_roles(["router"], **{**router, "router_eni_mac": mac}), f"router_eni_mac is {mac}")
        assert_refused(cluster.run_roles(["router", "cluster"], **router, **with_wrong_id), "cluster_eni_id is ")
        assert_refused(cluster.run_roles(["cluster"], **with_wrong_id), "cluster_eni_id is ")


def test_only_changed_values_need_an_answer_from_ec2(cluster: HandBuilt) -> None:
    faults = cluster.lab.aws.faults
    fault = faults.add(Fault("error", code="Unavailable", status=503))
    try:
        assert_refused(cluster.configure(check=False, cluster_eni_ip=OTHER_ADDRESS), "could not compare them with EC2")
        assert cluster.configure("--skip-tags", "verify").changed == 0
    finally:
        faults.remove(fault)


def test_verify_names_a_missing_egress_ip(cluster: HandBuilt) -> None:
    run = cluster.configure("--tags", "verify", check=False, cluster_egress_ip="")
    assert "cluster_egress_ip is not set" in run.output
    cluster.configure("--tags", "verify", cluster_egress_ip="", verify_egress_url="")


def test_the_eni_can_be_replaced(cluster: HandBuilt) -> None:
    lab, old = cluster.lab, cluster.existing
    interface, elastic_ip = article.make_interface(lab, OTHER_ADDRESS, old.interface["Groups"][0]["GroupId"])
    existing_objects.forward(lab.ec2, [interface])
    route = {"RouteTableId": old.route_table_id, "DestinationCidrBlock": "0.0.0.0/0"}
    lab.ec2.replace_route(**route, NetworkInterfaceId=interface["NetworkInterfaceId"])
    cluster.existing = dataclasses.replace(old, interface=interface, elastic_ip=elastic_ip)
    cluster.configure(cluster_eni_ip=OTHER_ADDRESS)
    with cluster.traffic() as traffic:
        assert traffic.stop().egress_addresses() == [elastic_ip["PublicIp"]]
