# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pair of each kind, from the first `site` to `teardown`: what its user does, and what others do behind its back."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from calls import Account

from lab.account import FLOATING_ADDRESS, make_account
from lab.hosts.wait import wait_until

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGqq1Wv5lZ1mQ8a9m0w0X0m3o8bJ0Zr0n3mV8p2w6c1T user"
OF_SITE = {"egress_url": "https://checkip.example.com", "public_key": KEY}
STATE_SECONDS = 30.0


def site(account: Account, heading: str, is_check: bool = False, revision: str = "3f0c9a1be27d", **more: Any) -> None:
    """The calls of that playbook. revision: of the hosts' disks. more: variables from now on, without their prefix."""
    account.heading(heading)
    account.variables.update({f"provision_{name}": value for name, value in more.items()})
    made = account.run("nat_pair", is_check, routes="without", **OF_SITE)
    assert not made.get("failed"), made["msg"]
    account.run("nat_pair", is_check, routes="only")
    revisions = {host["name"]: {"evernat_revision": {"revision": revision}} for host in made["hosts"]}
    account.run("nat_replacement", is_check, revisions)


def verify(account: Account, heading: str) -> None:
    account.heading(heading)
    account.run("nat_pair_verify")


def teardown(account: Account, heading: str) -> None:
    account.heading(heading)
    users = account.variables.get("provision_elastic_ips", [])
    account.run("nat_pair_removal", name="nat", elastic_ips=users)


def own(account: Account, operation: str, kind: str, name: str) -> dict[str, Any]:
    """The object with this name."""
    (found,) = getattr(account.ec2, operation)(Filters=[{"Name": "tag:Name", "Values": [name]}])[kind]
    return found["Instances"][0] if kind == "Reservations" else found


def instance(account: Account, name: str) -> str:
    return own(account, "describe_instances", "Reservations", name)["InstanceId"]


def wait_for(account: Account, instance_id: str, state: str) -> None:
    def now() -> str:
        return account.aws.snapshot().instances[instance_id].state

    wait_until(f"{instance_id} is {state}", lambda: now() == state, STATE_SECONDS, now)


def shared_interface(account: Account) -> None:
    ec2, vpc = account.ec2, make_account(account.ec2, account.aws.settings.zone, KEY)
    typed = {"name": "nat", "subnet_id": vpc.public_subnet_id, "route_table_ids": [vpc.private_route_table_id]}
    site(account, "site --check with the README's three values", is_check=True, **typed)
    site(account, "site with an address for the interface", eni_ip=FLOATING_ADDRESS)
    interface = own(account, "describe_network_interfaces", "NetworkInterfaces", "nat")["NetworkInterfaceId"]
    ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=instance(account, "nat-a"), DeviceIndex=1)
    verify(account, "verify, while nat-a serves")
    site(account, "site again")

    users = ec2.allocate_address(Domain="vpc")["AllocationId"]
    more = {"eni_ip_count": 2, "elastic_ips": [users], "tags": {"team": "network"}, "monitoring_cidrs": ["10.0.9.0/24"]}
    more["open_ports"] = [{"port": 8125, "protocol": "udp", "sources": ["10.0.8.0/24"]}]
    site(account, "site with other wishes, and an Elastic IP of the user's", revision="0a1b2c3d4e5f", **more)

    ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": True})
    ec2.delete_route(RouteTableId=vpc.private_route_table_id, DestinationCidrBlock="0.0.0.0/0")
    hosts_group = own(account, "describe_security_groups", "SecurityGroups", "nat-hosts")["GroupId"]
    ssh = {"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": "0.0.0.0/0"}
    ec2.authorize_security_group_ingress(GroupId=hosts_group, **ssh)
    ec2.modify_instance_metadata_options(InstanceId=instance(account, "nat-a"), HttpTokens="optional")
    account.iam.update_role(RoleName="nat-eu-west-1", Description="another one")
    verify(account, "verify, after somebody's changes")
    site(account, "site mends them, and AWS is to replace no hosts", replace_hosts=False, fencing="aws")

    stopped = instance(account, "nat-b")
    ec2.stop_instances(InstanceIds=[stopped])
    wait_for(account, stopped, "stopped")
    site(account, "site with a stopped host")
    ec2.modify_instance_attribute(InstanceId=stopped, DisableApiTermination={"Value": True})
    teardown(account, "teardown with a protected host")
    ec2.modify_instance_attribute(InstanceId=stopped, DisableApiTermination={"Value": False})
    kept = own(account, "describe_addresses", "Addresses", "nat-10.0.1.101")["AllocationId"]
    account.variables["provision_elastic_ips"] = [users, kept]
    teardown(account, "teardown, while the user keeps an Elastic IP that site has made")
    teardown(account, "teardown again")
    verify(account, "verify without a pair")


def host_per_zone(account: Account) -> None:
    vpc = make_account(account.ec2, account.aws.settings.zone, KEY, ["eu-west-1b", "eu-west-1c"])
    hosts = [
        {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
        for name, zone in zip("abc", vpc.zones)
    ]
    site(account, "site in two zones, with a spot instance", name="nat", hosts=hosts[:2], spot=True)
    verify(account, "verify")
    site(account, "site with a third zone", hosts=hosts)
    site(account, "site without the third zone", hosts=[*hosts[:2], {**hosts[2], "state": "absent"}])
    teardown(account, "teardown")


def own_network(account: Account) -> None:
    cidrs = {"cidr": "10.9.0.0/16", "public_cidr": "10.9.1.0/24", "private_cidrs": ["10.9.2.0/24", "10.9.3.0/24"]}
    policy = '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:Get*", "Resource": "*"}]}'
    arns = [account.iam.create_policy(PolicyName=name, PolicyDocument=policy)["Policy"]["Arn"] for name in ("a", "b")]
    of_company = {"managed_policies": arns, "role_path": "/network/", "replace_hosts": False}
    site(account, "site with a VPC of its own", name="nat", network={"zone": "eu-west-1a", **cidrs}, **of_company)
    site(account, "site without one of the company's policies", managed_policies=arns[:1])
    teardown(account, "teardown")


PAIRS: dict[str, Callable[[Account], None]] = {
    "shared-interface": shared_interface,
    "host-per-zone": host_per_zone,
    "own-network": own_network,
}
