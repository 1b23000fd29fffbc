#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_verify
version_added: 0.2.0
short_description: (internal) Verify a node of a NAT cluster
description:
  - Checks in one task that a node can carry client traffic, and fails with one line per problem.
  - The role C(evernat.aws.cluster) runs it. It changes nothing.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  questions:
    description: The name of the role variable that defines the health checks, such as the commands to run.
    type: raw
    required: true
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Verify this node
  evernat.aws.nat_host_verify:
    questions: __cluster_questions
"""

RETURN = r"""
stdout:
  description: The output of C(evernat status --json).
  returned: success
  type: str
fine:
  description: One line for each check that passed.
  returned: success
  type: list
  elements: str
summary:
  description: A summary of the cluster's state, valid if the other nodes also pass.
  returned: if the checks include C(evernat status)
  type: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.evernat.aws.plugins.module_utils._impl.host_verify import run_checks


def main() -> None:
    module = AnsibleModule(argument_spec={"questions": {"type": "raw", "required": True}}, supports_check_mode=True)
    module.exit_json(changed=False, answers=run_checks(module.params["questions"]))


if __name__ == "__main__":
    main()
