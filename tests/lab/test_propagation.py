# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that association and route changes appear in the API immediately and affect packets after independent delays."""

from __future__ import annotations

import threading
import time
from typing import Any

import pytest
from conformance import Account, account, refused

from lab.aws import Hooks
from lab.aws.snapshot import Snapshot

SHORT, LONG = 0.3, 2.0
NEVER = 600.0  # longer than a test
SETTING = {"address": "association_delay", "route": "route_delay"}
ROUTE = {"DestinationCidrBlock": "0.0.0.0/0"}


class Watcher(Hooks):
    """Notes when packets see the Elastic IP at an interface, and when the default route leads there."""

    def __init__(self) -> None:
        self.seen: dict[tuple[str, str], float] = {}
        self._changed = threading.Condition()

    def network_changed(self, snapshot: Snapshot) -> None:
        addressed = {("address", each.id) for each in snapshot.interfaces.values() if each.public_ips}
        routes = [route for table in snapshot.route_tables.values() for route in table.routes]
        routed = {("route", route.target_id) for route in routes if route.cidr == "0.0.0.0/0"}
        addressed |= {(address, each.id) for each in snapshot.interfaces.values() for address in each.private_ips}
        with self._changed:
            self.seen = {fact: self.seen.get(fact, time.monotonic()) for fact in addressed | routed}
            self._changed.notify_all()

    def wait(self, *fact: str) -> float:
        """When it was first seen, by time.monotonic()."""
        with self._changed:
            assert self._changed.wait_for(lambda: fact in self.seen, 5), f"{fact} not within 5 s, but {self.seen}"
            return self.seen[fact]  # type: ignore[index]


class Service:
    """An Elastic IP and a default route, which lead to one of two interfaces."""

    def __init__(self, aws: Account, watcher: Watcher) -> None:
        self.aws, self.watcher = aws, watcher
        self.old, self.new = aws.new_interface(), aws.new_interface()
        self.table = aws.ec2.create_route_table(VpcId=aws.vpc)["RouteTable"]["RouteTableId"]
        self.allocation = aws.ec2.allocate_address(Domain="vpc")["AllocationId"]
        aws.ec2.create_route(RouteTableId=self.table, NetworkInterfaceId=self.old, **ROUTE)
        self.associate(self.old)
        watcher.wait("address", self.old)
        watcher.wait("route", self.old)

    def associate(self, eni: str, **more: Any) -> str:
        made = self.aws.ec2.associate_address(AllocationId=self.allocation, NetworkInterfaceId=eni, **more)
        return str(made["AssociationId"])

    def end_delay(self, fact: str) -> None:
        """What packets have not seen of it takes effect. They see it with the next change of the account."""
        setattr(self.aws.aws.settings, SETTING[fact], 0.0)
        self.aws.new_interface()

    def told(self) -> tuple[str | None, str]:
        """What EC2 says: who has the address, and where the route leads."""
        (address,) = self.aws.ec2.describe_addresses(AllocationIds=[self.allocation])["Addresses"]
        routes = self.aws.ec2.describe_route_tables(RouteTableIds=[self.table])["RouteTables"][0]["Routes"]
        return address.get("NetworkInterfaceId"), routes[-1]["NetworkInterfaceId"]


@pytest.mark.parametrize(("sooner", "later"), [("address", "route"), ("route", "address")])
@pytest.mark.parametrize("delay", [0.0, SHORT])
def test_both_take_effect_in_their_own_time(sooner: str, later: str, delay: float) -> None:
    watcher = Watcher()
    with account(watcher, association_delay=0.0, route_delay=0.0, reassign_delay=60) as aws:
        service = Service(aws, watcher)
        settings = aws.aws.settings
        setattr(settings, SETTING[sooner], delay)
        setattr(settings, SETTING[later], NEVER)
        began = time.monotonic()
        service.associate(service.new, AllowReassociation=True)
        aws.ec2.replace_route(RouteTableId=service.table, NetworkInterfaceId=service.new, **ROUTE)
        assert service.told() == (service.new, service.new)
        assert watcher.wait(sooner, service.new) - began >= delay - 0.01
        assert (later, service.old) in watcher.seen
        service.end_delay(later)
        watcher.wait(later, service.new)
        assert not {("address", service.old), ("route", service.old)} & set(watcher.seen)


def test_a_private_address_moves_as_slowly_as_its_elastic_ip() -> None:
    watcher = Watcher()
    with account(watcher, association_delay=0.0) as aws:
        service, assign = Service(aws, watcher), aws.ec2.assign_private_ip_addresses
        assigned = assign(NetworkInterfaceId=service.new, SecondaryPrivateIpAddressCount=1)
        private = assigned["AssignedPrivateIpAddresses"][0]["PrivateIpAddress"]
        service.associate(service.new, PrivateIpAddress=private, AllowReassociation=True)
        watcher.wait("address", service.new)
        aws.aws.settings.association_delay = NEVER
        assign(NetworkInterfaceId=service.old, PrivateIpAddresses=[private], AllowReassignment=True)
        aws.ec2.replace_route(RouteTableId=service.table, NetworkInterfaceId=service.new, **ROUTE)
        watcher.wait("route", service.new)
        assert {(private, service.new), ("address", service.new)} <= set(watcher.seen)
        assert (private, service.old) not in watcher.seen
        service.end_delay("address")
        watcher.wait(private, service.old)
        assert ("address", service.old) in watcher.seen


def test_the_winner_is_known_before_the_effect() -> None:
    """Two hosts want a free address: the second is refused, though no packet has seen the first yet."""
    watcher = Watcher()
    with account(watcher, association_delay=0.0) as aws:
        service = Service(aws, watcher)
        association = aws.ec2.describe_addresses()["Addresses"][0]["AssociationId"]
        aws.aws.settings.association_delay = NEVER
        aws.ec2.disassociate_address(AssociationId=association)
        service.associate(service.new, AllowReassociation=False)
        with refused("Resource.AlreadyAssociated"):
            service.associate(service.old, AllowReassociation=False)
        assert ("address", service.old) in watcher.seen
        service.end_delay("address")
        watcher.wait("address", service.new)
        assert ("address", service.old) not in watcher.seen


def test_a_change_that_is_taken_back_never_lasts() -> None:
    watcher = Watcher()
    with account(watcher, association_delay=0.0) as aws:
        service = Service(aws, watcher)
        aws.aws.settings.association_delay = LONG
        service.associate(service.new, AllowReassociation=True)
        time.sleep(LONG * 3 / 4)
        service.associate(service.old, AllowReassociation=True)
        watcher.wait("address", service.new)
        watcher.wait("address", service.old)
        time.sleep(SHORT)
        assert ("address", service.new) not in watcher.seen
