# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the playbooks of a bypass as a user would. tests/emulator/plugins/test_bypass.py tests the details."""

from __future__ import annotations

import json

import pytest

from lab.aws.settings import DEBIAN_13_AMI
from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow


def test_the_inventory_of_a_filtered_terraform_cluster(site: Site) -> None:
    """The instances in the inventory are never contacted. Without a terminal, nobody can confirm."""
    tags = {"evernat:pair": "nat", "evernat:owner": "nat-1", "evernat:egress": "enforce"}
    specification = {"ResourceType": "network-interface", "Tags": [{"Key": key, "Value": tags[key]} for key in tags]}
    created = site.ec2.create_network_interface(
        SubnetId=site.account.public_subnet_id, TagSpecifications=[specification]
    )
    table, eni = site.account.private_route_table_id, created["NetworkInterface"]["NetworkInterfaceId"]
    route = {"RouteTableId": table, "DestinationCidrBlock": "0.0.0.0/0", "NetworkInterfaceId": eni}
    site.ec2.create_route(**route)
    variables = {"cluster_name": "nat", "cluster_region": site.aws.settings.region, "evernat_owner": "nat-1"}
    inventory = site.work / "nat.json"
    hosts = {"nat-a": {"ansible_host": "127.0.0.1", "ansible_port": 9}}
    inventory.write_text(json.dumps({"evernat_hosts": {"hosts": hosts, "vars": variables}}))

    def play(name: str, *arguments: str, check: bool = True) -> str:
        return site.operator.playbook(f"evernat.aws.{name}", "-i", str(inventory), *arguments, check=check).output

    mark = site.aws.calls.mark()
    assert "The run would ask" in play("bypass", "--check")
    assert "pass -e bypass_unfiltered=true" in play("bypass", check=False)
    assert site.writes(mark) == []
    output = play("bypass", "-e", "bypass_unfiltered=true")
    [gateway] = site.ec2.describe_nat_gateways()["NatGateways"]
    assert all(text in output for text in (gateway["NatGatewayAddresses"][0]["PublicIp"], "set end_bypass = "))
    assert f"{table} would lose" in play("finish_bypass", check=False)
    site.ec2.replace_route(**route)
    assert f"The clients of {table} have no NAT" in play("finish_bypass", check=False)  # the ENI has no instance yet

    launch = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.small", "SubnetId": site.account.public_subnet_id}
    instance = site.ec2.run_instances(MinCount=1, MaxCount=1, **launch)["Instances"][0]["InstanceId"]
    site.ec2.attach_network_interface(NetworkInterfaceId=eni, InstanceId=instance, DeviceIndex=1)
    egress_ip = site.ec2.allocate_address()["AllocationId"]
    site.ec2.associate_address(AllocationId=egress_ip, NetworkInterfaceId=eni)
    play("finish_bypass")
    assert [each["AllocationId"] for each in site.ec2.describe_addresses()["Addresses"]] == [egress_ip]
