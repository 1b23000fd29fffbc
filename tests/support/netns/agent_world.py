# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A test environment for real agent processes: two hosts and a VPC as network namespaces, and the emulated EC2.

Emulator hooks apply each attach and detach to the host's links. The hosts are plain namespaces without systemd or
Pacemaker; tests/e2e covers those.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from lab import ROOT
from lab.aws import (
    DEBIAN_13_AMI,
    Aws,
    AwsSettings,
    Hooks,
    InterfaceRecord,
    access,
)

REGION = "eu-west-1"
PRIMARY = {"a": "10.0.1.11", "b": "10.0.1.12"}
PRIVATE_IP = "10.0.1.100"
GATEWAY = "10.0.1.1"
ENDPOINT_PORT = 8080
LINK = "ens6"
ACTIONS = (
    "DescribeNetworkInterfaces",
    "AttachNetworkInterface",
    "DetachNetworkInterface",
    "DescribeRouteTables",  # from here on: for the drift check and its repairs
    "DescribeNetworkAcls",
    "DescribeSecurityGroups",
    "DescribeSubnets",
    "ModifyNetworkInterfaceAttribute",
)
IMDS_ADDRESS = "169.254.169.254"


def run(*argv: str, check: bool = True, **options: Any) -> subprocess.CompletedProcess[str]:
    """Run a command for at most 20 s. Raise CalledProcessError with its output as a note."""
    options = {"capture_output": True, "text": True, "timeout": 20, **options}
    try:
        return subprocess.run(argv, check=check, **options)
    except subprocess.CalledProcessError as error:
        raise AssertionError(f"{' '.join(argv)} ended with {error.returncode}: {error.stderr}") from error


def policy(statement: dict[str, Any]) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def install_agent(into: Path) -> Path:
    """Install the agents as on a node, readable by all users. Return the directory of their launchers."""
    for source, target in (
        ("roles/cluster/files/ocf", "."),
        ("agent", "lib/evernat"),
        ("plugins/module_utils/_evernat_core", "lib/evernat/_evernat_core"),
    ):
        shutil.copytree(ROOT / source, into / target, dirs_exist_ok=True, ignore=shutil.ignore_patterns("__pycache__"))
    (into / "lib/evernat-current").symlink_to("evernat")
    for path in (into, *into.rglob("*")):
        path.chmod(0o755 if path.is_dir() or path.parent.parent.name == "resource.d" else 0o644)
    return into / "resource.d/evernat"


class Wires(Hooks):
    """Emulator hooks that move the ENI's link between namespaces."""

    def __init__(self, namespaces: dict[str, str], limbo: str) -> None:
        self.namespaces = namespaces
        self.limbo = limbo
        self.instances: dict[str, str] = {}  # node by instance ID
        self.dead: set[str] = set()
        self.plugs = True
        self._lock = threading.Lock()

    def interface_plug(self, interface: InterfaceRecord, instance_id: str, device_index: int) -> None:
        with self._lock:
            if self.plugs and device_index > 0 and instance_id in self.instances:
                run("ip", "-n", self.limbo, "link", "set", LINK, "netns", self.namespaces[self.instances[instance_id]])

    def interface_unplug(self, interface_id: str, instance_id: str) -> None:
        with self._lock:
            if instance_id in self.instances:
                # A link that was never plugged in is already in the namespace `limbo`.
                where = self.namespaces[self.instances[instance_id]]
                run("ip", "-n", where, "link", "set", LINK, "netns", self.limbo, check=False)

    def holder_is_dead(self, instance_id: str) -> bool:
        return self.instances.get(instance_id) in self.dead


class World:
    """Two nodes, a and b, and one ENI, from `up()` until `down()`. All names contain this process's ID."""

    def __init__(self) -> None:
        name = f"evt-agent-{os.getpid()}"
        self.vpc = f"{name}-vpc"
        self.hosts = {host: f"{name}-{host}" for host in PRIMARY}
        self.wires = Wires(self.hosts, self.vpc)
        self.aws = Aws(AwsSettings(region=REGION), self.wires)
        self.folder = Path(tempfile.mkdtemp(prefix="evt-agent-"))
        self.folder.chmod(0o755)
        self.agents = install_agent(self.folder / "ocf")
        self.attributes = self.folder / "attributes"
        self.interface_id = ""
        self.mac = ""
        self.instance_ids: dict[str, str] = {}

    # Setup and teardown

    def up(self) -> World:
        self._make_network()
        self.aws.start()
        host, port = self.aws.listen("127.0.0.1", 0)
        self.aws.listen(GATEWAY, ENDPOINT_PORT, netns=self.vpc)
        self.aws.listen_imds(IMDS_ADDRESS, 80, netns=self.vpc)
        self.ec2 = access.client("ec2", f"http://{host}:{port}", REGION)
        self._make_account(access.client("iam", f"http://{host}:{port}", REGION))
        run("ip", "-n", self.vpc, "link", "set", LINK, "address", self.mac)
        for host in self.hosts:
            self.in_host(host, "iptables", "-t", "nat", *self.snat_rule("-A"))
        return self

    def down(self) -> None:
        self.aws.close()
        for namespace in (*self.hosts.values(), self.vpc):
            run("ip", "netns", "del", namespace, check=False)
        self._forget()
        shutil.rmtree(self.folder)

    def _forget(self) -> None:
        """Delete the agent's state in /run, which all namespaces share."""
        for name in (f"evernat-eni-{self.interface_id}.lock", f"evernat-{self.interface_id}.path"):
            Path("/run", name).unlink(missing_ok=True)
        for file in self.folder.glob("identity-*/current"):
            file.unlink()

    @staticmethod
    def snat_rule(operation: str) -> list[str]:
        """Return the iptables arguments for the SNAT rule of the role `router`."""
        rule = "POSTROUTING -s 10.0.2.0/24 -m mark --mark 0x45 -j SNAT --to-source 10.0.1.100 --random-fully"
        return [operation, *rule.split()]

    def _make_network(self) -> None:
        for namespace in (self.vpc, *self.hosts.values()):
            run("ip", "netns", "add", namespace)
            run("ip", "-n", namespace, "link", "set", "lo", "up")
        run("ip", "-n", self.vpc, "link", "add", "bridge0", "address", "02:00:00:00:01:01", "type", "bridge")
        run("ip", "-n", self.vpc, "addr", "add", f"{GATEWAY}/24", "dev", "bridge0")
        run("ip", "-n", self.vpc, "addr", "add", f"{IMDS_ADDRESS}/32", "dev", "lo")
        run("ip", "-n", self.vpc, "link", "set", "bridge0", "up")
        for host, namespace in self.hosts.items():
            run(
                "ip",
                "-n",
                self.vpc,
                "link",
                "add",
                f"port-{host}",
                "type",
                "veth",
                "peer",
                "name",
                "ens5",
                "netns",
                namespace,
            )
            self._bridge(f"port-{host}")
            run("ip", "-n", namespace, "addr", "add", f"{PRIMARY[host]}/24", "dev", "ens5")
            run("ip", "-n", namespace, "link", "set", "ens5", "up")
            run("ip", "-n", namespace, "route", "add", "default", "via", GATEWAY)
            # In a VPC, an interface gets ARP requests only for its own addresses.
            self.in_host(host, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv4.conf.all.arp_ignore=1")
        run("ip", "-n", self.vpc, "link", "add", "port-eni", "type", "veth", "peer", "name", LINK)
        self._bridge("port-eni")

    def _bridge(self, port: str) -> None:
        run("ip", "-n", self.vpc, "link", "set", port, "master", "bridge0")
        run("ip", "-n", self.vpc, "link", "set", port, "up")

    def _make_account(self, iam: Any) -> None:
        actions = [f"ec2:{name}" for name in ACTIONS]
        trust = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}}
        rights = {"Effect": "Allow", "Action": actions, "Resource": "*"}
        iam.create_role(RoleName="nat", AssumeRolePolicyDocument=policy(trust))
        iam.put_role_policy(RoleName="nat", PolicyName="move", PolicyDocument=policy(rights))
        iam.create_instance_profile(InstanceProfileName="nat")
        iam.add_role_to_instance_profile(InstanceProfileName="nat", RoleName="nat")
        vpc = self.ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        subnet = self.ec2.create_subnet(VpcId=vpc, CidrBlock="10.0.1.0/24")["Subnet"]["SubnetId"]
        gateway = self.ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        self.ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc)
        (main,) = self.ec2.describe_route_tables(Filters=[{"Name": "vpc-id", "Values": [vpc]}])["RouteTables"]
        self.ec2.create_route(RouteTableId=main["RouteTableId"], DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway)
        for host, address in PRIMARY.items():
            made = self.ec2.run_instances(
                ImageId=DEBIAN_13_AMI,
                InstanceType="t3.small",
                MinCount=1,
                MaxCount=1,
                SubnetId=subnet,
                PrivateIpAddress=address,
                IamInstanceProfile={"Name": "nat"},
                MetadataOptions={"HttpTokens": "required", "HttpPutResponseHopLimit": 1},
            )["Instances"][0]
            self.instance_ids[host] = made["InstanceId"]
            self.wires.instances[made["InstanceId"]] = host
        self.ec2.get_waiter("instance_running").wait(
            InstanceIds=list(self.instance_ids.values()), WaiterConfig={"Delay": 1}
        )
        interface = self.ec2.create_network_interface(SubnetId=subnet, PrivateIpAddress=PRIVATE_IP)["NetworkInterface"]
        self.interface_id, self.mac = interface["NetworkInterfaceId"], interface["MacAddress"]
        self.ec2.modify_network_interface_attribute(
            NetworkInterfaceId=self.interface_id, SourceDestCheck={"Value": False}
        )

    # Queries and actions

    def in_host(self, host: str, *argv: str, check: bool = True, **options: Any) -> subprocess.CompletedProcess[str]:
        return run("ip", "netns", "exec", self.hosts[host], *argv, check=check, **options)

    def environ(self, **changes: str) -> dict[str, str]:
        """Return Pacemaker's environment. `changes` overrides parameters or, in capitals, variables."""
        parameters = {
            "interface_id": self.interface_id,
            "mac_address": self.mac,
            "private_ip": PRIVATE_IP,
            "subnet": "10.0.1.0/24",
            "region": REGION,
            "endpoint": f"http://{GATEWAY}:{ENDPOINT_PORT}",
            "detach_grace": "2",
            "holddown": "0",
            "CRM_meta_timeout": "20000",
            "CRM_meta_interval": "5000",
            "CRM_meta_on_node": "nat-b",
        }
        environ = {
            "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
            "OCF_RESOURCE_INSTANCE": "eni",
            "HA_LOGFACILITY": "none",
        }
        for name, value in {**parameters, **changes}.items():
            environ[name if name.isupper() else f"OCF_RESKEY_{name}"] = value
        return environ

    def agent(self, host: str, action: str, agent: str = "eni", **changes: str) -> subprocess.CompletedProcess[str]:
        """Run an agent's action on a node, and wait for it."""
        argv = self.agent_argv(host, action, agent)
        return run(*argv, check=False, env=self.environ(**changes), timeout=60, stdin=subprocess.DEVNULL)

    def agent_argv(self, host: str, action: str, agent: str = "eni") -> list[str]:
        return ["ip", "netns", "exec", self.hosts[host], *self.own_identity(host), str(self.agents / agent), action]

    def own_identity(self, host: str) -> list[str]:
        """Return a prefix for `ip netns exec` that gives a node its own directory for the watcher's credentials."""
        private = self.folder / f"identity-{host}"
        private.mkdir(exist_ok=True)
        return ["/bin/sh", "-ec", '/bin/mount -n --mkdir --bind "$0" /run/evernat-identity; exec "$@"', str(private)]

    def interface(self) -> Any:
        return self.aws.snapshot().interfaces[self.interface_id]

    def holder(self) -> str | None:
        """Return the node to which EC2 has attached the ENI."""
        attachment = self.interface().attachment
        return None if attachment is None else self.wires.instances[attachment.instance_id]

    def is_up(self, host: str) -> bool:
        """Return whether the ENI's link is up on a node, or any link there has its address."""
        links = self.in_host(host, "ip", "-br", "link", "show", "up").stdout
        return LINK in links or PRIVATE_IP in self.in_host(host, "ip", "-br", "addr").stdout

    def actions(self, since: int) -> list[str]:
        """Return the nodes' EC2 calls since a mark."""
        return [
            call.action for call in self.aws.calls.since(since) if call.host != "operator" and call.service == "ec2"
        ]

    def mark(self) -> int:
        return len(self.aws.calls.since(0))

    def reset(self) -> None:
        """Restore the initial state: a detached ENI, healthy nodes and no faults."""
        self.aws.faults.clear()
        self.aws.settings.dead_detach = "completes"
        self.aws.settings.attach_delay = self.aws.settings.detach_delay = 0.0
        self.wires.plugs = True
        self.wires.dead.clear()
        self._forget()
        attachment = self.interface().attachment
        if attachment is not None:
            self.ec2.detach_network_interface(AttachmentId=attachment.id, Force=True)
        wait_for(lambda: self.interface().attachment is None, 30, "the interface to be free")
        for host in self.hosts:
            self.in_host(host, "ip", "link", "set", "ens5", "up")
            self.in_host(host, "ip", "route", "replace", "default", "via", GATEWAY)
            self.in_host(host, "ip", "route", "del", "blackhole", f"{GATEWAY}/32", check=False)
            self.in_host(host, "sysctl", "-qw", "net.ipv4.ip_forward=1")
            self.in_host(host, "ip", "route", "flush", "table", "100", check=False)
            while self.in_host(host, "ip", "rule", "del", "table", "100", check=False).returncode == 0:
                pass
            if self.in_host(host, "iptables", "-t", "nat", *self.snat_rule("-C"), check=False).returncode:
                self.in_host(host, "iptables", "-t", "nat", *self.snat_rule("-A"))


@contextlib.contextmanager
def world() -> Iterator[World]:
    made = World()
    try:
        yield made.up()
    finally:
        made.down()


def wait_for(condition: Callable[[], bool], seconds: float, what: str) -> float:
    """Poll until the condition holds, and return the elapsed seconds. Raise AssertionError on timeout."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > seconds:
            raise AssertionError(f"waited {seconds} s in vain for {what}")
        time.sleep(0.05)
    return time.monotonic() - began
