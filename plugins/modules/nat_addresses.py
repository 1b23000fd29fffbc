#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_addresses
version_added: 0.2.0
short_description: (internal, deprecated) Assign secondary private IP addresses to a network interface
description:
  - B(Deprecated.) The collection no longer uses this module. It keeps working, but gets no new features.
  - EC2 chooses the addresses. The module never removes one.
  - Also works in accounts with many network interfaces, where EC2 rejects the query that M(amazon.aws.ec2_eni) uses.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment:
  - amazon.aws.common.modules
  - amazon.aws.region.modules
  - amazon.aws.boto3
  - evernat.aws._attributes
attributes:
  diff_mode:
    support: none
options:
  eni_id:
    description: The ID of the network interface.
    type: str
    required: true
  count:
    description: The minimum number of private addresses, including the primary one.
    type: int
    required: true
  wait_timeout:
    description: The timeout for the whole task in seconds, including retries and confirming the result.
    type: float
    default: 60.0
seealso:
  - module: amazon.aws.ec2_eni
"""

EXAMPLES = r"""
- name: Add a private address for a second Elastic IP
  evernat.aws.nat_addresses:
    eni_id: eni-0123456789abcdef0
    count: 2
"""

RETURN = r"""
private_ips:
  description: The interface's private addresses. In check mode, only the existing ones.
  returned: success
  type: list
  elements: str
  sample: [10.0.1.4, 10.0.1.5]
"""

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import make_module, services
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused, execute
from ansible_collections.evernat.aws.plugins.module_utils._aws.private_ips import ensure_count


def main() -> None:
    module = make_module(
        argument_spec={
            "eni_id": {"type": "str", "required": True},
            "count": {"type": "int", "required": True},
            "wait_timeout": {"type": "float", "default": 60.0},
        }
    )
    eni_id, count = module.params["eni_id"], module.params["count"]
    apis = services(module, module.params["wait_timeout"])
    try:
        _steps, result = execute(ensure_count(eni_id, count, module.check_mode), apis)
    except Refused as refused:
        module.fail_json(msg=f"{eni_id} could not be given {count} private addresses: {refused}")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
