# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render faults of the hosts' network as an nftables table separate from the VPC rules. No I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Literal

from lab.vpc.rules import INTERNET_DEVICE, METADATA_ADDRESS

# What a host can be isolated from: the other hosts, the EC2 endpoint, the rest of the internet (with the operator),
# the instance metadata service, and the clients in the VPC.
PARTNERS = frozenset({"ring", "api", "internet", "imds", "clients"})
# By which of a host's links. A floating interface's is a secondary one.
LinkKind = Literal["all", "primary", "secondary"]


@dataclass(frozen=True)
class Cut:
    """Packets from one host's primary interface to the other's are lost: all, or those to the given UDP ports.

    `longer_than`: only those that have more bytes, with the IP header: a hole in the path's MTU, of which nobody tells.
    `all_links`: between all interfaces of the two hosts.
    """

    from_host: str
    to_host: str
    udp_ports: tuple[int, ...] = ()
    percent: float = 100.0
    longer_than: int = 0
    all_links: bool = False


@dataclass(frozen=True)
class Isolation:
    """Packets between links of a host and its partners are lost, both ways."""

    host: str
    partners: frozenset[str]
    percent: float = 100.0
    links: LinkKind = "all"


@dataclass(frozen=True)
class ZoneCut:
    """Packets from the links of one availability zone to those of another are lost.

    The internet gateway belongs to no zone: by public addresses, the zones still reach each other.
    """

    from_zone: str
    to_zone: str
    percent: float = 100.0


@dataclass(frozen=True)
class ZoneLoss:
    """Nothing gets into an availability zone, out of it, or from one of its links to another."""

    zone: str


Fault = Cut | Isolation | ZoneCut | ZoneLoss


@dataclass(frozen=True)
class Links:
    """Which devices of the router lead where, at this moment. A host's primary device comes first.

    `zones`: all of the links in each availability zone, also those of clients and NAT gateways.
    """

    hosts: Mapping[str, tuple[str, ...]]
    clients: tuple[str, ...] = ()
    api_addresses: tuple[str, ...] = ()
    zones: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def isolated(self, fault: Isolation) -> tuple[str, ...]:
        """The devices of the links that an isolation means."""
        devices = self.hosts.get(fault.host, ())
        return {"all": devices, "primary": devices[:1], "secondary": devices[1:]}[fault.links]


def faults_ruleset(faults: Iterable[Fault], links: Links) -> str:
    """The table `inet faults`, for nft -f."""
    crossing: list[str] = []
    to_router: list[str] = []
    for fault in faults:
        if isinstance(fault, Cut):
            crossing += _cut(fault, links)
        elif isinstance(fault, ZoneCut):
            crossing += _zone_cut(fault, links)
        elif isinstance(fault, ZoneLoss):
            if devices := links.zones.get(fault.zone, ()):
                crossing += [f"iifname {_names(devices)} drop", f"oifname {_names(devices)} drop"]
                to_router.append(f"iifname {_names(devices)} drop")
        else:
            crossing += _isolation(fault, links)
            devices = links.isolated(fault)
            if devices and "imds" in fault.partners:
                to_router.append(f"iifname {_names(devices)} ip daddr {METADATA_ADDRESS} {_loss(fault.percent)}")
    return "\n".join(
        [
            "table inet faults",
            "delete table inet faults",
            "table inet faults {",
            _chain("crossing", "forward", crossing),
            _chain("to_router", "input", to_router),
            "}",
            "",
        ]
    )


def _cut(fault: Cut, links: Links) -> list[str]:
    source, target = links.hosts.get(fault.from_host, ()), links.hosts.get(fault.to_host, ())
    if not source or not target:
        return []
    ports = f"udp dport {{ {', '.join(map(str, fault.udp_ports))} }} " if fault.udp_ports else ""
    size = f"ip length > {fault.longer_than} " if fault.longer_than else ""
    if not fault.all_links:
        source, target = source[:1], target[:1]
    return [f"iifname {_names(source)} oifname {_names(target)} {size}{ports}{_loss(fault.percent)}"]


def _zone_cut(fault: ZoneCut, links: Links) -> list[str]:
    source, target = links.zones.get(fault.from_zone, ()), links.zones.get(fault.to_zone, ())
    if not source or not target:
        return []
    return [f"iifname {_names(source)} oifname {_names(target)} {_loss(fault.percent)}"]


def _isolation(fault: Isolation, links: Links) -> list[str]:
    devices = links.isolated(fault)
    if not devices:
        return []
    others = tuple(device for host, group in links.hosts.items() if host != fault.host for device in group)
    api = f"{{ {', '.join(links.api_addresses)} }}"
    loss, own, gateway = _loss(fault.percent), _names(devices), _names([INTERNET_DEVICE])
    lines: list[str] = []
    if "ring" in fault.partners and others:
        lines += _both(own, _names(others), loss)
    if "clients" in fault.partners and links.clients:
        lines += _both(own, _names(links.clients), loss)
    if "api" in fault.partners and links.api_addresses:
        lines += [f"iifname {own} ip daddr {api} {loss}", f"oifname {own} ip saddr {api} {loss}"]
    if "internet" in fault.partners:
        lines += [
            f"iifname {own} oifname {gateway} ip daddr != {api} {loss}",
            f"iifname {gateway} oifname {own} ip saddr != {api} {loss}",
        ]
    return lines


def _both(one: str, other: str, loss: str) -> list[str]:
    return [f"iifname {one} oifname {other} {loss}", f"iifname {other} oifname {one} {loss}"]


def _names(devices: Iterable[str]) -> str:
    return "{ " + ", ".join(f'"{device}"' for device in devices) + " }"


def _loss(percent: float) -> str:
    return "drop" if percent >= 100 else f"numgen random mod 10000 < {round(percent * 100)} drop"


def _chain(name: str, hook: str, lines: Iterable[str]) -> str:
    head = f"    type filter hook {hook} priority filter - 10; policy accept;"
    return "\n".join([f"  chain {name} {{", head, *(f"    {line}" for line in lines), "  }"])
