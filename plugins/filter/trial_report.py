# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.trial_report`: summarize the results of a failover trial."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._trial_report import report

DOCUMENTATION = r"""
name: trial_report
short_description: (internal) Summarize the results of a failover trial
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Turns the measurements of the role C(evernat.aws.trial) into a table for display, a record to save, and a timeline
    chart.
  - PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: The measurements, one per injected fault and test client.
    type: list
    elements: dict
    required: true
  pair:
    description: The cluster's name, Elastic IPs and known problems, and the EC2 API measurements.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the result of a trial
  ansible.builtin.debug:
    msg: "{{ (runs | evernat.aws.trial_report(pair)).lines }}"
"""

RETURN = r"""
_value:
  description:
    C(lines) is the table to display, C(record) the data to save, and C(picture) the SVG chart. C(harm) lists the
    failures that clients saw in addition to a short outage.
  type: dict
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"trial_report": report}
