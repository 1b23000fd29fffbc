# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create an instance and its dependencies in each AZ as Terraform would, following docs/own-instances.md."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

import yaml

from lab import ROOT
from lab.account import Zone
from lab.lab import Lab
from tests.support.docs import examples
from tests.support.e2e.existing_objects import allow, forward, make_groups, make_hosts, make_role

EXAMPLE = ROOT / "playbooks" / "inventory" / "existing-zones.yml"
NAMES = ("nat-a", "nat-b")
TUNNEL_PORT = 4789


@dataclass(frozen=True)
class Host:
    """A node with its own Elastic IP (`address`), and the ENI and Elastic IP for its AZ's clients."""

    zone: Zone
    instance: Any
    address: Any
    interface: Any
    elastic_ip: Any

    def told(self, subnets: dict[str, str]) -> dict[str, Any]:
        """Return the node's inventory entry. `subnets` maps subnet IDs to CIDR blocks."""
        return {
            "address": self.instance["PrivateIpAddress"],
            "interface_id": self.interface["NetworkInterfaceId"],
            "mac_address": self.interface["MacAddress"].upper(),
            "private_ips": [each["PrivateIpAddress"] for each in self.interface["PrivateIpAddresses"]],
            "subnet_cidr": subnets[self.interface["SubnetId"]],
            "public_ip": self.elastic_ip["PublicIp"],
            "allocation_id": self.elastic_ip["AllocationId"],
            "route_table_ids": [self.zone.private_route_table_id],
            "client_cidrs": [self.zone.private_cidr],
        }


def make(lab: Lab) -> dict[str, Host]:
    """Create the nodes and return them by name. The clients get no default route."""
    ec2, zones = lab.ec2, dict(zip(NAMES, lab.account.zones, strict=True))
    cidrs = [zone.private_cidr for zone in zones.values()]
    hosts_group, nat_group = make_groups(ec2, lab.account.vpc_id, cidrs, further_ports=[TUNNEL_PORT])
    make_role(lab)
    instances = make_hosts(lab, {name: zone.public_subnet_id for name, zone in zones.items()}, hosts_group)
    hosts = {
        name: Host(
            zone,
            instances[name],
            address=_give_address(ec2, instances[name]),
            interface=_give_interface(ec2, instances[name], nat_group),
            elastic_ip=ec2.allocate_address(Domain="vpc"),
        )
        for name, zone in zones.items()
    }
    forward(ec2, [each for host in hosts.values() for each in (host.interface, *host.instance["NetworkInterfaces"])])
    _allow_moving(lab, [*hosts.values()])
    return hosts


def inventory(lab: Lab, hosts: dict[str, Host]) -> str:
    """Return the example inventory with the values of these resources."""
    example = yaml.safe_load(EXAMPLE.read_text())
    group = example["evernat_hosts"]
    subnets = {each["SubnetId"]: each["CidrBlock"] for each in lab.ec2.describe_subnets()["Subnets"]}
    for node in group["vars"]["cluster_nodes"]:
        host = hosts[node["name"]]
        group["hosts"][node["name"]]["ansible_host"] = host.address["PublicIp"]
        told = {"name": node["name"], **host.told(subnets)}
        assert node.keys() == told.keys(), f"{EXAMPLE.name} tells something else of a host"
        node.update(told)
    return json.dumps(example, indent=2)


def _give_address(ec2: Any, instance: Any) -> Any:
    """Associate a new Elastic IP with the primary ENI."""
    made = ec2.allocate_address(Domain="vpc")
    first = instance["NetworkInterfaces"][0]["NetworkInterfaceId"]
    ec2.associate_address(AllocationId=made["AllocationId"], NetworkInterfaceId=first)
    return made


def _give_interface(ec2: Any, instance: Any, group: str) -> Any:
    """Attach a permanent second ENI, with one address for each AZ's clients."""
    wanted = {"SubnetId": instance["SubnetId"], "SecondaryPrivateIpAddressCount": 1, "Groups": [group]}
    made = ec2.create_network_interface(**wanted)["NetworkInterface"]
    ec2.attach_network_interface(
        NetworkInterfaceId=made["NetworkInterfaceId"], InstanceId=instance["InstanceId"], DeviceIndex=1
    )
    return made


def _allow_moving(lab: Lab, hosts: list[Host]) -> None:
    values = {}
    for number, host in enumerate(hosts):
        values[f"eipalloc-0123456789abcdef{number}"] = host.elastic_ip["AllocationId"]
        values[f"eni-0123456789abcdef{number}"] = host.interface["NetworkInterfaceId"]
        values[f"i-0123456789abcdef{number}"] = host.instance["InstanceId"]
        values[f"rtb-0123456789abcdef{number}"] = host.zone.private_route_table_id
    allow(lab, *examples.policy_statements("docs/reference/iam.md", values))
