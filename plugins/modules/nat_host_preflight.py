#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_preflight
version_added: 0.8.0
short_description: (internal) Validate the settings before a role changes a node
description:
  - Validates and returns the variables as M(evernat.aws.role_settings) does.
  - Also fails if the nodes of a cluster would disagree on a setting that they must share, such as the Corosync key.
    That happens if their variables differ, or if the run changes the setting and lacks one of the nodes.
  - Terraform's instances are exempt, because they configure themselves one after the other.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  role:
    description: The role whose variables are returned.
    type: str
  roles:
    description: Several roles, instead of O(role).
    type: list
    elements: str
    default: []
  skipped:
    description: Those of O(roles) that this run leaves out, so that their settings change nothing.
    type: list
    elements: str
    default: []
  needs_all_nodes:
    description: Whether to refuse a play that runs the nodes at different times.
    type: bool
    default: false
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Check the settings of the role cluster
  evernat.aws.nat_host_preflight:
    role: cluster
  register: wanted
"""

RETURN = r"""
token:
  description: An example, C(cluster_token). Each variable of the role that has a value is returned in this way.
  type: int
  returned: success
  sample: 1000
"""

# The implementation is in plugins/action/nat_host_preflight.py.
