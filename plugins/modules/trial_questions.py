#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: trial_questions
version_added: 0.2.0
short_description: Ask EC2 what its documentation leaves open
description:
  - Makes two network interfaces, an Elastic IP and a route table that nobody uses. It tries on them how EC2 treats
    addresses that move, and how old EC2's answers are.
  - It does not remove them. The role C(evernat.aws.trial), which runs this module, removes them by their tags.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment:
  - amazon.aws.common.modules
  - amazon.aws.region.modules
  - amazon.aws.boto3
  - evernat.aws._attributes
attributes:
  check_mode:
    support: none
  diff_mode:
    support: none
options:
  subnet_id:
    description: The subnet for the network interface.
    type: str
    required: true
  tags:
    description: The tags of what is made.
    type: dict
    required: true
  wait_timeout:
    description: The seconds that the whole task may take, with all calls and retries.
    type: float
    default: 120.0
"""

EXAMPLES = r"""
- name: Ask EC2
  evernat.aws.trial_questions:
    subnet_id: subnet-0123456789abcdef0
    tags:
      evernat:trial: nat
"""

RETURN = r"""
answers:
  description: Each C(question), and what was C(seen).
  returned: success
  type: list
  elements: dict
  sample:
    - question: Does an old association ID still disassociate the address?
      seen: "no: InvalidAssociationID.NotFound"
ages:
  description: How old EC2's answers are after a change of each kind.
  returned: success
  type: list
  elements: dict
  contains:
    what:
      description: What was changed.
      type: str
      sample: a new tag on an Elastic IP
    n:
      description: How often it was changed.
      type: int
      sample: 5
    not_shown:
      description: How many of these changes EC2 did not show within 30 seconds.
      type: int
      sample: 0
    longest_until_shown_s:
      description: The longest time in seconds until EC2 showed a change, V(null) if it showed none.
      type: float
      sample: 0.31
    longest_old_after_new_s:
      description:
        - The age in seconds of the oldest answer that came after a newer one. Its age is the time since the change.
        - V(0) if none came within 3 seconds.
      type: float
      sample: 0.0
"""

from ansible_collections.amazon.aws.plugins.module_utils.modules import AnsibleAWSModule
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2, client_factory
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import MonotonicClock
from ansible_collections.evernat.aws.plugins.module_utils._impl.trial_questions import run


def main() -> None:
    module = AnsibleAWSModule(
        argument_spec={
            "subnet_id": {"type": "str", "required": True},
            "tags": {"type": "dict", "required": True},
            "wait_timeout": {"type": "float", "default": 120.0},
        },
    )
    clock = MonotonicClock()
    deadline = clock.now() + module.params["wait_timeout"]
    ec2 = Ec2(client_factory(module), clock, deadline)
    module.exit_json(changed=True, **run(ec2, clock, deadline, module.params["subnet_id"], module.params["tags"]))


if __name__ == "__main__":
    main()
