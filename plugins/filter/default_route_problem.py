# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filter `evernat.aws.default_route_problem`."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import default_route_problem

DOCUMENTATION = r"""
name: default_route_problem
short_description: Says whether a route table's default route is in use
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Returns one sentence if the default route of a route table leads to another target than the pair's interface.
    Otherwise, or if that target no longer exists, it returns an empty text.
options:
  _input:
    description: The route table, as M(amazon.aws.ec2_vpc_route_table_info) returns it.
    type: dict
    required: true
  interface_id:
    description: The id of the pair's interface. Empty while there is none.
    type: str
    default: ''
  pairs_interfaces:
    description:
      - The interfaces of all pairs, as M(amazon.aws.ec2_eni_info) returns them.
      - If the route belongs to another pair, the sentence names that pair.
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Leave the routes of others alone
  ansible.builtin.assert:
    that: (found.route_tables | map('evernat.aws.default_route_problem', 'eni-0123456789abcdef0') | select | list) == []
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
        return {"default_route_problem": default_route_problem}
