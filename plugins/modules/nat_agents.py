#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_agents
version_added: 0.2.0
short_description: (internal) Install evernat's Pacemaker resource agents on a NAT instance
description:
  - Compares the installed agents with those of this collection, and uploads them only if this version is missing.
  - The role C(evernat.aws.cluster) runs it.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
options:
  library:
    description: The installation directory for this version. Its name ends with a short hash of O(packed).
    type: path
    required: true
  packed:
    description: The files to install, as a JSON object that maps each path to its content.
    type: str
    required: true
  program:
    description: The source of the Python program that compares and installs the files on the node.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Install the agents
  evernat.aws.nat_agents:
    library: "{{ __cluster_library }}"
    packed: "{{ __cluster_packed | string }}"
    program: "{{ lookup('ansible.builtin.file', role_path ~ '/files/install.py') }}"
"""

RETURN = r"""
files:
  description: The paths that were created, changed or removed.
  returned: success
  type: list
  elements: str
"""

# The implementation is in plugins/action/nat_agents.py.
