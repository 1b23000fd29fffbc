# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.cluster_order`: compute the switchover and upgrade order of a cluster's nodes."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._cluster_plan import order

DOCUMENTATION = r"""
name: cluster_order
short_description: (internal) Compute the switchover and upgrade order of a cluster's nodes
version_added: 0.3.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - A switchover uses the order to choose the target node. The playbook C(upgrade) uses it to group nodes into batches.
  - PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: The node names.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Show the switchover targets of nat-a
  ansible.builtin.debug:
    msg: "{{ (['nat-a', 'nat-b'] | evernat.aws.cluster_order)['nat-a'].next }}"
"""

RETURN = r"""
_value:
  description: A dictionary for each node. C(next) lists the node's switchover targets in order. C(turn) is the batch in
    which the node is upgraded, and applies only to clusters in which all nodes are active.
  type: dict
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"cluster_order": order}
