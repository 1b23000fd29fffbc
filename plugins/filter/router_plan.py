# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.router_plan`: compute a node's routing configuration for client traffic."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._router_plan import plan

DOCUMENTATION = r"""
name: router_plan
short_description: (internal) Compute a node's routing configuration for client traffic
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Derives the routing rules, tables and tunnels from the settings of the role C(evernat.aws.router).
  - The role's templates render the result. PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: The variables of the role, as M(evernat.aws.role_settings) returns them.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Show a node's routing rules
  ansible.builtin.debug:
    msg: "{{ (settings | evernat.aws.router_plan).routing_rules }}"
"""

RETURN = r"""
_value:
  description: The data for the role's templates.
  type: dict
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"router_plan": plan}
