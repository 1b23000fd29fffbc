# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that association and route changes appear in the API immediately and affect packets after independent delays."""

from __future__ import annotations

import contextlib
import os
import select
import threading
import time
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest

from lab.aws import AwsSettings, Hooks, propagation
from lab.aws.snapshot import Snapshot
from lab.profiles import PROFILES
from lab.vpc import namespaces
from lab.vpc.fabric import SERVER_ADDRESSES, Fabric
from tests.support.emulator.conformance import Account, account, refused
from tests.support.lab.vpc_helpers import ELASTIC, HOST_A, HOST_B, NETWORK, Echo, ask, udp, with_pair

SHARED_ADDRESS = "10.0.1.77"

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


def test_each_group_of_flows_moves_in_its_own_time_with_a_gap(monkeypatch: pytest.MonkeyPatch) -> None:
    now, place, timers = 0.0, ("eni-a", "a"), []
    monkeypatch.setattr(propagation, "time", SimpleNamespace(monotonic=lambda: now))
    settings = AwsSettings(association_delay=1.0, flow_spread=6.0, move_gap=3.0)
    world: Any = SimpleNamespace(settings=settings, follow=lambda delay, _change: timers.append(now + delay))
    packets = propagation.Propagation(world, lambda: Snapshot(associations={ELASTIC: place}))
    packets.take()
    now, place, timers = 100.0, ("eni-b", "b"), []
    assert not packets.take().propagating
    seen = {}
    for now in sorted(timers):
        seen[now - 100] = "".join(place[1] if place else "-" for place in packets.take().propagating.get(ELASTIC, ()))
    assert seen == {1: "-aaa", 3: "--aa", 4: "b-aa", 5: "b--a", 6: "bb-a", 7: "bb--", 8: "bbb-", 10: ""}


@pytest.mark.root
@pytest.mark.parametrize(
    "shared", ["", SHARED_ADDRESS], ids=["between two private addresses", "with its private address"]
)
def test_a_propagating_address_carries_each_flow_through_one_host_or_none(shared: str) -> None:
    old, new = ((host.id, shared or host.private_ips[0]) for host in (HOST_A, HOST_B))
    server, public, ports = SERVER_ADDRESSES[0], HOST_B.public_ips[0][1], range(40000, 40064, 2)
    moved = NETWORK.with_interface(replace(HOST_A, public_ips=(), source_dest_check=False))
    if shared:
        private_ips = (*HOST_B.private_ips, shared)
        moved = moved.with_interface(replace(HOST_B, private_ips=private_ips, public_ips=((shared, public),)))

    def answered(host: str) -> set[int]:
        with contextlib.ExitStack() as stack:
            flows = [stack.enter_context(udp(fabric.namespace(host), shared, port=port)) for port in ports]
            for flow in flows:
                flow.sendto(b"?", (server, 7))
            ask(fabric.namespace("client"), server)  # the server responds in order
            return {flow.getsockname()[1] for flow in select.select(flows, [], [], 0)[0]}

    with Fabric(f"propagation{os.getpid()}") as fabric, Echo(fabric.internet_netns, server) as echo:
        with_pair(fabric)
        for host in "ab" if shared else "":
            namespaces.ip(fabric.namespace(host), [f"address add {shared}/32 dev lo"])
        fabric.apply(replace(moved, propagating=((public, (new, None, old, old)),)))
        late, early = answered("a"), answered("b")
        assert late
        assert early
        assert not late & early
        assert echo.peers.count(public) == len(late | early) < len(ports)
        fabric.apply(moved)
        assert (answered("a"), answered("b")) == (set(), set(ports))


def test_the_adverse_profile_delays_and_refuses_a_repeated_association() -> None:
    watcher = Watcher()
    with account(watcher) as aws:
        service = Service(aws, watcher)
        association = service.associate(service.old, AllowReassociation=False)
        aws.aws.settings.adopt(PROFILES["adverse"])
        with refused("Resource.AlreadyAssociated", association):
            service.associate(service.old, AllowReassociation=False)
        assert aws.aws.calls.since()[-1].duration >= PROFILES["adverse"].write_seconds
