# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A sample cluster: its variables and the matching AWS responses."""

from __future__ import annotations

from typing import Any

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
    }
    return {
        "InstanceId": f"i-{host}",
        "State": {"Name": "running"},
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
    "keys": [{"KeyName": "me"}],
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
