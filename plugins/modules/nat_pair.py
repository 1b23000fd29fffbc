#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_pair
version_added: 0.2.0
short_description: Make the AWS objects of a NAT pair by the variables that describe it
description:
  - Reads all that concerns a pair from AWS, and compares it with the variables of the role C(evernat.aws.provision).
  - The task fails before it changes anything if the pair could not be made. Its message names each problem.
  - Then it makes what is missing and changes what differs. Each step is printed.
  - It calls AWS from the controller, in the Python of Ansible itself.
  - The playbooks run it in that role.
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
  routes:
    description:
      - Whether to put the clients' default routes on the pair, too, or nothing else.
      - By default, the variable C(provision_put_routes) says so.
    type: str
    choices: [with, without, only]
  is_served:
    description: Whether a host may serve the clients by now. If not, the task fails before it puts a route.
    type: bool
    default: true
  egress_url:
    description: A page that answers with the address of whoever asks. By it, new hosts let this controller log in.
    type: str
    default: ""
  has_own_way:
    description: Whether ssh was told how to reach the hosts, for example through a bastion.
    type: bool
    default: false
  public_key:
    description: The public key of this controller, for new hosts if no key pair was named.
    type: str
    default: ""
  key_files:
    description: Where that key was looked for.
    type: list
    elements: str
    default: []
seealso:
  - module: evernat.aws.nat_pair_info
  - module: evernat.aws.nat_pair_verify
"""

EXAMPLES = r"""
- name: Make the pair in AWS
  evernat.aws.nat_pair:
  register: pair
"""

RETURN = r"""
steps:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
  sample: [get an Elastic IP for nat, make the security group nat-hosts]
hosts:
  description:
    - The hosts with the variables that the roles C(router) and C(cluster) want.
    - The list is empty if a part of the pair is missing.
  returned: success
  type: list
  elements: dict
leaving:
  description:
    - Hosts that are to be absent, and still serve clients.
    - Nothing was changed then. Run the module again when other hosts serve them.
  returned: if there are such hosts
  type: list
  elements: str
asked_route_table_ids:
  description: Route tables that another account has to change, because it owns the VPC.
  returned: unless O(routes=without)
  type: list
  elements: str
owners_part:
  description: What to ask that account for. Empty if there is nothing.
  returned: unless O(routes=without)
  type: str
"""

# What it does is in plugins/action/nat_pair.py.
