#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: trial_questions
version_added: 0.2.0
short_description: (internal) Probe undocumented EC2 behavior
description:
  - Part of the failover test (trial). Each probe answers one question about the EC2 API.
  - Creates two temporary network interfaces, an Elastic IP and a route table. It uses them to test how EC2 handles
    moving an address, and to measure how long reads stay stale after a change.
  - The module does not remove these resources. The role C(evernat.aws.trial), which runs it, removes them by tag.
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
    support: none
  diff_mode:
    support: none
options:
  subnet_id:
    description: The subnet for the network interface.
    type: str
    required: true
  tags:
    description: The tags for the temporary resources.
    type: dict
    required: true
  wait_timeout:
    description: The timeout for the whole task in seconds, including all calls and retries.
    type: float
    default: 120.0
"""

EXAMPLES = r"""
- name: Probe EC2
  evernat.aws.trial_questions:
    subnet_id: subnet-0123456789abcdef0
    tags:
      evernat:trial: nat
"""

RETURN = r"""
answers:
  description: Each probe's C(question) and its observed result (C(seen)).
  returned: success
  type: list
  elements: dict
  sample:
    - question: Does an old association ID still disassociate the address?
      seen: "no: InvalidAssociationID.NotFound"
ages:
  description: EC2's read lag after each kind of change.
  returned: success
  type: list
  elements: dict
  contains:
    what:
      description: The kind of change.
      type: str
      sample: a new tag on an Elastic IP
    n:
      description: The number of changes.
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
        - The longest time in seconds from a change to a stale response that followed an up-to-date one.
        - V(0) if there was none within 3 seconds.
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
