#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_gateway_move
version_added: 0.6.0
short_description: (internal) Send the clients of a NAT cluster through NAT gateways
description:
  - Implements the playbooks C(evernat.aws.bypass), C(evernat.aws.finish_bypass) and C(evernat.aws.to_nat_gateways).
  - It calls only AWS, so it works while all instances are down. It reads the playbooks' variables itself.
  - After a failure, run the module again.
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
  operation:
    description: What to do.
    type: str
    required: true
    choices:
      bypass: Point the routes to existing or new gateways, which have other addresses than the cluster.
      finish_bypass: Delete the gateways that a bypass has created, and remove its tag.
      to_nat_gateways: Move the egress IPs and the routes to new gateways.
  unfiltered:
    description: Whether the user has agreed to go around an enforcing egress filter and a firewall.
    type: bool
    default: false
seealso:
  - module: evernat.aws.nat_pair
"""

EXAMPLES = r"""
- name: Bypass the cluster
  evernat.aws.nat_gateway_move:
    operation: bypass
  vars:
    provision_name: nat
"""

RETURN = r"""
steps:
  description: The steps that were executed, or would be in check mode.
  returned: success
  type: list
  elements: str
summary:
  description: The clients' new addresses, and what to do next.
  returned: unless there is a RV(question)
  type: list
  elements: str
cluster:
  description: The cluster's name, VPC, Region and account.
  returned: success
  type: str
  sample: cluster nat in vpc-0123456789abcdef0, eu-west-1 of account 123456789012
  version_added: 0.7.0
question:
  description: What to ask the user before O(unfiltered) is set. No client has left the filter or the firewall.
  returned: if the clients would go around an egress filter or a firewall
  type: str
refusal:
  description: The error to show if the user does not agree.
  returned: with RV(question)
  type: str
  version_added: 0.8.0
"""

# The implementation is in plugins/action/nat_gateway_move.py.
