# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filter `evernat.aws.client_subnet_problem`."""

from __future__ import annotations

import ipaddress
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import Raw, table_of

Network = ipaddress.IPv4Network

DOCUMENTATION = r"""
name: client_subnet_problem
short_description: Says why the machines of a subnet would be cut off by a NAT
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Returns one sentence if a subnet's default route leads to a NAT that does not forward for this subnet, or for a part
    of it.
    Otherwise it returns an empty text.
options:
  _input:
    description: The subnet, as M(amazon.aws.ec2_vpc_subnet_info) returns it.
    type: dict
    required: true
  route_tables:
    description: All route tables of its VPC, as M(amazon.aws.ec2_vpc_route_table_info) returns them.
    type: list
    elements: dict
    required: true
  client_table_ids:
    description: The ids of the route tables whose default route leads to the NAT.
    type: list
    elements: str
    required: true
  client_cidrs:
    description: The CIDRs of the clients for which the NAT forwards.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Refuse clients that the NAT would drop
  ansible.builtin.assert:
    that: (subnets | map('evernat.aws.client_subnet_problem', tables, behind, ['10.0.2.0/24']) | select | list) == []
  vars:
    behind: [rtb-0123456789abcdef0]
"""

RETURN = r"""
_value:
  description: One sentence, or an empty text.
  type: str
"""


def client_subnet_problem(
    subnet: Mapping[str, Any],
    route_tables: Sequence[Raw],
    client_table_ids: Iterable[str],
    client_cidrs: Iterable[str],
) -> str:
    """One sentence on why the machines of this subnet would have no internet, or ''."""
    table = table_of(subnet["subnet_id"], route_tables).get("id")
    if table not in client_table_ids or not subnet.get("cidr_block"):
        return ""
    network, clients = ipaddress.IPv4Network(subnet["cidr_block"]), list(client_cidrs)
    missing = _left_out(network, map(ipaddress.IPv4Network, clients))
    if not missing:
        return ""
    start = f"{subnet['subnet_id']} ({network}) gets its default route from {table}, and"
    named = f"provision_client_cidrs ({', '.join(clients)})"
    if missing == [network]:
        return f"{start} is in none of {named}: its machines would have no internet."
    parts = ", ".join(map(str, missing))
    return f"{start} {named} leaves out {parts}: the machines there would have no internet."


def _left_out(network: Network, cidrs: Iterable[Network]) -> list[Network]:
    """The parts of a network that are in none of the others."""
    missing = [network]
    for cidr in cidrs:
        missing = [part for each in missing for part in _without(each, cidr)]
    return sorted(missing)


def _without(network: Network, cidr: Network) -> Iterable[Network]:
    if network.subnet_of(cidr):
        return []
    return network.address_exclude(cidr) if cidr.subnet_of(network) else [network]


class FilterModule:
    """What ansible-core loads."""

    def filters(self) -> dict[str, Callable[..., str]]:
        """Names and functions of the filters in this file."""
        return {"client_subnet_problem": client_subnet_problem}
