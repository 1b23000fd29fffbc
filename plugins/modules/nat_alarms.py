#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_alarms
version_added: 0.6.0
short_description: (internal) Create the CloudWatch alarms of a NAT cluster
description:
  - Implements the entry point C(alarms) of the role C(evernat.aws.provision), whose variables it reads itself.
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
options: {}
seealso:
  - module: evernat.aws.nat_pair
"""

EXAMPLES = r"""
- name: Create the CloudWatch alarms
  evernat.aws.nat_alarms:
"""

RETURN = r"""
steps:
  description: The steps that were executed, or would be in check mode.
  returned: success
  type: list
  elements: str
"""

# The implementation is in plugins/action/nat_alarms.py.
