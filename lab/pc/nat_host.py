# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A NAT instance on Debian's kernel: a QEMU VM that backs an instance of the emulated EC2.

Attaching an ENI hot-plugs a device into the VM, and detaching it removes the device.
"""

from __future__ import annotations

import json
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab.account import ENDPOINT_ADDRESS, FLOATING_ADDRESS, PRIVATE_CIDR, PUBLIC_CIDR, make_account
from lab.aws import (
    DEBIAN_12_AMI,
    DEBIAN_12_ARM_AMI,
    DEBIAN_13_AMI,
    DEBIAN_13_ARM_AMI,
    Aws,
    AwsSettings,
    Hooks,
    InterfaceRecord,
    access,
)
from lab.hosts import image
from lab.pc import disk
from lab.pc.pc import Pc, Place

# For each architecture: the instance type that the PC is, and the releases' images.
INSTANCES = {
    "amd64": ("t3.small", {"trixie": DEBIAN_13_AMI, "bookworm": DEBIAN_12_AMI}),
    "arm64": ("t4g.small", {"trixie": DEBIAN_13_ARM_AMI, "bookworm": DEBIAN_12_ARM_AMI}),
}
GATEWAY, ADDRESS, PEER = "10.0.1.1", "10.0.1.11", "10.0.1.12"
# One of a pair in two zones: the address that the host has for it, and its Elastic IP.
SERVICE_ADDRESS, SERVICE_MARK, ELASTIC_IP = "10.0.1.101", 70, "198.51.100.1"
WITH_SERVICES = {"services": "{{ services }}"}  # makes a variant multi-AZ
AGENT = "/usr/lib/ocf/resource.d/evernat/eni"
RIGHTS = ("DescribeNetworkInterfaces", "AttachNetworkInterface", "DetachNetworkInterface")
ATTACH_DELAY = 1.5  # seconds: the agent waits for the link by then, as on AWS
START_SECONDS = 60.0  # an emulated PC is some ten times slower than a host


class Slot(Hooks):
    """The PC's free slot, into which EC2 plugs the interface."""

    pc: Pc

    def interface_plug(self, interface: InterfaceRecord, instance_id: str, device_index: int) -> None:
        self.pc.plug(interface.mac)

    def interface_unplug(self, interface_id: str, instance_id: str) -> None:
        self.pc.unplug()


@dataclass(frozen=True)
class NatHost:
    """The PC, and the parameters of its agent."""

    pc: Pc
    parameters: Mapping[str, str]

    def agent(self, action: str) -> subprocess.CompletedProcess[str]:
        """One run of the agent, as Pacemaker would have it."""
        meta = {"CRM_meta_timeout": f"{START_SECONDS * 1000:.0f}", "CRM_meta_interval": "5000"}
        environment = {f"OCF_RESKEY_{name}": value for name, value in {**self.parameters, **meta}.items()}
        return self.pc.run([AGENT, action], environment, START_SECONDS)

    def shell(self, script: str) -> subprocess.CompletedProcess[str]:
        return self.pc.run(["sh", "-euc", script])


@contextmanager
def nat_host(
    release: str, *options: str, architecture: str = "amd64", variants: Sequence[Mapping[str, Any]] = ()
) -> Iterator[NatHost]:
    """A host of this release, with its roles applied; nobody has the interface. `options`: more of QEMU's.

    `variants`: additional router settings whose files the host keeps, in the format of the list in host.yml.
    """
    slot = Slot()
    with (
        tempfile.TemporaryDirectory(prefix="kernel-", dir=image.cache_root()) as name,
        Aws(AwsSettings(attach_delay=ATTACH_DELAY), slot) as aws,
    ):
        folder = Path(name)
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        region = aws.settings.region
        ec2, iam = (access.client(service, endpoint, region) for service in ("ec2", "iam"))
        subnet = make_account(ec2, aws.settings.zone, disk.operator_key(folder)).public_subnet_id
        instance_type, amis = INSTANCES[architecture]
        instance_id = _launch(ec2, iam, instance_type, amis[release], subnet)
        eni = ec2.create_network_interface(SubnetId=subnet, PrivateIpAddress=FLOATING_ADDRESS)["NetworkInterface"]
        place = Place(
            instance_id,
            subnet=PUBLIC_CIDR,
            gateway=GATEWAY,
            address=ADDRESS,
            endpoint=ENDPOINT_ADDRESS,
            ec2=int(endpoint.rpartition(":")[2]),
            metadata=aws.listen_imds("127.0.0.1", 0, instance_id=instance_id)[1],
        )
        variables = {
            "router_eni_ip": FLOATING_ADDRESS,
            "router_eni_mac": eni["MacAddress"],
            "router_client_cidrs": [PRIVATE_CIDR],
            "router_sync_address": ADDRESS,
            "router_sync_peer": PEER,
            "variants": variants,
            "services": [
                {
                    "public_ip": ELASTIC_IP,
                    "address": SERVICE_ADDRESS,
                    "mark": SERVICE_MARK,
                    "client_cidrs": [PRIVATE_CIDR],
                },
                # The other host's, which comes here if that one fails.
                {
                    "public_ip": "198.51.100.2",
                    "address": "10.0.1.102",
                    "mark": SERVICE_MARK + 1,
                    "client_cidrs": ["10.0.3.0/24"],
                },
            ],
            "router_conntrack": {"nf_conntrack_max": 65536, "nf_conntrack_buckets": 65536},  # for the PC's memory
        }
        parameters = {
            "interface_id": eni["NetworkInterfaceId"],
            "mac_address": eni["MacAddress"],
            "private_ip": FLOATING_ADDRESS,
            "subnet": PUBLIC_CIDR,
            "region": region,
            "endpoint": f"http://{ENDPOINT_ADDRESS}",
        }
        kernel, made = disk.kernel(release, architecture), disk.make(release, architecture, variables, folder)
        with Pc(architecture, kernel, made, folder, place, *options) as slot.pc:
            yield NatHost(slot.pc, parameters)


def _launch(ec2: Any, iam: Any, instance_type: str, ami: str, subnet: str) -> str:
    """The instance that the PC is, with a role that may move the interface."""

    def policy(**statement: Any) -> str:
        return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement}]})

    trust = policy(Action="sts:AssumeRole", Principal={"Service": "ec2.amazonaws.com"})
    iam.create_role(RoleName="nat", AssumeRolePolicyDocument=trust)
    rights = policy(Action=[f"ec2:{name}" for name in RIGHTS], Resource="*")
    iam.put_role_policy(RoleName="nat", PolicyName="move", PolicyDocument=rights)
    iam.create_instance_profile(InstanceProfileName="nat")
    iam.add_role_to_instance_profile(InstanceProfileName="nat", RoleName="nat")
    made = ec2.run_instances(
        ImageId=ami,
        InstanceType=instance_type,
        MinCount=1,
        MaxCount=1,
        SubnetId=subnet,
        PrivateIpAddress=ADDRESS,
        IamInstanceProfile={"Name": "nat"},
        MetadataOptions={"HttpTokens": "required"},
    )["Instances"][0]["InstanceId"]
    ec2.get_waiter("instance_running").wait(InstanceIds=[made], WaiterConfig={"Delay": 1, "MaxAttempts": 30})
    return str(made)
