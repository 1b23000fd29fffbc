# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the services and their settings from the CIB on disk, which works while Pacemaker is busy or down."""

from __future__ import annotations

from xml.etree import ElementTree

from evernat.kernel import netconfig
from evernat.kernel.netlink import Netlink
from evernat.pacemaker import cluster
from evernat.pacemaker.names import FLOATING_ENI, Service
from evernat.pacemaker.ocf import Failure
from evernat.pacemaker.saved_cib import CIB_FILE, EMPTY_CRM_MON_XML

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from evernat.resources.settings import Settings


def read_cib() -> str:
    """Return the CIB that Pacemaker saved on disk; empty if it is missing or unreadable without root."""
    try:
        with open(CIB_FILE, encoding="utf-8") as file:
            return file.read()
    except (OSError, ValueError):
        return ""


def parse_saved_cib(cib: str, service: Service, macs: Sequence[str]) -> tuple[str, str, dict[str, str]]:
    """Return the cluster name, this node's name and the resource's parameters from a saved CIB.

    Without Pacemaker, the node is identified by the MAC address in the per-node parameters. The node name is empty if
    all nodes have the same parameters.
    """
    try:
        hosts = ElementTree.fromstring(cib).iterfind(f".//instance_attributes/{cluster.NODE_RULE_XPATH}")
        names = dict.fromkeys(each.get("value", "") for each in hosts)
        for name in names:
            stored = cluster.parse(EMPTY_CRM_MON_XML, cib, service, name)
            if stored.parameters.get("mac_address") in macs:
                return stored.name, name, stored.parameters
        stored = cluster.parse(EMPTY_CRM_MON_XML, cib, service)
    except (ValueError, ElementTree.ParseError):
        return "", "", {}
    return stored.name, "", stored.parameters


def saved_services() -> list[Service]:
    """Return all services of the cluster, from the CIB on disk."""
    return cluster.services(read_cib())


def settings_here() -> Iterator[tuple[Service, Settings]]:
    """Yield the services that are active on this node, each with its agent's settings.

    Only the CIB on disk and the kernel are read, because Pacemaker may be busy or down.
    """
    cib, macs = read_cib(), own_macs()
    for service in cluster.services(cib):
        settings = parse_settings(parse_saved_cib(cib, service, macs)[2], service)
        if settings is not None:
            config = settings.link_config()
            if not netconfig.is_stopped(netconfig.read_view(config), config):
                yield service, settings


def own_macs() -> list[str]:
    try:
        with Netlink() as kernel:
            return [link.mac for link in kernel.links()]
    except OSError:
        return []


def parse_settings(parameters: Mapping[str, str], service: Service = FLOATING_ENI) -> Settings | None:
    """Parse the resource agent's parameters. Return None if one is missing or invalid."""
    if service.agent == "eip":
        from evernat.resources.eip.agent import AGENT
    else:
        from evernat.resources.eni.agent import AGENT
    try:
        found: Settings = AGENT.settings_of({f"OCF_RESKEY_{each}": parameters[each] for each in parameters})
    except Failure:
        return None
    return found
