# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The IDs of a cluster's nodes. PRIVATE to the collection.

terraform/host imports this module outside Ansible, so it must use only the standard library.
"""

from __future__ import annotations

from collections.abc import Sequence

NODE_IDS = range(1, 33)  # the valid values of node_id in cluster_nodes


def resolve_node_ids(configured: Sequence[int | None]) -> list[int]:
    """Return each node's ID: the configured one, or else its position, counted from 1."""
    return [node_id or position for position, node_id in enumerate(configured, 1)]
