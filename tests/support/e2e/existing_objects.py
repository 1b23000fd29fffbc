# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create instances, an ENI, its Elastic IP and security groups as Terraform would, without the cluster's tag."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from lab import ROOT
from lab.account import FLOATING_ADDRESS, PRIVATE_CIDR
from lab.aws import ACCOUNT_ID
from lab.aws.settings import DEBIAN_13_AMI
from lab.lab import Lab
from lab.vpc.fabric import OPERATOR_ADDRESS

EXAMPLE = ROOT / "playbooks" / "inventory" / "existing.yml"
ROLE = "made-by-terraform"
ANYWHERE: dict[str, Any] = {"IpRanges": [{"CidrIp": "0.0.0.0/0"}]}
SURROUNDINGS = [
    f"ec2:Describe{each}"
    for each in ("RouteTables", "NetworkAcls", "SecurityGroups", "Subnets", "VpcBlockPublicAccessExclusions")
]
OFTEN = {"Delay": 1, "MaxAttempts": 120}  # boto3's waiters poll every 15 s by default
TRUST = {
    "Version": "2012-10-17",
    "Statement": [{"Effect": "Allow", "Principal": {"Service": "ec2.amazonaws.com"}, "Action": "sts:AssumeRole"}],
}


@dataclass(frozen=True)
class Existing:
    """The user's existing resources. `hosts` has EC2's description of each instance, by name."""

    hosts: dict[str, Any]
    interface: dict[str, Any]
    elastic_ip: dict[str, Any]
    route_table_id: str

    def inventory(self, lab: Lab) -> str:
        """Return the example inventory with the values of these resources."""
        first, second = self.hosts.values()
        values = {
            "203.0.113.7": self.elastic_ip["PublicIp"],
            "203.0.113.8": first["PublicIpAddress"],
            "203.0.113.9": second["PublicIpAddress"],
            "10.0.1.11": first["PrivateIpAddress"],
            "10.0.1.12": second["PrivateIpAddress"],
            "eni-0123456789abcdef0": self.interface["NetworkInterfaceId"],
            "06:00:00:00:00:01": self.interface["MacAddress"],
            "eipalloc-0123456789abcdef0": self.elastic_ip["AllocationId"],
            "sg-0123456789abcdef0": self.interface["Groups"][0]["GroupId"],
            "rtb-0123456789abcdef0": self.route_table_id,
        }
        text = EXAMPLE.read_text()
        for example, value in values.items():
            assert example in text, f"{EXAMPLE.name} has no {example} any more"
            text = text.replace(example, f"\0{value}")  # marked, so that no value is replaced again
        return text.replace("\0", "")


def make(lab: Lab) -> Existing:
    """Create all resources except the clients' route."""
    ec2, account = lab.ec2, lab.account
    hosts_group, nat_group = make_groups(ec2, account.vpc_id, [PRIVATE_CIDR])
    interface = ec2.create_network_interface(
        SubnetId=account.public_subnet_id, PrivateIpAddress=FLOATING_ADDRESS, Groups=[nat_group]
    )["NetworkInterface"]
    elastic_ip = ec2.allocate_address(Domain="vpc")
    ec2.associate_address(AllocationId=elastic_ip["AllocationId"], NetworkInterfaceId=interface["NetworkInterfaceId"])
    make_role(lab)
    subnets = dict.fromkeys(("nat-a", "nat-b"), account.public_subnet_id)
    hosts = make_hosts(lab, subnets, hosts_group, AssociatePublicIpAddress=True)
    forward(ec2, [interface, *(host["NetworkInterfaces"][0] for host in hosts.values())])
    moved = [interface["NetworkInterfaceId"]]
    allow(
        lab,
        right("*", "ec2:DescribeNetworkInterfaces", "ec2:DescribeInstanceStatus", *SURROUNDINGS),
        right(
            arns(lab, {"network-interface": moved, "instance": ids(hosts)}),
            "ec2:AttachNetworkInterface",
            "ec2:DetachNetworkInterface",
        ),
    )
    return Existing(hosts, interface, elastic_ip, account.private_route_table_id)


def remove(lab: Lab, existing: Existing) -> None:
    """Delete all resources except the security groups and the role."""
    hosts = ids(existing.hosts)
    lab.ec2.terminate_instances(InstanceIds=hosts)
    lab.ec2.get_waiter("instance_terminated").wait(InstanceIds=hosts, WaiterConfig=OFTEN)
    lab.ec2.delete_network_interface(NetworkInterfaceId=existing.interface["NetworkInterfaceId"])
    lab.ec2.release_address(AllocationId=existing.elastic_ip["AllocationId"])


def make_groups(
    ec2: Any, vpc_id: str, client_cidrs: Sequence[str], further_ports: Sequence[int] = ()
) -> tuple[str, str]:
    """Create the security groups of the nodes and the NAT ENIs. `further_ports` are also open between the nodes."""
    hosts, nat = (
        ec2.create_security_group(GroupName=f"{ROLE}-{name}", Description=name, VpcId=vpc_id)["GroupId"]
        for name in ("hosts", "nat")
    )
    each_other: dict[str, Any] = {"UserIdGroupPairs": [{"GroupId": hosts}]}
    echo = {"IpProtocol": "icmp", "FromPort": 8, "ToPort": -1, **each_other}
    ssh = {"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "IpRanges": [{"CidrIp": f"{OPERATOR_ADDRESS}/32"}]}
    cluster = [
        {"IpProtocol": "udp", "FromPort": port, "ToPort": port, **each_other} for port in (5405, 3780, *further_ports)
    ]
    ec2.authorize_security_group_ingress(GroupId=hosts, IpPermissions=[ssh, echo, *cluster])
    clients = {"IpProtocol": "-1", "IpRanges": [{"CidrIp": cidr} for cidr in client_cidrs]}
    untracked = [{"IpProtocol": name, "FromPort": 0, "ToPort": 65535, **ANYWHERE} for name in ("tcp", "udp")]
    errors = [{"IpProtocol": "icmp", "FromPort": kind, "ToPort": -1, **ANYWHERE} for kind in (3, 11)]
    ec2.authorize_security_group_ingress(GroupId=nat, IpPermissions=[clients, echo, *untracked, *errors])
    return hosts, nat


def make_role(lab: Lab) -> None:
    iam = lab.client("iam")
    iam.create_role(RoleName=ROLE, AssumeRolePolicyDocument=json.dumps(TRUST))
    iam.create_instance_profile(InstanceProfileName=ROLE)
    iam.add_role_to_instance_profile(InstanceProfileName=ROLE, RoleName=ROLE)


def arns(lab: Lab, objects: Mapping[str, list[str]]) -> list[str]:
    """Return the ARNs of resources. `objects` has their IDs by resource type."""
    start = f"arn:aws:ec2:{lab.aws.settings.region}:{ACCOUNT_ID}"
    return [f"{start}:{kind}/{each}" for kind, ids_of_kind in objects.items() for each in ids_of_kind]


def right(resources: Any, *actions: str) -> dict[str, Any]:
    return {"Effect": "Allow", "Action": [*actions], "Resource": resources}


def allow(lab: Lab, *rights: dict[str, Any]) -> None:
    """Grant the instance role these permissions, in place of its previous ones."""
    document = {"Version": "2012-10-17", "Statement": [*rights]}
    lab.client("iam").put_role_policy(RoleName=ROLE, PolicyName="move", PolicyDocument=json.dumps(document))


def make_hosts(lab: Lab, subnets: Mapping[str, str], group: str, **more: Any) -> dict[str, Any]:
    """Launch an instance in each of `subnets`, and return them by name. `more` configures their primary ENIs."""
    made = {
        name: lab.ec2.run_instances(
            ImageId=DEBIAN_13_AMI,
            InstanceType="t3.small",
            KeyName=lab.account.key_name,
            IamInstanceProfile={"Name": ROLE},
            NetworkInterfaces=[{"DeviceIndex": 0, "SubnetId": subnet, "Groups": [group], **more}],
            TagSpecifications=[{"ResourceType": "instance", "Tags": [{"Key": "Name", "Value": name}]}],
            MinCount=1,
            MaxCount=1,
        )["Instances"][0]
        for name, subnet in subnets.items()
    }
    lab.ec2.get_waiter("instance_running").wait(InstanceIds=ids(made), WaiterConfig=OFTEN)
    return {name: _described(lab.ec2, host["InstanceId"]) for name, host in made.items()}


def ids(hosts: Mapping[str, Any]) -> list[str]:
    return [host["InstanceId"] for host in hosts.values()]


def _described(ec2: Any, instance_id: str) -> Any:
    return ec2.describe_instances(InstanceIds=[instance_id])["Reservations"][0]["Instances"][0]


def forward(ec2: Any, interfaces: list[Any]) -> None:
    for each in interfaces:
        ec2.modify_network_interface_attribute(
            NetworkInterfaceId=each["NetworkInterfaceId"], SourceDestCheck={"Value": False}
        )
