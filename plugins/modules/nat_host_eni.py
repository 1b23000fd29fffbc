#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_eni
version_added: 0.9.0
short_description: (internal) Compare changed ENI settings with EC2 before a node changes
description:
  - Fails if the ID, MAC address or private address of an ENI differs from both Pacemaker's configuration and EC2.
  - The node queries EC2 with its instance role, and only if a value changes.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
options:
  router:
    description: The variables of the role C(evernat.aws.router), without their prefix.
    type: dict
    default: {}
  cluster:
    description: The variables of the role C(evernat.aws.cluster), without their prefix.
    type: dict
    default: {}
  request:
    description: Set by the action plugin. The region, the endpoint and the filters of the query.
    type: dict
  library:
    description: Set by the action plugin. The source files of the node library, by their relative paths.
    type: dict
"""

EXAMPLES = r"""
- name: Compare changed ENI settings with EC2
  evernat.aws.nat_host_eni:
    router: {eni_mac: "06:00:00:00:00:01", eni_ip: 10.0.1.100}
"""

RETURN = r"""
interfaces:
  description: For the action plugin, the ID, MAC address and private addresses of each ENI that EC2 has returned.
  returned: if EC2 has answered
  type: list
  elements: dict
"""

import json
import tempfile
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

# The node may have another release of the library or none, so this runs in the directory of a temporary copy.
LOOKUP_COMMAND = ["/usr/bin/python3", "-E", "-S", "-B", "-m", "evernat.resources.eni_lookup"]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "router": {"type": "dict", "default": {}},
            "cluster": {"type": "dict", "default": {}},
            "request": {"type": "dict"},
            "library": {"type": "dict"},
        },
        supports_check_mode=True,
        no_log=True,  # or the library would be logged to the journal
    )
    library = module.params.pop("library")  # the result echoes the parameters
    with tempfile.TemporaryDirectory() as folder:
        for name, text in library.items():
            path = Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, "utf-8")
        request = json.dumps(module.params["request"])
        output = module.run_command(LOOKUP_COMMAND, cwd=folder, data=request, check_rc=True)[1]
    module.exit_json(changed=False, **json.loads(output))


if __name__ == "__main__":
    main()
