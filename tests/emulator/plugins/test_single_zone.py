# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test single-AZ failover methods, default clients and account limits by running the actions against the emulator."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_address, ip_network
from typing import Any

import pytest

from lab.account import PRIVATE_CIDR
from lab.aws import Aws, AwsSettings
from tests.support.snapshots.pairs import instance, lead_to_home, own
from tests.support.snapshots.single_az import NETWORK, Cluster, clients


@pytest.fixture(scope="module")
def aws() -> Iterator[Aws]:
    with Aws(AwsSettings(unseen=())) as emulator:
        yield emulator


@pytest.fixture
def cluster(aws: Aws, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    created = Cluster(aws, monkeypatch)
    created.begin()
    return created


@pytest.mark.parametrize(
    "place", [{}, {"subnet_id": "", "route_table_ids": [], "network": NETWORK}], ids=["existing", "dedicated"]
)
def test_elastic_ip_failover_from_creation_to_teardown(cluster: Cluster, place: dict[str, Any]) -> None:
    cluster.set(failover="elastic_ip", **place)
    planned, created = cluster.site(is_check=True), cluster.site()
    assert planned["steps"] == created["steps"]
    variables = created["hosts"][1]["variables"]
    (service,) = variables["cluster_services"]
    assert (service["home"], [*service["hosts"]]) == ("nat-a", ["nat-a", "nat-b"])
    assert service["route_table_ids"] == variables["cluster_auto_client_tables"] != []
    addresses = ["10.0.2.5", "10.0.200.5", *variables["router_hosts"]]
    served = [each for each in addresses if any(ip_address(each) in ip_network(cidr) for cidr in clients(created))]
    assert served == addresses[:2]
    assert cluster.site()["steps"] == []
    lead_to_home(cluster, "nat-a")
    cluster.run("nat_pair", routes="only")
    assert cluster.problems() == ""
    assert "Set provision_failover to elastic_ip" in cluster.refusal(failover=None)
    assert "its clients would lose" in cluster.refusal(hosts=[{"name": "b"}, {"name": "a"}])
    assert not cluster.run("nat_pair_removal", name="nat").get("failed")
    assert cluster.ec2.describe_addresses()["Addresses"] == []


def test_conflicts_with_the_failover_method_are_refused(cluster: Cluster) -> None:
    assert "floating_eni" in cluster.refusal(failover="route")
    cluster.set(failover="elastic_ip")
    message = cluster.refusal(eni_ip="10.0.1.100", eni_ip_count=2, elastic_ips=["198.51.100.7", "198.51.100.8"])
    assert message.count("or set provision_failover to floating_eni") == 3
    hosts = [{"name": "a", "route_table_ids": [cluster.vpc.private_route_table_id]}, {"name": "b"}]
    assert "Remove provision_failover" in cluster.refusal(failover="floating_eni", hosts=hosts)


def test_a_later_subnet_is_a_client_unless_the_list_is_set(cluster: Cluster) -> None:
    cluster.set(client_cidrs=[PRIVATE_CIDR])
    assert clients(cluster.site()) == [PRIVATE_CIDR]
    eni = own(cluster, "describe_network_interfaces", "NetworkInterfaces", "nat")["NetworkInterfaceId"]
    cluster.ec2.attach_network_interface(NetworkInterfaceId=eni, InstanceId=instance(cluster, "nat-a"), DeviceIndex=1)
    cluster.set(client_cidrs=[])  # the state in which earlier releases leave a cluster
    assert cluster.problems() == ""
    assert clients(cluster.site()) == [PRIVATE_CIDR, "10.0.0.0/16"]
    cluster.add_client_subnet("10.0.77.0/24")
    assert cluster.site()["steps"] == []
    cluster.ec2.associate_vpc_cidr_block(VpcId=cluster.vpc.vpc_id, CidrBlock="100.64.0.0/16")
    assert cluster.problems() == ""
    cluster.add_client_subnet("100.64.1.0/24")
    assert "100.64.1.0/24 uses a client route table, but is not admitted as a client: run" in cluster.problems()
    assert clients(cluster.site()) == [PRIVATE_CIDR, "10.0.0.0/16", "100.64.0.0/16"]
    assert "cannot be changed to elastic_ip in place" in cluster.refusal(failover="elastic_ip")


def test_a_vpc_without_dns_gets_a_warning(cluster: Cluster) -> None:
    assert cluster.site(is_check=True)["warnings"] == []
    cluster.ec2.modify_vpc_attribute(VpcId=cluster.vpc.vpc_id, EnableDnsSupport={"Value": False})
    assert "enableDnsSupport" in " ".join(cluster.site(is_check=True)["warnings"])


def test_tag_keys_may_differ_only_in_case(cluster: Cluster) -> None:
    cluster.set(tags={"Environment": "prod", "environment": "prod"})
    cluster.site()
    cluster.set(tags={"environment": "prod", "Environment": "prod"})
    assert cluster.site()["steps"] == []


def test_a_policy_that_iam_would_reject_is_refused(cluster: Cluster) -> None:
    tables = [f"rtb-{number:017x}" for number in range(140)]
    assert "IAM allows 10240" in cluster.refusal(repair_drift=["route"], route_table_ids=tables)
    assert "IAM allows 10240" in cluster.refusal(failover="elastic_ip", route_table_ids=tables)
    assert "IAM" not in cluster.refusal(failover="elastic_ip", route_table_ids=tables[:100])
