#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_pair_verify
version_added: 0.2.0
short_description: (internal) Verify the AWS resources of a NAT cluster against its variables
description:
  - Reads the cluster's AWS resources and compares them with the variables of the role C(evernat.aws.provision).
  - If there are problems, the task fails and lists them. Suspected problems are reported as warnings.
  - The playbooks run it in that role. It changes nothing.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment:
  - amazon.aws.common.modules
  - amazon.aws.region.modules
  - amazon.aws.boto3
  - evernat.aws._attributes
attributes:
  diff_mode:
    support: none
options:
  must_be_sound:
    description: Whether the cluster must be healthy. If V(false), problems are returned but do not fail the task.
    type: bool
    default: true
  needs_nodes:
    description: Whether to fail if C(--limit) leaves out all of the cluster's nodes.
    type: bool
    default: false
    version_added: 0.8.0
  replacement:
    description:
      - Whether to warn about instances that Auto Scaling would not replace.
      - Ignored if O(must_be_sound=false).
    type: bool
    default: true
  asked_route_table_ids:
    description:
      - The IDs of client route tables to skip, because a change to them is pending.
      - In a shared VPC, only the owning account can change routes. It was asked to point these tables to the cluster.
    type: list
    elements: str
    default: []
seealso:
  - module: evernat.aws.nat_pair_info
"""

EXAMPLES = r"""
- name: Verify the cluster in AWS
  evernat.aws.nat_pair_verify:
  register: pair
"""

RETURN = r"""
has_alarms:
  description: Whether the settings ask for CloudWatch alarms.
  returned: if the cluster exists
  type: bool
troubles:
  description: One message for each problem of the cluster in AWS.
  returned: if AWS has answered
  type: list
  elements: str
hosts:
  description:
    - The nodes, each with its variables for the roles C(router) and C(cluster).
    - The list is empty if one of the cluster's resources is missing. Nodes without an address are omitted.
  returned: if AWS has answered
  type: list
  elements: dict
"""

# The implementation is in plugins/action/nat_pair_verify.py.
