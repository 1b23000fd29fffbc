#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_verify
version_added: 0.2.0
short_description: Verify a host of a NAT pair
description:
  - Asks a host all at once whether it could serve the pair's clients, and fails with a line for each trouble.
  - The role C(evernat.aws.cluster) runs it. It changes nothing.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  questions:
    description: The name of the role's variable that holds the questions.
    type: raw
    required: true
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Verify this host
  evernat.aws.nat_host_verify:
    questions: __cluster_questions
"""

RETURN = r"""
stdout:
  description: What C(evernat status --json) said.
  returned: success
  type: str
fine:
  description: What was found to be as it should, a line each.
  returned: success
  type: list
  elements: str
summary:
  description: How the pair stands if its other hosts are sound, too.
  returned: if C(evernat status) was asked
  type: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.evernat.aws.plugins.module_utils._impl.host_verify import run_checks


def main() -> None:
    module = AnsibleModule(argument_spec={"questions": {"type": "raw", "required": True}}, supports_check_mode=True)
    module.exit_json(changed=False, answers=run_checks(module.params["questions"]))


if __name__ == "__main__":
    main()
