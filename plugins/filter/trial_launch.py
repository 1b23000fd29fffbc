# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.trial_launch`: apply the NAT instances' launch rules to the test instances of a trial."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import group_tags, instance_types

DOCUMENTATION = r"""
name: trial_launch
short_description: (internal) Return the launch values for the test instances of a failover trial
version_added: 0.9.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - The test instances follow the same rules for CPU credits and security group tags as the NAT instances.
  - PRIVATE to the collection. It may change in any release.
positional: tags
options:
  _input:
    description: The instance type.
    type: str
    required: true
  tags:
    description: The tags of the trial's resources.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the tags of the trial's security group
  ansible.builtin.debug:
    msg: "{{ ('t4g.micro' | evernat.aws.trial_launch({'team': 'network'})).group_tags }}"
"""

RETURN = r"""
_value:
  description: Whether the type C(is_burstable), and the security group's tags as C(group_tags).
  type: dict
"""


def trial_launch(instance_type: str, tags: Mapping[str, str]) -> dict[str, Any]:
    return {
        "is_burstable": instance_types.is_burstable(instance_type),
        "group_tags": group_tags.for_security_group(tags),
    }


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"trial_launch": trial_launch}
