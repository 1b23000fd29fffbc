#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_pair_removal
version_added: 0.2.0
short_description: (internal) Remove the AWS resources of a NAT cluster
description:
  - Removes the resources that the role C(evernat.aws.provision) created for a cluster, and those left by the role
    C(evernat.aws.trial). It finds both by their tags.
  - If C(provision_name) is O(name), the role's variables for the VPC, subnets and route tables say which cluster is
    meant. The module changes nothing if the cluster of this name is elsewhere, or if the name is ambiguous.
  - If anything would block the removal halfway, the module changes nothing and lists all blockers. Examples are a
    protected instance, an Elastic IP with a reverse DNS name, a missing IAM permission, and other resources that depend
    on the cluster's.
  - The client routes remain until the instances are terminated. The Elastic IPs are released last, because that cannot
    be undone.
  - After a failure, run the module again to remove the remaining resources.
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
  name:
    description: The cluster's name, as given to the role.
    type: str
    required: true
  elastic_ips:
    description:
      - Elastic IPs to keep, as addresses or allocation IDs.
      - If an entry matches no Elastic IP in the Region, the module releases no egress IP, and changes nothing.
      - Elastic IPs that lack the cluster's tag or are in use elsewhere are also kept.
    type: list
    elements: str
    default: []
  only_trial:
    description: Whether to remove only the resources left by the failover test, C(evernat.aws.trial).
    type: bool
    default: false
  wait_timeout:
    description:
      - Seconds that the instances may take to terminate.
      - The other steps have their own timeouts, so the whole task can take longer.
    type: float
    default: 600.0
seealso:
  - module: evernat.aws.nat_pair_info
"""

EXAMPLES = r"""
- name: Preview the removal and check for blockers
  evernat.aws.nat_pair_removal:
    name: nat
  check_mode: true
  register: removal

- name: Remove the cluster
  evernat.aws.nat_pair_removal:
    name: nat
"""

RETURN = r"""
goes:
  description: A summary of the resources to remove and the Elastic IPs to keep.
  returned: success
  type: list
  elements: str
  sample:
    - "default route of rtb-0123456789abcdef0: these clients lose internet access"
    - egress IP 198.51.100.7, permanently. To keep an address, list it in provision_elastic_ips
    - instances nat-a (i-0fedcba9876543210) and nat-b (i-0123456789abcdef0)
notes:
  description: Sentences about what the module never changes, such as a Terraform cluster of the same name.
  returned: if there is any
  type: list
  elements: str
  version_added: 0.4.0
cluster:
  description: The cluster's name, VPC, Region and account.
  returned: if the cluster has resources, unless O(only_trial) is set
  type: str
  sample: cluster nat in vpc-0123456789abcdef0, eu-west-1 of account 123456789012
  version_added: 0.7.0
searched:
  description: The Region and the account.
  returned: if the cluster has no resources there
  type: str
  sample: eu-west-1 of account 123456789012
  version_added: 0.6.0
"""

# The implementation is in plugins/action/nat_pair_removal.py.
