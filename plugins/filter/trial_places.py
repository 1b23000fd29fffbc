# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.trial_places`: choose the subnets for the test clients of a failover trial."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._trial_runs import places

DOCUMENTATION = r"""
name: trial_places
short_description: (internal) Choose the subnets for the test clients of a failover trial
version_added: 0.3.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - A trial injects faults into a NAT cluster while test clients measure the downtime.
  - The role C(evernat.aws.trial) starts one test client for a single-AZ cluster, or one per node for a multi-AZ
    cluster.
  - PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: All subnets of the VPC, as M(amazon.aws.ec2_vpc_subnet_info) returns them.
    type: list
    elements: dict
    required: true
  route_tables:
    description: All route tables of the VPC, as M(amazon.aws.ec2_vpc_route_table_info) returns them.
    type: list
    elements: dict
    required: true
  clients:
    description:
      - Maps each node's name to the IDs of the route tables whose traffic that node normally carries.
      - With a floating ENI, the only key is an empty string.
    type: dict
    required: true
  subnet_id:
    description: The subnet that the user chose, or an empty string.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Choose the clients' subnets
  ansible.builtin.set_fact:
    places: "{{ subnets | evernat.aws.trial_places(tables, {'': ['rtb-0123456789abcdef0']}, '') }}"
"""

RETURN = r"""
_value:
  description: Each preferred node (C(home)) with its C(subnet_id), which is empty if no subnet was found.
  type: list
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"trial_places": places}
