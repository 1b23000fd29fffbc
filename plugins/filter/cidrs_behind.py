# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.cidrs_behind`: list the CIDRs of the subnets that use the given route tables."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidrs_behind

DOCUMENTATION = r"""
name: cidrs_behind
short_description: (internal, deprecated) List the CIDRs of the subnets that use the given route tables
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - B(Deprecated.) The collection no longer uses this filter. It keeps working, but gets no new features.
  - Returns the CIDRs of the subnets that use one of the given route tables, in input order.
  - A subnet without an explicit association uses the main route table of its VPC.
options:
  _input:
    description: Subnets, as M(amazon.aws.ec2_vpc_subnet_info) returns them.
    type: list
    elements: dict
    required: true
  route_tables:
    description: All route tables of one VPC, as M(amazon.aws.ec2_vpc_route_table_info) returns them.
    type: list
    elements: dict
    required: true
  table_ids:
    description: The IDs of the route tables to match.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Find the client CIDRs
  ansible.builtin.set_fact:
    clients: "{{ found.subnets | evernat.aws.cidrs_behind(tables.route_tables, ['rtb-0123456789abcdef0']) }}"
"""

RETURN = r"""
_value:
  description: The CIDRs.
  type: list
  elements: str
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., list[str]]]:
        """Return this file's filters by name."""
        return {"cidrs_behind": cidrs_behind}
