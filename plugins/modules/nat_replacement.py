#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_replacement
version_added: 0.3.0
short_description: (internal) Configure automatic replacement of failed NAT instances
description:
  - Maintains an AMI, a launch template and an Auto Scaling group of size one for each node, so that AWS can replace a
    failed instance.
  - The module reads the cluster's settings from the variables of the role C(evernat.aws.provision).
  - If a node's disk content has changed, the module creates a new AMI, which takes a few minutes, and then deletes the
    old one.
  - A missing IAM permission is only a warning, because the cluster works without automatic replacement.
  - The playbooks C(site) and C(upgrade) run it last.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment:
  - amazon.aws.common.modules
  - amazon.aws.region.modules
  - amazon.aws.boto3
  - evernat.aws._attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
options:
  verify_only:
    description: Change nothing, and warn about each instance that would not be replaced in its current state.
    type: bool
    default: false
  disks:
    description:
      - The result of M(evernat.aws.nat_host_revision) for each node, by name.
      - By default, the variable C(evernat_revision) of each node.
    type: dict
    version_added: 0.8.0
seealso:
  - module: evernat.aws.nat_host_revision
"""

EXAMPLES = r"""
- name: Configure automatic replacement
  evernat.aws.nat_replacement:
"""

RETURN = r"""
steps:
  description: The steps that were executed, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: [make an image of nat-a, create the launch template nat-a]
"""

# The implementation is in plugins/action/nat_replacement.py.
