# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this host is to serve, while Pacemaker does not run: by the settings that it has on the disk."""

from __future__ import annotations

import json

from evernat.kernel.netlink import Netlink
from evernat.pacemaker import cluster

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection


MACHINES = "/etc/evernat/hosts.json"  # the hosts as Ansible knows them
STORED_CIB = "/var/lib/pacemaker/cib/cib.xml"  # what Pacemaker begins with when it starts
NOTE = "instance"  # a node's attribute: which instance the host is
NOTHING_SEEN = "<pacemaker-result/>"  # what crm_mon would say of no cluster


def parameters(cib: str, machines: str, addresses: Collection[str]) -> list[dict[str, str]]:
    """Of each service that Pacemaker has, with what is this host's own. Pure.

    machines: the hosts with their names and primary addresses, as JSON. addresses: this host's. Raises ValueError.
    """
    name = next((host["name"] for host in json.loads(machines) if host["address"] in addresses), "")
    found = (cluster.parse(NOTHING_SEEN, cib, service, name).parameters for service in cluster.services(cib))
    return [each for each in found if "region" in each]


def read() -> list[dict[str, str]]:
    """The same, as it is on this host. Nothing if there is no cluster yet."""
    try:
        with open(STORED_CIB, encoding="utf-8") as cib, open(MACHINES, encoding="utf-8") as machines:
            with Netlink() as kernel:
                addresses = {address.ip for address in kernel.addresses()}
            return parameters(cib.read(), machines.read(), addresses)
    except (OSError, ValueError, LookupError, TypeError):
        return []
