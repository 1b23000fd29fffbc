# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filter `evernat.aws.cidr_problem`."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidr_problem

DOCUMENTATION = r"""
name: cidr_problem
short_description: Says what is wrong with an IPv4 CIDR
version_added: 0.1.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Returns one sentence that says why a text is no IPv4 network in CIDR notation, or an empty text when it is one.
options:
  _input:
    description: The text to judge, for example V(10.0.2.0/24).
    type: str
    required: true
  within:
    description: A CIDR that it must be a part of, as a subnet is of its VPC. When it is left empty, it may be anywhere.
    type: str
    default: ''
  apart_from:
    description: CIDRs that it must not overlap.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Refuse what is no network
  ansible.builtin.assert:
    that: (clients | map('evernat.aws.cidr_problem') | select | list) == []
  vars:
    clients: [10.0.2.0/24, 10.0.3.0/24]

- name: Refuse a subnet that the VPC cannot have
  ansible.builtin.assert:
    that: ('10.0.2.0/24' | evernat.aws.cidr_problem('10.0.0.0/16', ['10.0.1.0/24'])) == ''
"""

RETURN = r"""
_value:
  description: One sentence, or an empty text.
  type: str
"""


class FilterModule:
    """What ansible-core loads."""

    def filters(self) -> dict[str, Callable[..., str]]:
        """Names and functions of the filters in this file."""
        return {"cidr_problem": cidr_problem}
