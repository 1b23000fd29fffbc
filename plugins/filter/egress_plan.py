# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.egress_plan`: compute a node's configuration of the egress filter."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

DOCUMENTATION = r"""
name: egress_plan
short_description: (internal) Compute a node's configuration of the egress filter
version_added: 0.4.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Derives the firewall rules' data and the daemon's policy from the allow lists.
  - The templates of the role C(evernat.aws.router) render the result. PRIVATE to the collection. It may change in any
    release.
positional: services
options:
  _input:
    description: The value of C(router_egress).
    type: dict
    required: true
  services:
    description: The node's source NAT addresses, each as C(address) and C(client_cidrs).
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the normalized allow lists
  ansible.builtin.debug:
    msg: "{{ (router_egress | evernat.aws.egress_plan([])).policy.lists }}"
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
        return {"egress_plan": plan}
