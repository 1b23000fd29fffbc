#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_ready
version_added: 0.2.0
short_description: (internal) Wait until a new host can be configured
description:
  - Waits until the host is reachable, then waits for cloud-init until at most ten minutes after boot.
  - If the host reboots in that time, or schedules a reboot within five minutes, waits until it is back.
  - Also waits at most one minute for cloud-init to configure a newly attached network interface.
  - The task warns if cloud-init ends with an error, and fails if the host cannot be reached.
  - It also fails if the host refuses the SSH key for a minute. If the role C(evernat.aws.provision) has just launched
    the host with user data, which may install the key, it only warns at that point, and waits until O(timeout).
  - Finally, it fails if the host's Python, or the interpreter that is configured for Ansible, is older than 3.11.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
options:
  wait:
    description: With V(false), the task only checks Python, and a host that does not respond is unreachable at once.
    type: bool
    default: true
  timeout:
    description: The seconds to wait for the host to become reachable, at first and after a reboot.
    type: int
    default: 300
  facts:
    description: The subsets of facts to gather afterwards, as in C(ansible.builtin.setup).
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Wait for the host
  evernat.aws.nat_host_ready:
"""

RETURN = r"""
elapsed:
  description: The seconds spent waiting.
  returned: success
  type: int
"""

# The implementation is in plugins/action/nat_host_ready.py.
