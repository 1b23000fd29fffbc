#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: role_settings
version_added: 0.2.0
short_description: (internal) Read a role's variables with their documented types
description:
  - Variables from C(-e name=value) are strings, and an INI inventory guesses the types. This module converts each
    variable to the type in the role's argument specification. A single value becomes a list if a list is needed.
  - The task fails if a value has the wrong type or a variable name appears to be misspelled, and lists each case. Other
    unknown names with one of the collection's prefixes only cause a warning.
  - The roles and playbooks of this collection run it before they change anything.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  role:
    description: The role whose variables are returned. Their names lose the role's prefix, and secrets are omitted.
    type: str
    required: true
  others:
    description:
      - Additional roles whose variables are validated but not returned. Only those defined for the host are checked.
      - If you name a role here, the variables of the collection's playbooks are checked too.
    type: list
    elements: str
    default: []
  command:
    description:
      - What the variables are read for. V(deploy) fails on any problem.
      - The others fail only if they cannot read a variable that they use, and warn of the remaining problems.
    type: str
    choices: [deploy, eni_check, replacement, switchover, teardown, trial, upgrade]
    default: deploy
    version_added: 0.9.0
  needs_all_nodes:
    description: Fail if C(serial) or the strategy lets the play run the nodes of a cluster at different times.
    type: bool
    default: false
    version_added: 0.8.0
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Read the settings of the role router
  evernat.aws.role_settings:
    role: router
  register: wanted

- name: Use one of them
  ansible.builtin.debug:
    msg: "{{ wanted.client_cidrs | join(' ') }}"
"""

RETURN = r"""
replication:
  description: An example, C(router_replication). Each variable of the role that has a value is returned in this way.
  type: bool
  returned: success
  sample: true
"""

# The implementation is in plugins/action/role_settings.py.
