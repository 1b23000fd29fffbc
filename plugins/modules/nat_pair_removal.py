#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_pair_removal
version_added: 0.2.0
short_description: Remove the AWS objects of a NAT pair
description:
  - Removes what the role C(evernat.aws.provision) has made for a pair, and what a trial of the pair has left. It finds
    both by their tags.
  - It looks first. If anything would end the removal half-way, it changes nothing, and names all reasons. Such are a
    protected host, an Elastic IP with a reverse DNS name, a missing right, and objects of others that use the pair's.
  - The clients' routes stay until the hosts are gone. The Elastic IPs are released last, because nobody gets them back.
  - After a failure, another run removes the rest.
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
    description: The name of the pair, as it was given to the role.
    type: str
    required: true
  elastic_ips:
    description:
      - Elastic IPs that stay, as addresses or allocation IDs.
      - Others stay too if they don't have the pair's tag, or are in use elsewhere.
    type: list
    elements: str
    default: []
  only_trial:
    description: Whether to remove only what a trial has left.
    type: bool
    default: false
  wait_timeout:
    description: The seconds that the whole task may take, with all calls and retries.
    type: float
    default: 600.0
seealso:
  - module: evernat.aws.nat_pair_info
"""

EXAMPLES = r"""
- name: Look at what would go, and whether it can
  evernat.aws.nat_pair_removal:
    name: nat
  check_mode: true
  register: removal

- name: Remove the pair
  evernat.aws.nat_pair_removal:
    name: nat
"""

RETURN = r"""
goes:
  description: What goes, in a few lines, and which Elastic IPs stay.
  returned: success
  type: list
  elements: str
  sample:
    - "default route of rtb-0123456789abcdef0: these clients have no internet then"
    - Elastic IP 198.51.100.7, for good
    - instances nat-a (i-0fedcba9876543210) and nat-b (i-0123456789abcdef0)
notes:
  description: A sentence about a Terraform cluster of the same name, whose resources the module never changes.
  returned: if there is such a cluster
  type: list
  elements: str
  version_added: 0.4.0
"""

# What it does is in plugins/action/nat_pair_removal.py.
