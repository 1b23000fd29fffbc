# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Life cycle of each cluster topology, from the first `site` to `teardown`, with user actions and external changes.

Wherever possible, a list has two items in an order that differs from EC2's. A single item would hide a call that
handles only the first.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from lab.account import FLOATING_ADDRESS, make_account, make_subnet
from lab.hosts.wait import wait_until
from tests.support.snapshots.calls import Account

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGqq1Wv5lZ1mQ8a9m0w0X0m3o8bJ0Zr0n3mV8p2w6c1T user"
OF_SITE = {"egress_url": "https://checkip.example.com", "public_key": KEY}
REVISION = "3f0c9a1be27d"  # of the nodes' disks
STATE_SECONDS = 30.0
TAGS = {"team": "network", "cost-center": 7}


def site(account: Account, heading: str, is_check: bool = False, revision: str = REVISION, **more: Any) -> None:
    """Make the calls of `site` for a disk revision. `more` sets provision_* variables for this and later runs."""
    account.heading(heading)
    account.variables.update({f"provision_{name}": value for name, value in more.items()})
    made = account.run("nat_pair", is_check, routes="without", **OF_SITE)
    assert not made.get("failed"), made["msg"]
    account.run("nat_pair", is_check, routes="only")
    revisions = {host["name"]: {"evernat_revision": {"revision": revision}} for host in made["hosts"]}
    account.run("nat_replacement", is_check, revisions)


def refused(account: Account, heading: str, **more: Any) -> None:
    """Record a run that is refused. `more` sets provision_* variables for this run only."""
    account.heading(heading)
    usual = account.variables
    account.variables = {**usual, **{f"provision_{name}": value for name, value in more.items()}}
    assert account.run("nat_pair", routes="without", **OF_SITE).get("failed"), heading
    account.variables = usual


def verify(account: Account, heading: str) -> None:
    account.heading(heading)
    account.run("nat_pair_verify")


def teardown(account: Account, heading: str) -> None:
    account.heading(heading)
    users = account.variables.get("provision_elastic_ips", [])
    account.run("nat_pair_removal", name="nat", elastic_ips=users)


def own(account: Account, operation: str, kind: str, name: str) -> dict[str, Any]:
    """Return the resource with this Name tag."""
    (found,) = getattr(account.ec2, operation)(Filters=[{"Name": "tag:Name", "Values": [name]}])[kind]
    return found["Instances"][0] if kind == "Reservations" else found


def instance(account: Account, name: str) -> str:
    return own(account, "describe_instances", "Reservations", name)["InstanceId"]


def lead_to_home(account: Account, name: str) -> str:
    """Associate an egress IP with its preferred node, as the agent's start does. Return the association."""
    interface = own(account, "describe_network_interfaces", "NetworkInterfaces", name)["NetworkInterfaceId"]
    address = own(account, "describe_addresses", "Addresses", name)["AllocationId"]
    return account.ec2.associate_address(AllocationId=address, NetworkInterfaceId=interface)["AssociationId"]


def further_clients(account: Account, vpc_id: str, cidr: str) -> str:
    """Create a private subnet with its own route table, and return the table's ID."""
    return make_subnet(account.ec2, vpc_id, cidr, account.aws.settings.zone)[1]


def users_elastic_ips(account: Account) -> list[str]:
    """Allocate two Elastic IPs, and return their IDs in reverse order."""
    return [account.ec2.allocate_address(Domain="vpc")["AllocationId"] for _unused in range(2)][::-1]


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

    users = users_elastic_ips(account)
    more = {
        "eni_ip_count": 3,
        "elastic_ips": users,
        "tags": TAGS,
        "monitoring_cidrs": ["10.0.9.0/24", "10.0.7.0/24"],
        "open_ports": [{"port": 8125, "protocol": "udp", "sources": ["10.0.8.0/24"]}],
        "route_table_ids": [further_clients(account, vpc.vpc_id, "10.0.3.0/24"), vpc.private_route_table_id],
        "repair_drift": ["route", "elastic_ip"],
    }
    site(account, "site with other wishes, and Elastic IPs of the user's", revision="0a1b2c3d4e5f", **more)

    ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": True})
    ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, Description={"Value": "another one"})
    ec2.assign_private_ip_addresses(NetworkInterfaceId=interface, PrivateIpAddresses=["10.0.1.150"])
    ec2.delete_route(RouteTableId=vpc.private_route_table_id, DestinationCidrBlock="0.0.0.0/0")
    hosts_group = own(account, "describe_security_groups", "SecurityGroups", "nat-hosts")["GroupId"]
    ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, Groups=[hosts_group])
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
    ec2.modify_instance_attribute(InstanceId=stopped, DisableApiStop={"Value": True})
    teardown(account, "teardown with a protected host")
    ec2.modify_instance_attribute(InstanceId=stopped, DisableApiTermination={"Value": False})
    ec2.modify_instance_attribute(InstanceId=stopped, DisableApiStop={"Value": False})
    others = ec2.create_network_interface(SubnetId=vpc.public_subnet_id)["NetworkInterface"]["NetworkInterfaceId"]
    table = ec2.create_route_table(VpcId=vpc.vpc_id)["RouteTable"]["RouteTableId"]
    ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=others)  # must be kept
    kept = own(account, "describe_addresses", "Addresses", "nat-10.0.1.102")["AllocationId"]
    account.variables["provision_elastic_ips"] = [*users, kept]
    teardown(account, "teardown, while the user keeps an Elastic IP that site has made")
    teardown(account, "teardown again")
    verify(account, "verify without a pair")


def host_per_zone(account: Account) -> None:
    vpc = make_account(account.ec2, account.aws.settings.zone, KEY, ["eu-west-1b", "eu-west-1c"])
    hosts = [
        {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
        for name, zone in zip("abc", vpc.zones)
    ]
    hosts[0]["route_table_ids"].insert(0, further_clients(account, vpc.vpc_id, "10.0.3.0/24"))
    hosts.append({**hosts[0], "name": "d", "route_table_ids": [further_clients(account, vpc.vpc_id, "10.0.4.0/24")]})
    more = {"key_name": "mine", "public_key": KEY, "tags": TAGS, "repair_drift": ["source_dest_check"], "spot": True}
    site(account, "site in two zones, with a spot instance", name="nat", hosts=hosts[:2], **more)
    verify(account, "verify")
    lead_to_home(account, "nat-a")
    site(account, "site with a third zone and a fourth host, while nat-a serves", hosts=hosts)
    absent = [{**host, "state": "absent"} for host in hosts]
    refused(account, "site without the last two hosts", hosts=[*hosts[:2], *absent[2:]])
    with account.untold():
        site(account, "site without the fourth host", hosts=[*hosts[:3], absent[3]])
    account.variables["provision_hosts"] = [*hosts[:2], *absent[2:]]
    serving = lead_to_home(account, "nat-c")
    account.heading("site without the third zone too, whose host still serves")
    account.run("nat_pair", routes="without", **OF_SITE)
    account.ec2.disassociate_address(AssociationId=serving)
    site(account, "site without the third zone")
    teardown(account, "teardown")


def own_network(account: Account) -> None:
    cidrs = {"cidr": "10.9.0.0/16", "public_cidr": "10.9.1.0/24", "private_cidrs": ["10.9.2.0/24", "10.9.3.0/24"]}
    policy = '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:Get*", "Resource": "*"}]}'
    arns = [account.iam.create_policy(PolicyName=name, PolicyDocument=policy)["Policy"]["Arn"] for name in "dcba"]
    of_company = {"managed_policies": arns, "permissions_boundary": arns[0], "role_path": "/network/"}
    of_company.update(replace_hosts=False, eni_ip="10.9.1.100", eni_ip_count=2, repair_drift=["route"])
    site(account, "site with a VPC of its own", name="nat", network={"zone": "eu-west-1a", **cidrs}, **of_company)
    public = own(account, "describe_subnets", "Subnets", "nat-public")["SubnetId"]
    account.ec2.modify_subnet_attribute(SubnetId=public, MapPublicIpOnLaunch={"Value": True})
    vpc = own(account, "describe_vpcs", "Vpcs", "nat")["VpcId"]
    (used,) = own(account, "describe_route_tables", "RouteTables", "nat-public")["Associations"]
    others = account.ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
    account.ec2.replace_route_table_association(AssociationId=used["RouteTableAssociationId"], RouteTableId=others)
    less = {"managed_policies": arns[:2], "permissions_boundary": arns[1]}
    site(account, "site with another boundary, after somebody has changed a subnet and its table", **less)
    (used,) = account.ec2.describe_route_tables(RouteTableIds=[others])["RouteTables"][0]["Associations"]
    account.ec2.disassociate_route_table(AssociationId=used["RouteTableAssociationId"])
    account.ec2.delete_route_table(RouteTableId=others)
    site(account, "site after that table is deleted")
    account.iam.put_role_policy(RoleName="nat-eu-west-1", PolicyName="of-others", PolicyDocument=policy)
    teardown(account, "teardown")


def mistakes(account: Account) -> None:
    """Record invalid settings: each is reported, and nothing is created."""
    ec2, vpc = account.ec2, make_account(account.ec2, account.aws.settings.zone, KEY, ["eu-west-1b"])
    here, there = (zone.public_subnet_id for zone in vpc.zones)
    typed = {"name": "nat", "subnet_id": here, "route_table_ids": [vpc.private_route_table_id]}
    account.variables.update({f"provision_{name}": value for name, value in typed.items()})
    ports = [{"port": 80, "sources": []}, {"port": 81, "sources": ["10.0.0.1/8"]}]
    wrong = {"eni_ip_count": 0, "open_ports": ports, "tags": {"aws:team": "x"}, "image_owner": "debian"}
    refused(account, "values that AWS would refuse, and a type that it lacks", instance_type="t3.huge", **wrong)
    refused(account, "more Elastic IPs than addresses", elastic_ips=["198.51.100.98", "198.51.100.99"])

    other_vpc = ec2.create_vpc(CidrBlock="10.8.0.0/16")["Vpc"]["VpcId"]
    foreign = ec2.create_subnet(VpcId=other_vpc, CidrBlock="10.8.1.0/24")["Subnet"]["SubnetId"]
    elsewhere = {"vpc_id": vpc.vpc_id, "subnet_id": foreign, "route_table_ids": ["rtb-0123456789abcdef0"]}
    refused(account, "a subnet of another VPC, and a table that is not there", **elsewhere)
    unnamed = {"subnet_id": "", "route_table_ids": []}
    tagged = {f"{kind}_tags": {"tier": "none", "team": "nobody"} for kind in ("vpc", "subnet", "route_table")}
    refused(account, "tags that nothing has", **unnamed, **tagged)

    taker = ec2.create_network_interface(SubnetId=here, PrivateIpAddress=FLOATING_ADDRESS)["NetworkInterface"]
    users = ec2.allocate_address(Domain="vpc")["AllocationId"]
    ec2.associate_address(AllocationId=users, NetworkInterfaceId=taker["NetworkInterfaceId"])
    in_use = {"eni_ip": FLOATING_ADDRESS, "elastic_ips": [users], "key_name": vpc.key_name, "public_key": KEY}
    refused(account, "an address, an Elastic IP and a key's name that others have", **in_use)
    unused = ec2.create_route_table(VpcId=vpc.vpc_id)["RouteTable"]["RouteTableId"]
    hosts = [{"name": "a"}, {"name": "b", "subnet_id": there}]
    refused(
        account, "a shared interface in two zones, for a table that nobody uses", hosts=hosts, route_table_ids=[unused]
    )


def mishaps(account: Account) -> None:
    """Record how `site` handles external changes to a cluster in two AZs."""
    ec2, vpc = account.ec2, make_account(account.ec2, account.aws.settings.zone, KEY, ["eu-west-1b"])
    hosts = [
        {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
        for name, zone in zip("ab", vpc.zones)
    ]
    with account.untold():
        site(account, "site", name="nat", hosts=hosts)
    interface = own(account, "describe_network_interfaces", "NetworkInterfaces", "nat-a")
    named = {"NetworkInterfaceId": interface["NetworkInterfaceId"]}
    with_host = {"AttachmentId": interface["Attachment"]["AttachmentId"], "DeleteOnTermination": True}
    ec2.modify_network_interface_attribute(**named, Attachment=with_host)
    nobody = json.dumps(
        {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", "Action": "sts:AssumeRole"}]}
    )
    account.iam.update_assume_role_policy(RoleName="nat-eu-west-1", PolicyDocument=nobody)
    account.scaling.suspend_processes(AutoScalingGroupName="nat-a", ScalingProcesses=["Launch", "HealthCheck"])
    rests = {"InstanceIds": [instance(account, "nat-b")], "ShouldDecrementDesiredCapacity": True}
    account.scaling.enter_standby(AutoScalingGroupName="nat-b", **rests)
    lead_to_home(account, "nat-a")
    users = users_elastic_ips(account)
    site(account, "site after somebody's changes, with the user's own Elastic IPs", elastic_ips=users)
    refused(account, "site with another path for the role", role_path="/network/")

    group = own(account, "describe_security_groups", "SecurityGroups", "nat-hosts")["GroupId"]
    ec2.create_network_interface(SubnetId=vpc.public_subnet_id, Groups=[group])
    others = ec2.create_security_group(GroupName="others", Description="of others", VpcId=vpc.vpc_id)["GroupId"]
    ec2.authorize_security_group_ingress(
        GroupId=others, IpPermissions=[{"IpProtocol": "-1", "UserIdGroupPairs": [{"GroupId": group}]}]
    )
    teardown(account, "teardown while others use the hosts' security group")


PAIRS: dict[str, Callable[[Account], None]] = {
    "shared-interface": shared_interface,
    "host-per-zone": host_per_zone,
    "own-network": own_network,
    "mistakes": mistakes,
    "mishaps": mishaps,
}
