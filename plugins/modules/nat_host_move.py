#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_move
version_added: 0.2.0
short_description: (internal) Switch NAT traffic over to another node
description:
  - Runs C(evernat move) on a node and reports the clients' downtime.
  - The role C(evernat.aws.cluster) runs it. In check mode it shows what would move.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
options:
  command:
    description: The command and its arguments. Its output must have the format of C(evernat move --json).
    type: list
    elements: str
    required: true
  refusal:
    description: A reason to refuse the switchover. If it is not empty, the task fails with this message.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Switch over to the standby
  evernat.aws.nat_host_move:
    command: [/usr/local/bin/evernat, move, --json]
"""

RETURN = r"""
msg:
  description: A report of what was moved, or would be moved in check mode.
  returned: always
  type: str
"""

# The implementation is in plugins/action/nat_host_move.py.
