# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.cidr_problem`: validate an IPv4 CIDR."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidr_problem

DOCUMENTATION = r"""
name: cidr_problem
short_description: (internal, deprecated) Validate an IPv4 CIDR
version_added: 0.1.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - B(Deprecated.) The collection no longer uses this filter. It keeps working, but gets no new features.
  - Returns an error message if the input is not an IPv4 network in CIDR notation, and an empty string otherwise.
options:
  _input:
    description: The string to validate, for example V(10.0.2.0/24).
    type: str
    required: true
  within:
    description: A CIDR that must contain the input, such as the VPC's. If empty, this is not checked.
    type: str
    default: ''
  apart_from:
    description: CIDRs that the input must not overlap.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check that all CIDRs are valid
  ansible.builtin.assert:
    that: (clients | map('evernat.aws.cidr_problem') | select | list) == []
  vars:
    clients: [10.0.2.0/24, 10.0.3.0/24]

- name: Check that a new subnet fits into the VPC
  ansible.builtin.assert:
    that: ('10.0.2.0/24' | evernat.aws.cidr_problem('10.0.0.0/16', ['10.0.1.0/24'])) == ''
"""

RETURN = r"""
_value:
  description: The error message, or an empty string if there is no problem.
  type: str
"""


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., str]]:
        """Return this file's filters by name."""
        return {"cidr_problem": cidr_problem}
