# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.public_subnet_problem`: check that a NAT instance in a subnet can reach the internet."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import public_subnet_problem

DOCUMENTATION = r"""
name: public_subnet_problem
short_description: (internal, deprecated) Check that a NAT instance in a subnet can reach the internet
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - B(Deprecated.) The collection no longer uses this filter. It keeps working, but gets no new features.
  - Returns an error message if the subnet has no route to the internet, or would lose it when the clients' default
    routes point to the NAT. Otherwise it returns an empty string.
options:
  _input:
    description: The ID of the subnet that the NAT is in.
    type: str
    required: true
  route_tables:
    description: All route tables of its VPC, as M(amazon.aws.ec2_vpc_route_table_info) returns them.
    type: list
    elements: dict
    required: true
  client_table_ids:
    description: The IDs of the route tables whose default route will point to the NAT.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check that the subnet is public
  ansible.builtin.assert:
    that: ('subnet-0123456789abcdef0' | evernat.aws.public_subnet_problem(found.route_tables)) == ''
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
        return {"public_subnet_problem": public_subnet_problem}
