# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.trial_runs`: combine the test clients' measurements for one injected fault."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._trial_runs import runs

DOCUMENTATION = r"""
name: trial_runs
short_description: (internal) Combine the test clients' measurements for one injected fault
version_added: 0.3.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - A trial injects faults into a NAT cluster while test clients measure the downtime.
  - Returns one record (a run) per test client that has measured the fault. The role C(evernat.aws.trial) calls it
    after each fault.
  - PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: The clients' subnets, as P(evernat.aws.trial_places#filter) returns them.
    type: list
    elements: dict
    required: true
  answers:
    description: The result of M(evernat.aws.trial_traffic) for each client.
    type: list
    elements: dict
    required: true
  services:
    description: With Elastic IP failover, the egress IPs, each with C(name) and C(public_ip).
    type: list
    elements: dict
    required: true
  fault:
    description: The injected fault. The key C(fault) is its name. C(from) and C(to) are the old and the new active
      node. C(home) is the node that the affected clients normally use. C(phases) has the duration of each phase of
      the failover.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Record the client measurements
  ansible.builtin.set_fact:
    seen: "{{ places | evernat.aws.trial_runs(asked.results, [], fault) }}"
"""

RETURN = r"""
_value:
  description: The runs, as input for P(evernat.aws.trial_report#filter).
  type: list
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"trial_runs": runs}
