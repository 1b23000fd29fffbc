# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The accounts from which the cases of what-if-*.yml start."""

from __future__ import annotations

from collections.abc import Callable

from lab.account import FLOATING_ADDRESS, make_account
from tests.support.snapshots.calls import Account
from tests.support.snapshots.pairs import KEY, instance, lead_to_home, own, site

USERS = 2  # Elastic IPs of the user's own


def no_pair(account: Account) -> None:
    vpc = make_account(account.ec2, account.aws.settings.zone, KEY, ["eu-west-1b"])
    typed = {"name": "nat", "subnet_id": vpc.public_subnet_id, "route_table_ids": [vpc.private_route_table_id]}
    account.variables.update({f"provision_{name}": value for name, value in typed.items()})
    for number in range(1, USERS + 1):
        tags = [{"ResourceType": "elastic-ip", "Tags": [{"Key": "Name", "Value": f"users-{number}"}]}]
        account.ec2.allocate_address(Domain="vpc", TagSpecifications=tags)


def shared_interface(account: Account) -> None:
    """nat-a serves."""
    no_pair(account)
    site(account, "site", eni_ip=FLOATING_ADDRESS)
    interface = own(account, "describe_network_interfaces", "NetworkInterfaces", "nat")["NetworkInterfaceId"]
    account.ec2.attach_network_interface(
        NetworkInterfaceId=interface, InstanceId=instance(account, "nat-a"), DeviceIndex=1
    )


def host_per_zone(account: Account) -> None:
    """Each of three hosts serves its own clients."""
    vpc = make_account(account.ec2, account.aws.settings.zone, KEY, ["eu-west-1b", "eu-west-1c"])
    hosts = [
        {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
        for name, zone in zip("abc", vpc.zones)
    ]
    site(account, "site", name="nat", hosts=hosts)
    for host in hosts:
        lead_to_home(account, f"nat-{host['name']}")
    account.run("nat_pair", routes="only")


def own_network(account: Account) -> None:
    """AWS replaces no hosts, and they have no public addresses."""
    cidrs = {"cidr": "10.9.0.0/16", "public_cidr": "10.9.1.0/24", "private_cidrs": ["10.9.2.0/24"]}
    more = {"replace_hosts": False, "public_addresses": False, "admin_cidrs": ["10.8.0.0/16"]}
    site(account, "site", name="nat", network={"zone": "eu-west-1a", **cidrs}, **more)


ACCOUNTS: dict[str, Callable[[Account], None]] = {
    "no-pair": no_pair,
    "shared-interface": shared_interface,
    "host-per-zone": host_per_zone,
    "own-network": own_network,
}
