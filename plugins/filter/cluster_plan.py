# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.cluster_plan`: compute a cluster's Pacemaker resources."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._cluster_plan import plan

DOCUMENTATION = r"""
name: cluster_plan
short_description: (internal) Compute a cluster's Pacemaker resources
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Derives the Pacemaker resources and their parameters from the settings of the role C(evernat.aws.cluster).
  - The role's templates render the result. PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: The variables of the role, as M(evernat.aws.role_settings) returns them.
    type: dict
    required: true
  host:
    description: The name of a node. The result lists the dry runs of the resource agents that verify this node.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: List the Pacemaker resources
  ansible.builtin.debug:
    msg: "{{ (settings | evernat.aws.cluster_plan(inventory_hostname)).kept | map(attribute='resource') }}"
"""

RETURN = r"""
_value:
  description: The data for the role's templates. C(kept) lists the Pacemaker resources.
  type: dict
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"cluster_plan": plan}
