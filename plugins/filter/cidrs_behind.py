# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filter `evernat.aws.cidrs_behind`."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidrs_behind

DOCUMENTATION = r"""
name: cidrs_behind
short_description: Returns the CIDRs of the subnets that use certain route tables
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Returns the CIDRs of those subnets whose routes come from one of the named route tables, in their order.
  - A subnet without a route table of its own uses the main one of its VPC.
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
    description: The ids of the route tables that are meant.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Find out who would use a NAT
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
    """What ansible-core loads."""

    def filters(self) -> dict[str, Callable[..., list[str]]]:
        """Names and functions of the filters in this file."""
        return {"cidrs_behind": cidrs_behind}
