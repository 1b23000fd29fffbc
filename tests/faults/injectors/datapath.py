# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into a host's links, addresses, rules and network settings."""

from __future__ import annotations

import json
from collections.abc import Iterator

from lab.lab import LabError
from lab.vpc import namespaces
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

NETWORKD = "systemd-networkd"


@injector
def rules_flushed(scene: Scene, instance: str) -> Iterator[None]:
    """Flush all firewall rules."""
    namespaces.nft(scene.lab.fabric.namespace(instance), "flush ruleset\n")
    yield


@injector
def sysctl(scene: Scene, instance: str, *, values: dict[str, int]) -> Iterator[None]:
    """Change a sysctl setting that routing needs, as a hardening script would."""
    namespaces.sysctl(scene.lab.fabric.namespace(instance), values)
    yield


@injector
def address_removed(scene: Scene, instance: str) -> Iterator[None]:
    """Remove the NAT address from its link."""
    scene.pair.run(instance, "ip", "address", "flush", "dev", _nat_link(scene, instance))
    yield


@injector
def routes_removed(scene: Scene, instance: str) -> Iterator[None]:
    """Flush the NAT link's routing table."""
    routes = ["ip", "-4", "-json", "route", "show", "default", "table", "all", "dev", _nat_link(scene, instance)]
    (found,) = json.loads(scene.pair.run(instance, *routes))
    scene.pair.run(instance, "ip", "route", "flush", "table", found["table"])
    yield


@injector
def link_down(scene: Scene, instance: str) -> Iterator[None]:
    """Set the NAT link down."""
    scene.pair.run(instance, "ip", "link", "set", "dev", _nat_link(scene, instance), "down")
    yield


@injector
def primary_link_down(scene: Scene, instance: str) -> Iterator[None]:
    """Set the primary link down, which empties the main routing table as an expired DHCP lease does."""
    link = json.loads(scene.pair.run(instance, "ip", "-json", "route", "show", "default"))[0]["dev"]
    scene.pair.run(instance, "ip", "link", "set", "dev", link, "down")
    try:
        yield
    finally:
        scene.pair.run(instance, "ip", "link", "set", "dev", link, "up")


@injector
def no_link(scene: Scene, instance: str) -> Iterator[None]:
    """Keep newly attached ENIs from appearing in the kernel, although EC2 reports them as attached."""
    scene.lab.linkless.add(instance)
    try:
        yield
    finally:
        scene.lab.linkless.discard(instance)


@injector
def networkd(scene: Scene, instance: str) -> Iterator[None]:
    """Ask systemd-networkd to reconfigure the NAT link, and restart it."""
    for link in _nat_links(scene, instance):
        scene.pair.run(instance, "networkctl", "reconfigure", link, check=False)  # fails for an unmanaged link
    scene.pair.run(instance, "systemctl", "restart", NETWORKD)
    yield


def _nat_link(scene: Scene, instance: str) -> str:
    """Return the name of the link that has the NAT ENI's MAC address."""
    for link in _nat_links(scene, instance):
        return link
    raise LabError(f"host {instance} has no link with the MAC {scene.interface(instance).mac}")


def _nat_links(scene: Scene, instance: str) -> list[str]:
    """Return the names of the links that have the NAT ENI's MAC address, if any."""
    mac = scene.interface(instance).mac
    lines = scene.pair.run(instance, "ip", "-oneline", "link").splitlines()
    return [line.split(": ")[1].partition("@")[0] for line in lines if mac in line]
