# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Assign client networks to a node's egress IPs ("services"). No I/O. PRIVATE to the collection.

A client's source address normally selects its egress IP. "Shared" clients instead use that of the node which receives
their packets. They are the networks that several services list, such as a spoke VPC that a transit gateway delivers to
every Availability Zone, and the cluster's clients that none of this node's services lists.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from ipaddress import collapse_addresses, ip_network
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import subtract


def assign(services: Sequence[Mapping[str, Any]], clients: Sequence[str]) -> tuple[list[dict[str, Any]], list[str]]:
    """Return the services with only their own clients, and the shared clients.

    A network that one service lists inside a shared one stays with that service. All networks are of one IP version.
    """
    listed = Counter(network for service in services for network in {*_networks(service["client_cidrs"])})
    shared = subtract(_networks(clients), listed)
    for network in (each for each, count in listed.items() if count > 1):
        shared += subtract([network], (each for each in listed if listed[each] == 1 and each.subnet_of(network)))

    def own_clients(service: Mapping[str, Any]) -> list[str]:
        exclusive = [network for network in _networks(service["client_cidrs"]) if listed[network] == 1]
        return [*map(str, subtract(exclusive, shared))]

    return [{**each, "client_cidrs": own_clients(each)} for each in services], [*map(str, collapse_addresses(shared))]


def _networks(cidrs: Iterable[str]) -> list[Any]:
    return [ip_network(cidr, strict=False) for cidr in cidrs]
