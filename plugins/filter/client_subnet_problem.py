# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that the client CIDRs cover a subnet that is routed through the NAT."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import client_subnet_problem

DOCUMENTATION = r"""
name: client_subnet_problem
short_description: (internal, deprecated) Check that the client CIDRs cover a subnet that is routed through the NAT
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - B(Deprecated.) The collection no longer uses this filter. It keeps working, but gets no new features.
  - Returns an error message if a subnet's default route points to a NAT that does not forward traffic for the whole
    subnet, and an empty string otherwise.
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
    description: The IDs of the route tables whose default route points to the NAT.
    type: list
    elements: str
    required: true
  client_cidrs:
    description: The client CIDRs whose traffic the NAT forwards.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Check that the NAT forwards traffic for all routed subnets
  ansible.builtin.assert:
    that: (subnets | map('evernat.aws.client_subnet_problem', tables, behind, ['10.0.2.0/24']) | select | list) == []
  vars:
    behind: [rtb-0123456789abcdef0]
"""

RETURN = r"""
_value:
  description: The error message, or an empty string if there is no problem.
  type: str
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., str]]:
        """Return this file's filters by name."""
        return {"client_subnet_problem": client_subnet_problem}
