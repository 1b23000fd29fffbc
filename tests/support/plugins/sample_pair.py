# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A sample cluster: its variables and the matching AWS responses."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster

ACCOUNT, OTHER = "123456789012", "210987654321"
WANTED: dict[str, Any] = {
    "name": "nat",
    "hosts": [{"name": "a"}, {"name": "b", "second_address": "10.0.1.21"}],
    "eni_ip": "10.0.1.100",
    "eni_ip_count": 1,
    "elastic_ips": [],
    "shared_client_cidrs": [],
    "client_cidrs": ["10.0.2.0/24"],
    "untracked_flows": False,
    "public_addresses": True,
    "vpc_id": "",
    "vpc_tags": {},
    "subnet_id": "subnet-public",
    "subnet_tags": {},
    "route_table_ids": ["rtb-clients"],
    "route_table_tags": {},
    "network": {},
    "region": "",
    "admin_cidrs": ["192.0.2.50/32"],
    "ssh_port": 22,
    "ssh_user": "admin",
    "open_ports": [],
    "user_data": "",
    "monitoring_cidrs": [],
    "rules_per_group": 60,
    "replace_default_routes": False,
    "instance_type": "t3.small",
    "image_id": "",
    "image_owner": "136693071363",
    "image_name": "debian-13-*",
    "encrypt_volumes": True,
    "use_key": True,
    "key_name": "me",
    "public_key": "",
    "managed_policies": [],
    "permissions_boundary": "",
    "role_path": "",
    "tags": {},
    "timeout": 300,
    "drift_check": True,
    "repair_drift": [],
    "fencing": "none",
    "replace_hosts": False,
    "other_instance_types": [],
    "spot": False,
    "topic_arn": "",
    "cloudwatch_namespace": "",
}


def tags(name: str, **more: str) -> list[dict[str, str]]:
    return [{"Key": key, "Value": value} for key, value in {"evernat:pair": "nat", "Name": name, **more}.items()]


def instance(host: str, number: int) -> dict[str, Any]:
    primary = {
        "NetworkInterfaceId": f"eni-{host}",
        "SourceDestCheck": False,
        "Attachment": {"DeviceIndex": 0},
        "Association": {"PublicIp": f"203.0.113.{number}"},
        "Groups": [{"GroupId": "sg-hosts"}],
    }
    return {
        "InstanceId": f"i-{host}",
        "State": {"Name": "running"},
        "LaunchTime": "2027-01-01 00:00:00+00:00",
        "PrivateIpAddress": f"10.0.1.{number}",
        "NetworkInterfaces": [primary],
        "Placement": {"AvailabilityZone": "eu-west-1a"},
        "IamInstanceProfile": {"Arn": f"arn:aws:iam::{ACCOUNT}:instance-profile/nat-eu-west-1"},
        "Tags": tags(f"nat-{host}"),
    }


def interface(name: str, subnet: str, holder: str, *addresses: dict[str, Any]) -> dict[str, Any]:
    return {
        "NetworkInterfaceId": f"eni-{name}",
        "MacAddress": f"02:{name}",
        "OwnerId": ACCOUNT,
        "VpcId": "vpc-1",
        "SubnetId": subnet,
        "SourceDestCheck": False,
        "PrivateIpAddress": addresses[0]["PrivateIpAddress"],
        "PrivateIpAddresses": [*addresses],
        "Attachment": {"InstanceId": holder, "DeleteOnTermination": False, "AttachTime": "2026-12-01T03:04:05+00:00"},
        "Groups": [{"GroupId": "sg-nat"}],
        "TagSet": tags(name),
    }


def table(name: str, target: dict[str, str], *subnets: str, **more: Any) -> dict[str, Any]:
    return {
        "RouteTableId": f"rtb-{name}",
        "VpcId": "vpc-1",
        "Associations": [{"SubnetId": subnet} for subnet in subnets],
        "Routes": [{"DestinationCidrBlock": "0.0.0.0/0", "State": "active", **target}],
        **more,
    }


def subnet(name: str, cidr: str) -> dict[str, Any]:
    return {"SubnetId": f"subnet-{name}", "VpcId": "vpc-1", "CidrBlock": cidr}


def address(name: str, public: str, **place: str) -> dict[str, Any]:
    return {"PublicIp": public, "AllocationId": f"eipalloc-{public[-1]}", "Tags": tags(name), **place}


ELASTIC = {"PublicIp": "198.51.100.7", "AllocationId": "eipalloc-7"}
FOUND: dict[str, Any] = {
    "region": "eu-west-1",
    "interfaces": [
        interface("nat", "subnet-public", "i-a", {"PrivateIpAddress": "10.0.1.100", "Association": ELASTIC})
    ],
    "instances": [instance("a", 10), instance("b", 11)],
    "addresses": [address("nat", "198.51.100.7", NetworkInterfaceId="eni-nat")],
    "vpcs": [{"VpcId": "vpc-1", "OwnerId": ACCOUNT, "CidrBlockAssociationSet": [{"CidrBlock": "10.0.0.0/16"}]}],
    "subnets": [subnet("public", "10.0.1.0/24"), subnet("clients", "10.0.2.0/24")],
    "tables": [
        table("public", {"GatewayId": "igw-1"}, "subnet-public"),
        table("clients", {"NetworkInterfaceId": "eni-nat"}, "subnet-clients"),
    ],
    "groups": [
        {
            "GroupId": "sg-nat",
            "GroupName": "nat-nat",
            "VpcId": "vpc-1",
            "Tags": tags("nat-nat"),
            "IpPermissions": [{"IpProtocol": "-1", "IpRanges": [{"CidrIp": "10.0.2.0/24"}]}],
        }
    ],
    "network_acls": [],
    "exclusions": [],
}
# The network, instance type and image for a new cluster.
PLACE: dict[str, Any] = {
    "region": "eu-west-1",
    "account": {"Account": ACCOUNT, "Arn": f"arn:aws:iam::{ACCOUNT}:user/me"},
    "zones": [{"ZoneName": "eu-west-1a", "State": "available"}],
    "all_interfaces": [],
    "interfaces": [],
    "instances": [],
    "addresses": [],
    "gateways": [],
    "role": {"role": {}, "profile": {}},
    "named_vpcs": [],
    "types": [
        {
            "InstanceType": "t3.small",
            "ProcessorInfo": {"SupportedArchitectures": ["x86_64"]},
            "NetworkInfo": {
                "MaximumNetworkInterfaces": 3,
                "Ipv4AddressesPerInterface": 4,
                "EncryptionInTransitSupported": False,
            },
        }
    ],
    "images": [
        {"ImageId": f"ami-{day}", "Architecture": architecture, "CreationDate": day, "RootDeviceName": "/dev/xvda"}
        for day, architecture in (("2026-10-01", "x86_64"), ("2026-11-01", "x86_64"), ("2026-12-01", "arm64"))
    ],
    "placement_groups": [],
    "keys": [{"KeyName": "me", "KeyPairId": "key-me"}],
    "vpcs": FOUND["vpcs"],
    "subnets": [
        {**each, "AvailabilityZone": "eu-west-1a", "AvailableIpAddressCount": 250} for each in FOUND["subnets"]
    ],
    "tables": [FOUND["tables"][0], {**FOUND["tables"][1], "Routes": []}],
    "network_acls": [],
    "groups": [],
    "takers": [],
    "exclusions": [],
    "encryption_controls": [],
}


Change = Callable[[dict[str, Any], dict[str, Any]], Any]


def look(change: Change = lambda wanted, found: None, **more: Any) -> Cluster:
    wanted, found = copy.deepcopy(WANTED), copy.deepcopy(FOUND)
    change(wanted, found)
    return build_cluster(wanted, found, **more)


def in_two_zones(wanted: dict[str, Any], found: dict[str, Any]) -> None:
    """Each host has clients and an interface of its own; nat-a serves both."""
    wanted["hosts"] = [
        {"name": name, "subnet_id": f"subnet-{name}", "route_table_ids": [f"rtb-{name}"]} for name in "ab"
    ]
    wanted.update(route_table_ids=[], client_cidrs=[], eni_ip="")
    serving = [{"PublicIp": f"198.51.100.{n}", "AllocationId": f"eipalloc-{n}"} for n in (1, 2)]
    found["interfaces"] = [
        interface(
            "nat-a", "subnet-a", "i-a",
            {"PrivateIpAddress": "10.0.1.5", "Association": serving[0]},
            {"PrivateIpAddress": "10.0.1.6", "Association": serving[1]},
        ),
        interface("nat-b", "subnet-b", "i-b", {"PrivateIpAddress": "10.0.3.5"}, {"PrivateIpAddress": "10.0.3.6"}),
    ]  # fmt: skip
    found["interfaces"][0]["PrivateIpAddresses"].reverse()  # EC2 promises no order
    found["addresses"] = [address("nat-a", "198.51.100.1"), address("nat-b", "198.51.100.2")]
    cidrs = {"a": "10.0.1.0/24", "b": "10.0.3.0/24", "of-a": "10.0.2.0/24", "of-b": "10.0.4.0/24"}
    found["subnets"] = [subnet(name, cidr) for name, cidr in cidrs.items()]
    found["tables"] = [
        table("public", {"GatewayId": "igw-1"}, "subnet-a", "subnet-b"),
        *(table(name, {"NetworkInterfaceId": "eni-nat-a"}, f"subnet-of-{name}") for name in "ab"),
    ]
    ranges = [{"CidrIp": "10.0.2.0/24"}, {"CidrIp": "10.0.4.0/24"}]
    found["groups"][0]["IpPermissions"] = [{"IpProtocol": "-1", "IpRanges": ranges}]


def in_a_ring(wanted: dict[str, Any], found: dict[str, Any]) -> None:
    """Return three nodes with clients. Each is the standby for the previous one, and the first for the last."""
    in_two_zones(wanted, found)
    wanted["hosts"].append({"name": "c", "subnet_id": "subnet-c", "route_table_ids": ["rtb-c"]})
    found["instances"].append(instance("c", 12))
    more = interface("nat-c", "subnet-c", "i-c", {"PrivateIpAddress": "10.0.5.5"}, {"PrivateIpAddress": "10.0.5.6"})
    found["interfaces"].append(more)
    found["addresses"].append(address("nat-c", "198.51.100.3"))
    found["subnets"] += [subnet("c", "10.0.5.0/24"), subnet("of-c", "10.0.6.0/24")]
    found["tables"].append(table("c", {"NetworkInterfaceId": "eni-nat-c"}, "subnet-of-c"))
