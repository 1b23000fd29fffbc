# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The context of a case with Elastic IP failover. The case targets the holder's egress IP."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from lab.account import Zone
from lab.aws.snapshot import InterfaceRecord, Snapshot
from lab.lab import LabError
from lab.pair import Pair
from lab.vpc import dns64
from tests.faults.scene import Scene

PREFIX = "eip-"  # of a service's resource
DEFAULT_ROUTE = "0.0.0.0/0"


@dataclass(frozen=True)
class Place:
    """A node's NAT ENI, and its private address for one egress IP."""

    interface: str
    mac: str
    address: str


@dataclass(frozen=True)
class Service:
    """An egress IP. home: its active instance when a case starts. places: by instance, for that and its standby."""

    name: str
    home: str
    client: str
    elastic_ip: str
    allocation: str
    tables: tuple[str, ...]
    places: Mapping[str, Place]
    ipv6_client: str = ""  # only with NAT64

    @property
    def destinations(self) -> tuple[str, ...]:
        """The routes that each of its tables has."""
        return (DEFAULT_ROUTE, dns64.PREFIX) if self.ipv6_client else (DEFAULT_ROUTE,)

    def host_of(self, interface: str) -> str | None:
        """Return the node that has this ENI, or None."""
        return next((host for host, place in self.places.items() if place.interface == interface), None)

    def led_to(self, snapshot: Snapshot) -> str | None:
        """Return the node that the Elastic IP is associated with, or None."""
        interface, _ = snapshot.associations.get(self.elastic_ip, ("", ""))
        return self.host_of(interface)

    def associate(self, ec2: Any, instance: str) -> None:
        """Associate the Elastic IP with a node."""
        place = self.places[instance]
        ec2.associate_address(
            AllocationId=self.allocation,
            NetworkInterfaceId=place.interface,
            PrivateIpAddress=place.address,
            AllowReassociation=True,
        )

    def route(self, ec2: Any, instance: str) -> None:
        """Point the clients' routes at a node."""
        interface = self.places[instance].interface
        for table in self.tables:
            ec2.replace_route(RouteTableId=table, DestinationCidrBlock=DEFAULT_ROUTE, NetworkInterfaceId=interface)
            if self.ipv6_client:
                ec2.replace_route(
                    RouteTableId=table, DestinationIpv6CidrBlock=dns64.PREFIX, NetworkInterfaceId=interface
                )

    @property
    def stand_in(self) -> str:
        return next(host for host in self.places if host != self.home)


@dataclass(frozen=True)
class ServicesScene(Scene):
    services: tuple[Service, ...] = ()

    agent = "eip"

    @staticmethod
    def about(holder: str, pair: Pair, services: tuple[Service, ...], variables: tuple[str, ...] = ()) -> ServicesScene:
        """Return the scene of a case that targets this node's egress IP."""
        standby = next(service.stand_in for service in services if service.home == holder)
        return ServicesScene(pair, holder, standby, variables, services)

    @property
    def third(self) -> list[str]:
        return [service.home for service in self.services if service.home not in self.both]

    @property
    def service(self) -> Service:
        """The holder's egress IP."""
        return next(service for service in self.services if service.home == self.holder)

    @property
    def suffix(self) -> str:
        return f"-{self.service.name}"

    @property
    def zone(self) -> Zone:
        return next(zone for zone in self.lab.account.zones if zone.client == self.service.client)

    @property
    def snat_address(self) -> str:
        return self.service.elastic_ip

    def interface(self, instance: str) -> InterfaceRecord:
        return self.lab.aws.snapshot().interfaces[self.service.places[instance].interface]

    def address(self, instance: str) -> str:
        return self.service.places[instance].address

    def assign(self, instance: str) -> None:
        """Associate the Elastic IP with a node, as an operator would."""
        self.service.associate(self.lab.ec2, instance)

    def told(self) -> dict[str, Any]:
        return {"services": [asdict(service) for service in self.services]}

    def is_moved(self) -> bool:
        return self._holder_now() == self.standby

    def is_home(self) -> bool:
        return self._holder_now() == self.holder

    def where(self) -> str:
        return f"{self.service.name} leads to {self._holder_now() or 'no host of the pair'}"

    def _holder_now(self) -> str | None:
        return self.service.led_to(self.lab.aws.snapshot())


def services_of(cib: ET.Element, instances: Mapping[str, str], clients: Sequence[str]) -> tuple[Service, ...]:
    """Parse the services in a CIB. `instances` maps node names to IDs, in the order of `clients`."""
    found = []
    for resource in cib.iter("primitive"):
        name = resource.get("id", "").removeprefix(PREFIX)
        if name not in instances or not resource.get("id", "").startswith(PREFIX):
            continue
        common: dict[str, str] = {}
        own: dict[str, dict[str, str]] = {}
        for block in resource.findall("instance_attributes"):
            values = {pair.get("name", ""): pair.get("value", "") for pair in block.findall("nvpair")}
            host = block.find("rule/expression[@attribute='#uname']")
            if host is None:
                common |= values
            else:
                own[instances[host.get("value", "")]] = values
        found.append(
            Service(
                name,
                instances[name],
                clients[list(instances).index(name)],
                common["public_ip"],
                common["allocation_id"],
                tuple(common["route_tables"].split(",")),
                {
                    host: Place(values["interface_id"], values["mac_address"], values["private_ip"])
                    for host, values in own.items()
                },
            )
        )
    if len(found) != len(clients):
        raise LabError(f"the CIB has the services {[service.name for service in found]}, and clients {list(clients)}")
    return tuple(found)
