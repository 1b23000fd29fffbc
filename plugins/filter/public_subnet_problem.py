# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filter `evernat.aws.public_subnet_problem`."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import public_subnet_problem

DOCUMENTATION = r"""
name: public_subnet_problem
short_description: Says why a NAT in a subnet would not reach the internet
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Returns one sentence that says why a subnet does not lead to the internet, or would not any more once the clients'
    default routes lead to the NAT. An empty text when all is well.
options:
  _input:
    description: The id of the subnet that the NAT is in.
    type: str
    required: true
  route_tables:
    description: All route tables of its VPC, as M(amazon.aws.ec2_vpc_route_table_info) returns them.
    type: list
    elements: dict
    required: true
  client_table_ids:
    description: The ids of the route tables whose default route is to lead to the NAT.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Refuse a subnet that has no way to the internet
  ansible.builtin.assert:
    that: ('subnet-0123456789abcdef0' | evernat.aws.public_subnet_problem(found.route_tables)) == ''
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
        return {"public_subnet_problem": public_subnet_problem}
