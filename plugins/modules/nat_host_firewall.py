#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_firewall
version_added: 0.8.0
short_description: (internal) Check a node's firewall before it changes
description:
  - Tests whether the user's rules in C(FORWARD) would block the clients, and finds the files of optional features.
  - Also reads the networks in which the test clients of C(evernat trace) have been.
  - Fails if the run would remove an enforcing egress filter without being asked to.
  - The role C(evernat.aws.router) runs it. Check mode skips the test, because it needs temporary rules.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment: evernat.aws._attributes.host
options:
  argv:
    description: The test's command. If the rules would block the clients, it must print the reason and fail.
    type: list
    elements: str
    required: true
  stdin:
    description: The command's standard input.
    type: str
    default: ""
  may_refuse:
    description: Whether a failed test fails the task.
    type: bool
    default: true
  find:
    description: The paths to look for.
    type: list
    elements: str
    required: true
  list_clients:
    description: A shell command that prints the networks of the node's test clients, and then its client networks.
    type: str
    required: true
  services:
    description: The value of C(router_services).
    type: list
    elements: dict
    default: []
  address:
    description: The node's own address. It is returned, so that the node's peers can recognize its result.
    type: str
    default: ""
  policy_files:
    description:
      - The files with the egress filter's policy, if C(router_egress) is unset. The task fails if one has enforce mode.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check the node's firewall
  evernat.aws.nat_host_firewall:
    argv: [/usr/bin/python3, -I, "-", /usr/local/bin/evernat, /usr/local/sbin/evernat-router]
    stdin: "{{ lookup('ansible.builtin.file', 'check_forward.py') }}"
    find: [/etc/evernat/egress.json]
    list_clients: /usr/local/sbin/evernat-router clients
"""

RETURN = r"""
found:
  description: The paths of O(find) that exist.
  returned: always
  type: list
  elements: str
is_blocked:
  description: Whether the test has failed.
  returned: always
  type: bool
"""

# The implementation is in plugins/action/nat_host_firewall.py.
