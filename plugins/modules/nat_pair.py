#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_pair
version_added: 0.2.0
short_description: (internal) Create or update the AWS resources of a NAT cluster
description:
  - Reads the cluster's AWS resources and compares them with the variables of the role C(evernat.aws.provision).
  - If the cluster cannot be provisioned, the task fails before any change and lists all problems.
  - Otherwise it creates missing resources, updates those that differ, and prints each step.
  - It calls AWS from the control node, using Ansible's own Python interpreter.
  - The playbooks run it through the role C(evernat.aws.provision).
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
      - V(with) also points the default routes of the client subnets to the cluster, and V(without) leaves them alone.
        V(only) changes nothing but these routes.
      - An Elastic IP that comes from another NAT, or replaces the egress IP, moves with the routes.
      - The default follows the variable C(provision_put_routes).
    type: str
    choices: [with, without, only]
  in_user_playbook:
    description:
      - Whether to refuse what a user's playbook cannot complete. That is a strategy that lacks C(add_host), a change
        for which the nodes must be configured twice, or a cutover before they are configured.
    type: bool
    default: false
    version_added: 0.8.0
  is_served:
    description: Whether a node is ready for client traffic. If not, the task fails before it changes a route.
    type: bool
    default: true
  active_nodes:
    description: The active node of each egress IP, by the name of its preferred node.
    type: dict
    default: {}
  egress:
    description:
      - The value of C(router_egress). With O(routes=only), the module warns about IPv6 traffic that it does not cover.
    type: dict
    default: {}
    version_added: 0.6.0
  is_filtered:
    description:
      - With O(routes=only), whether the nodes' egress filter enforces its list. A tag on the ENIs records that.
      - By default, the tag stays as it is.
    type: bool
    version_added: 0.6.0
  egress_url:
    description: A URL that returns the caller's public IP. The module uses it to find the control node's address, and
      allows SSH from that address to new nodes.
    type: str
    default: ""
  has_own_way:
    description: Whether SSH reaches the nodes through a bastion or another route that its settings do not show.
    type: bool
    default: false
  public_key:
    description: The public key for new instances if no key pair is specified. By default, the one that SSH offers.
    type: str
    default: ""
  key_files:
    description: The files that were searched for that key.
    type: list
    elements: str
    default: []
seealso:
  - module: evernat.aws.nat_pair_info
  - module: evernat.aws.nat_pair_verify
"""

EXAMPLES = r"""
- name: Create the AWS resources
  evernat.aws.nat_pair:
  register: pair
"""

RETURN = r"""
has_alarms:
  description: Whether the settings ask for CloudWatch alarms.
  returned: success
  type: bool
steps:
  description: The steps that were executed, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: [allocate an Elastic IP for nat, create the security group nat-hosts]
hosts:
  description:
    - The nodes, each with its variables for the roles C(router) and C(cluster).
    - The list is empty if one of the cluster's resources is missing.
  returned: success
  type: list
  elements: dict
cutover:
  description: The IDs of the Elastic IPs and route tables that O(routes=only) will switch to the cluster.
    Empty unless O(routes=without).
  returned: success
  type: list
  elements: str
moving_route_table_ids:
  description:
    - The route tables that change from one egress IP of the cluster to another. Empty unless O(routes=without).
    - In RV(hosts), every node serves their clients. Configure the nodes again with the result of O(routes=only).
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
impact:
  description: What the clients would notice of the run. Empty except in check mode with O(routes=only).
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
leaving:
  description:
    - Nodes that are marked as absent but still carry client traffic.
    - If there are any, nothing was changed. Run the module again after a switchover to other nodes.
  returned: success
  type: list
  elements: str
asked_route_table_ids:
  description: Route tables that another account has to change, because it owns the VPC. Empty with O(routes=without).
  returned: success
  type: list
  elements: str
owners_part:
  description: The change to request from that account, or an empty string.
  returned: success
  type: str
"""

# The implementation is in plugins/action/nat_pair.py.
