#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_pair_parts
version_added: 0.2.0
short_description: (internal) Derive a node's role variables for a cluster on existing AWS resources
description:
  - Validates the variables that describe a cluster whose AWS resources already exist. If any are invalid, the task
    fails and lists all problems.
  - Returns the current host's variables for the roles C(router) and C(cluster), derived from that description.
  - The playbook C(configure) runs it before any change. It contacts neither AWS nor the host.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
options: {}
"""

EXAMPLES = r"""
- name: Derive the node's variables
  evernat.aws.nat_pair_parts:
  register: part
"""

RETURN = r"""
variables:
  description: Variables of the roles C(router) and C(cluster) for this host.
  returned: success
  type: dict
  sample: {cluster_eni_id: eni-0123456789abcdef0, router_sync_address: 10.0.1.11}
"""

# The implementation is in plugins/action/nat_pair_parts.py.
