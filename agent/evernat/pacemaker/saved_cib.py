# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read this node's resource parameters from Pacemaker's configuration (the CIB) as saved on disk.

The package `evernat.lifecycle` uses this at boot and at other times when Pacemaker is not running.
"""

from __future__ import annotations

import json

from evernat.kernel.netlink import Netlink
from evernat.pacemaker import cluster

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection


HOSTS_FILE = "/etc/evernat/hosts.json"  # the nodes' names and addresses, written by Ansible
CIB_FILE = "/var/lib/pacemaker/cib/cib.xml"  # the CIB that Pacemaker loads at startup
INSTANCE_ID_ATTRIBUTE = "instance"  # the node attribute that stores the node's EC2 instance ID
EMPTY_CRM_MON_XML = "<pacemaker-result/>"  # empty crm_mon output, for parsing a CIB on its own


def parameters(cib: str, hosts_json: str, addresses: Collection[str]) -> list[dict[str, str]]:
    """Return the parameters of each ENI or Elastic IP resource in the CIB for this node. Raises ValueError.

    hosts_json: the JSON content of HOSTS_FILE.
    addresses: the local IP addresses, which identify this node in `hosts_json`.
    """
    node_name = next((host["name"] for host in json.loads(hosts_json) if host["address"] in addresses), "")
    # A "service" is one ENI or Elastic IP that fails over between nodes.
    resources = (
        cluster.parse(EMPTY_CRM_MON_XML, cib, service, node_name).parameters for service in cluster.services(cib)
    )
    return [resource for resource in resources if "region" in resource]


def read() -> list[dict[str, str]]:
    """Return `parameters` for the local files, or an empty list if the cluster is not configured yet."""
    try:
        with open(CIB_FILE, encoding="utf-8") as cib_file, open(HOSTS_FILE, encoding="utf-8") as hosts_file:
            with Netlink() as kernel:
                addresses = {address.ip for address in kernel.addresses()}
            return parameters(cib_file.read(), hosts_file.read(), addresses)
    except (OSError, ValueError, LookupError, TypeError):
        return []
