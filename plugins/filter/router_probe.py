# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.router_probe`: list a node's client networks so that its test clients keep their addresses."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._router_probe import plan

DOCUMENTATION = r"""
name: router_probe
short_description: (internal) List a node's client networks, beginning with those of its test clients
version_added: 0.9.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - The test client of C(evernat trace) is in the first network of an egress IP. It must stay there.
  - PRIVATE to the collection. It may change in any release.
positional: records
options:
  _input:
    description: The variables of the role C(evernat.aws.router), as M(evernat.aws.role_settings) returns them.
    type: dict
    required: true
  records:
    description: The networks that this node, and then its peers, have listed first so far.
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the IPv4 client networks of a node
  ansible.builtin.debug:
    msg: "{{ (settings | evernat.aws.router_probe([])).ipv4 }}"
"""

RETURN = r"""
_value:
  description: The lines of the listings as C(ipv4) and C(ipv6), and the node's new C(record).
  type: dict
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"router_probe": plan}
