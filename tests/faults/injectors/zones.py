# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into the Availability Zones, Elastic IPs and routes of a per-zone cluster."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Literal, cast

from scene import Scene

from injectors.registry import injector

if TYPE_CHECKING:
    from services.scene import Service, ServicesScene

DEFAULT_ROUTE = "0.0.0.0/0"
HOME_SECONDS = 5


@injector
def cut_zones(
    scene: Scene,
    *,
    between: Literal["holder, standby", "holder, third", "standby, third"] = "holder, standby",
    way: Literal["both", "from holder", "from standby"] = "both",
    percent: float = 100.0,
) -> Iterator[None]:
    """So many packets between two zones' private addresses are lost: both ways, or those from one zone alone."""
    words = sorted(between.split(", "), key=lambda word: way != f"from {word}")  # the one that they come from is first
    first, second = (_zone(scene, *scene.hosts(word)) for word in words)
    number = scene.lab.fabric.cut_zones(first, second, way != "both", percent)
    try:
        yield
    finally:
        scene.lab.fabric.heal(number)


@injector
def zone_lost(scene: Scene, instance: str) -> Iterator[None]:
    """The host's zone has no power and no network while the block lasts, its clients among them."""
    zone = _zone(scene, instance)
    scene.lab.lose_zone(zone)
    try:
        yield
    finally:
        scene.lab.restore_zone(zone)


def _zone(scene: Scene, instance: str) -> str:
    return scene.lab.aws.snapshot().instances[instance].zone


@injector
def address_off(scene: Scene) -> Iterator[None]:
    """Somebody takes the holder's Elastic IP off its interface, and puts it back at the end if nobody else has."""
    ec2, service = scene.lab.ec2, _service(scene)
    ec2.disassociate_address(AssociationId=_association(scene, service)["AssociationId"])
    try:
        yield
    finally:
        if "AssociationId" not in _association(scene, service):
            _lead(scene, service, scene.holder)


@injector
def address_moved(scene: Scene) -> Iterator[None]:
    """Somebody has the holder's Elastic IP lead to the standby."""
    _lead(scene, _service(scene), scene.standby)
    yield


@injector
def address_swapped(scene: Scene, *, seconds: float) -> Iterator[None]:
    """The same, and `seconds` later it leads to the holder again."""
    _lead(scene, _service(scene), scene.standby)
    time.sleep(seconds)
    _lead(scene, _service(scene), scene.holder)
    yield


@injector
def route_moved(scene: Scene) -> Iterator[None]:
    """Somebody has the default routes of the holder's clients lead to the standby, until the end."""
    service = _service(scene)
    _route(scene, service, scene.standby)
    try:
        yield
    finally:
        _route(scene, service, scene.holder)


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


def _association(scene: Scene, service: Service) -> dict[str, Any]:
    (address,) = scene.lab.ec2.describe_addresses(AllocationIds=[service.allocation])["Addresses"]
    return cast("dict[str, Any]", address)


def _lead(scene: Scene, service: Service, host: str) -> None:
    place = service.places[host]
    scene.lab.ec2.associate_address(
        AllocationId=service.allocation,
        NetworkInterfaceId=place.interface,
        PrivateIpAddress=place.address,
        AllowReassociation=True,
    )


def _route(scene: Scene, service: Service, host: str) -> None:
    for table in service.tables:
        scene.lab.ec2.replace_route(
            RouteTableId=table,
            DestinationCidrBlock=DEFAULT_ROUTE,
            NetworkInterfaceId=service.places[host].interface,
        )


@injector
def goes_home(scene: Scene) -> Iterator[None]:
    """Services go home by themselves, soon after their home is well again, until the end."""
    names = [service.name for service in cast("ServicesScene", scene).services]  # of their homes, too
    ids = [f"watch-{name}-on-{name}-home_after" for name in names]
    _set_values(scene, ids, str(HOME_SECONDS))
    try:
        yield
    finally:
        _set_values(scene, ids, "0")


def _set_values(scene: Scene, ids: list[str], value: str) -> None:
    for name in ids:
        text = f'<nvpair id="{name}" name="home_after" value="{value}"/>'
        scene.pair.run(scene.standby, "cibadmin", "--modify", "--scope", "resources", "--xml-text", text)
