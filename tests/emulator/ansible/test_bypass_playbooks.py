# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the playbooks of a bypass as a user would. tests/emulator/plugins/test_bypass.py tests the details."""

from __future__ import annotations

import json
import re

import pytest

from lab.account import make_subnet
from lab.aws.settings import DEBIAN_13_AMI
from tests.support.docs import manual
from tests.support.docs.shell import paste
from tests.support.emulator.emulated_site import Site
from tests.support.terraform.tofu import install_aws_cli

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


@pytest.mark.parametrize("order", [("playbook", "script"), ("script", "playbook")], ids="-".join)
def test_consent_to_leave_the_filter_and_a_firewall_holds_for_both_tools(site: Site, order: tuple[str, str]) -> None:
    site.fill()
    ec2, account = site.ec2, site.account
    default = {"DestinationCidrBlock": "0.0.0.0/0"}
    endpoint = ec2.create_vpc_endpoint(
        VpcId=account.vpc_id,
        VpcEndpointType="GatewayLoadBalancer",
        ServiceName="firewall",
        SubnetIds=[account.public_subnet_id],
    )["VpcEndpoint"]["VpcEndpointId"]
    inspected, table = make_subnet(ec2, account.vpc_id, "10.0.77.0/24", site.aws.settings.zone)
    ec2.create_route(RouteTableId=table, VpcEndpointId=endpoint, **default)
    eni = ec2.create_network_interface(SubnetId=inspected)["NetworkInterface"]["NetworkInterfaceId"]
    tags = [{"Key": "evernat:pair", "Value": "nat"}, {"Key": "evernat:egress", "Value": "enforce"}]
    ec2.create_tags(Resources=[eni], Tags=tags)
    ec2.create_route(RouteTableId=account.private_route_table_id, NetworkInterfaceId=eni, **default)

    def playbook(refusal: str = "") -> str:
        options = ["provision_name=nat", f"bypass_subnet_ids={account.public_subnet_id}"]
        options += re.findall(r"or pass -e (\w+=\w+)", refusal)
        return site.operator.playbook("evernat.aws.bypass", "-e", " ".join(options), check=False).output

    def script(refusal: str = "") -> str:
        advised = re.findall("this line of variables: (CLUSTER=.*)", refusal)
        inputs = next(iter(advised), f"CLUSTER=nat SUBNET={account.public_subnet_id}")
        variables = {
            **site.operator.environment,
            "PATH": f"{install_aws_cli().parent}:/usr/bin:/bin",
            "AWS_DEFAULT_REGION": site.aws.settings.region,
        }
        return paste(f"{inputs}\n" + manual.script("cli").partition("\n")[2], site.work, variables).output

    first, second = ({"playbook": playbook, "script": script}[each] for each in order)
    mark = site.aws.calls.mark()
    refusal = first()
    assert re.search(f"Nothing was changed. .*egress filter of nat.*{endpoint}", refusal)
    assert site.writes(mark) == []

    first(refusal)
    [gateway] = ec2.describe_nat_gateways()["NatGateways"]
    routes = site.aws.snapshot().route_tables[account.private_route_table_id].routes
    assert gateway["NatGatewayId"] in [each.target_id for each in routes]
    for repeat in (second, first):
        output = repeat()
        assert gateway["NatGatewayAddresses"][0]["PublicIp"] in output
        assert "To accept that" not in output
