# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.default_route_problem`: check whether a route table's default route is already in use."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import default_route_problem

DOCUMENTATION = r"""
name: default_route_problem
short_description: (internal, deprecated) Check whether a route table's default route is already in use
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - B(Deprecated.) The collection no longer uses this filter. It keeps working, but gets no new features.
  - Returns an error message if the default route points to a target other than the NAT cluster's floating ENI, the
    network interface that moves to the active instance.
  - Returns an empty string otherwise, and also if the route's target no longer exists.
options:
  _input:
    description: The route table, as M(amazon.aws.ec2_vpc_route_table_info) returns it.
    type: dict
    required: true
  interface_id:
    description: The ID of the cluster's floating ENI. Empty if it does not exist yet.
    type: str
    default: ''
  pairs_interfaces:
    description:
      - The ENIs of all NAT clusters ("pairs"), as M(amazon.aws.ec2_eni_info) returns them.
      - If the route points to another cluster, the message names that cluster.
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Check that no default route would be overwritten
  ansible.builtin.assert:
    that: (found.route_tables | map('evernat.aws.default_route_problem', 'eni-0123456789abcdef0') | select | list) == []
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
        return {"default_route_problem": default_route_problem}
