# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filter `evernat.aws.client_subnet_problem`."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import client_subnet_problem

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


class FilterModule:
    """What ansible-core loads."""

    def filters(self) -> dict[str, Callable[..., str]]:
        """Names and functions of the filters in this file."""
        return {"client_subnet_problem": client_subnet_problem}
