# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filter `evernat.aws.address_problem`."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem

DOCUMENTATION = r"""
name: address_problem
short_description: Says why an address cannot be a private IP in a subnet of a VPC
version_added: 0.1.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Returns one sentence that says why EC2 would not give an address to an interface in a subnet,
    or an empty text when it could.
  - Whether the address is taken is not known to this filter.
options:
  _input:
    description: The address, for example V(10.0.1.100).
    type: str
    required: true
  subnet:
    description: The subnet's CIDR. When it is left empty, only the address's form is judged.
    type: str
    default: ''
"""

EXAMPLES = r"""
- name: Refuse an address that the subnet cannot give
  ansible.builtin.assert:
    that: ('10.0.1.100' | evernat.aws.address_problem('10.0.1.0/24')) == ''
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
        return {"address_problem": address_problem}
