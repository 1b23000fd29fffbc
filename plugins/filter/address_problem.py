# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.address_problem`: check that an address is a valid private IP for a VPC subnet."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem

DOCUMENTATION = r"""
name: address_problem
short_description: (internal, deprecated) Check that an address is a valid private IP for a VPC subnet
version_added: 0.1.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - B(Deprecated.) The collection no longer uses this filter. It keeps working, but gets no new features.
  - Returns an error message if EC2 cannot assign the address in the subnet, and an empty string otherwise.
  - The filter does not check whether the address is in use.
options:
  _input:
    description: The address, for example V(10.0.1.100).
    type: str
    required: true
  subnet:
    description: The subnet's CIDR. If empty, only the syntax of the address is checked.
    type: str
    default: ''
"""

EXAMPLES = r"""
- name: Check that the address is valid in the subnet
  ansible.builtin.assert:
    that: ('10.0.1.100' | evernat.aws.address_problem('10.0.1.0/24')) == ''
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
        return {"address_problem": address_problem}
