# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into the Availability Zones, Elastic IPs and routes of a cluster with Elastic IP failover."""

from __future__ import annotations

import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from contextlib import ExitStack
from typing import TYPE_CHECKING, Literal, cast

from lab.cluster import wait_for
from lab.lab import LabError
from lab.vpc.rules import EVERYWHERE
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

if TYPE_CHECKING:
    from tests.faults.services.scene import Service, ServicesScene

HOME_SECONDS = 5
GATEWAY_SECONDS = 30.0
ROUTE_SECONDS = 3.0  # until packets follow a changed route


@injector
def partition(
    scene: Scene,
    *,
    between: Literal["holder, standby", "holder, third", "standby, third"] = "holder, standby",
    way: Literal["both", "from holder", "from standby"] = "both",
    percent: float = 100.0,
) -> Iterator[None]:
    """Drop packets between two nodes' private addresses. In multi-AZ, drop them between the nodes' whole AZs."""
    words = sorted(between.split(", "), key=lambda word: way != f"from {word}")  # the sender comes first
    nodes = [scene.hosts(word)[0] for word in words]
    first, second = (_zone(scene, node) for node in nodes)
    if first == second:
        number = scene.lab.fabric.cut(*nodes, one_way=way != "both", percent=percent, all_links=True)
    else:
        number = scene.lab.fabric.cut_zones(first, second, way != "both", percent)
    try:
        yield
    finally:
        scene.lab.fabric.heal(number)


@injector
def zone_lost(scene: Scene, instance: str) -> Iterator[None]:
    """Cut the power and network of the node's AZ, including its clients, until the end."""
    zone = _zone(scene, instance)
    scene.lab.lose_zone(zone)
    try:
        yield
    finally:
        scene.lab.restore_zone(zone)


def _zone(scene: Scene, instance: str) -> str:
    return scene.lab.aws.snapshot().instances[instance].zone


@injector
def address_moved_away(scene: Scene) -> Iterator[None]:
    """Associate the Elastic IP with an ENI outside the cluster until the end. Raise LabError if a node takes it."""
    ec2, service = scene.lab.ec2, _service(scene)
    other = ec2.create_network_interface(SubnetId=scene.zone.public_subnet_id)["NetworkInterface"]["NetworkInterfaceId"]
    try:
        ec2.associate_address(AllocationId=service.allocation, NetworkInterfaceId=other, AllowReassociation=True)
        yield
        if scene.lab.aws.snapshot().associations.get(service.elastic_ip, ("", ""))[0] != other:
            raise LabError(f"the cluster took the Elastic IP from {other}, which is not its own: {scene.where()}")
    finally:
        scene.assign(scene.holder)
        ec2.delete_network_interface(NetworkInterfaceId=other)


@injector
def address_swapped(scene: Scene, *, seconds: float) -> Iterator[None]:
    """Associate the Elastic IP with the standby, and `seconds` later with the holder again."""
    scene.assign(scene.standby)
    time.sleep(seconds)
    scene.assign(scene.holder)
    yield


@injector
def route_moved(scene: Scene) -> Iterator[None]:
    """Point the routes of the holder's clients at the standby until the end."""
    service = _service(scene)
    service.route(scene.lab.ec2, scene.standby)
    try:
        yield
    finally:
        service.route(scene.lab.ec2, scene.holder)


@injector
def route_moved_away(scene: Scene, *, to: Literal["gateway", "blackhole"], stays: bool) -> Iterator[None]:
    """Point the clients' default route at a NAT gateway or an unattached ENI, and at the active node at the end.

    stays: whether the cluster must leave the route alone, or must take it. Raise LabError if it does otherwise.
    """
    ec2, service, table = scene.lab.ec2, _service(scene), scene.zone.private_route_table_id
    with ExitStack() as cleanup:
        if to == "gateway":
            key, target = "NatGatewayId", _nat_gateway(scene, cleanup)
        else:
            key = "NetworkInterfaceId"
            target = ec2.create_network_interface(SubnetId=scene.zone.public_subnet_id)["NetworkInterface"][key]
            cleanup.callback(ec2.delete_network_interface, NetworkInterfaceId=target)
        ec2.replace_route(RouteTableId=table, DestinationCidrBlock=EVERYWHERE, **{key: target})
        cleanup.callback(time.sleep, ROUTE_SECONDS)
        cleanup.callback(lambda: service.route(ec2, scene.standby if scene.is_moved() else scene.holder))
        yield
        if any(route.target_id == target for route in scene.lab.aws.snapshot().route_tables[table].routes) != stays:
            raise LabError(f"the cluster {'took' if stays else 'did not take'} the default route from {target}")


def _nat_gateway(scene: Scene, cleanup: ExitStack) -> str:
    """Create a NAT gateway in the holder's AZ, and return its ID when it is available."""
    ec2 = scene.lab.ec2
    allocation = ec2.allocate_address()["AllocationId"]
    cleanup.callback(ec2.release_address, AllocationId=allocation)
    created = ec2.create_nat_gateway(SubnetId=scene.zone.public_subnet_id, AllocationId=allocation)
    gateway: str = created["NatGateway"]["NatGatewayId"]

    def state() -> str:
        return scene.lab.aws.snapshot().nat_gateways[gateway].state

    cleanup.callback(wait_for, f"{gateway} is deleted", lambda: state() == "deleted", GATEWAY_SECONDS, state)
    cleanup.callback(ec2.delete_nat_gateway, NatGatewayId=gateway)
    wait_for(f"{gateway} is available", lambda: state() == "available", GATEWAY_SECONDS, state)
    return gateway


@injector
def probes_lost(scene: Scene) -> Iterator[None]:
    """Drop the standby's replies to the holder's probes of the egress IP. Its primary address still replies."""
    address = _service(scene).places[scene.standby].address
    rule = f"type filter hook input priority 0; ip saddr {address} icmp type echo-reply drop;"
    scene.pair.run(scene.holder, "nft", f"table ip probes_lost {{ chain input {{ {rule} }}; }}")
    try:
        yield
    finally:
        scene.pair.run(scene.holder, "nft", "delete table ip probes_lost")


def _service(scene: Scene) -> Service:
    return cast("ServicesScene", scene).service


@injector
def goes_home(scene: Scene) -> Iterator[None]:
    """Shorten the delay of automatic failback until the end."""
    names = [service.name for service in cast("ServicesScene", scene).services]  # also their preferred nodes
    ids = [f"watch-{name}-on-{name}-home_after" for name in names]
    before = ET.fromstring(scene.pair.run(scene.standby, "cibadmin", "--query", "--xpath", f"//*[@id='{ids[0]}']"))
    _set_values(scene, ids, str(HOME_SECONDS))
    try:
        yield
    finally:
        _set_values(scene, ids, before.attrib["value"])


def _set_values(scene: Scene, ids: list[str], value: str) -> None:
    for name in ids:
        text = f'<nvpair id="{name}" name="home_after" value="{value}"/>'
        scene.pair.run(scene.standby, "cibadmin", "--modify", "--scope", "resources", "--xml-text", text)
