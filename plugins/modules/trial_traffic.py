#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: trial_traffic
version_added: 0.2.0
short_description: Tell what the client of a trial has seen
description:
  - The playbook C(evernat.aws.trial) starts a client behind a NAT pair, which writes down what becomes of its packets.
    This module reads that record, on a host that reaches the client by its private address.
  - Without O(since) it waits until all connections are open and every packet is answered. With it, it waits until
    packets are answered again and the connections had the time to go on.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  url:
    description: Where the client's record is.
    type: str
    required: true
  since:
    description: Judge what came after this moment alone. It is the RV(moment) of an earlier task.
    type: float
  timeout:
    description: Seconds to wait. What has not come by then, RV(settled) tells.
    type: float
    default: 60.0
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Wait until the client's traffic flows
  evernat.aws.trial_traffic:
    url: http://10.0.2.30:8080/record.jsonl
  register: before

- name: Tell what it saw since then
  evernat.aws.trial_traffic:
    url: http://10.0.2.30:8080/record.jsonl
    since: "{{ before.moment }}"
"""

RETURN = r"""
settled:
  description: Whether that was seen which the task waited for.
  type: bool
  returned: success
moment:
  description: The client's clock at the end of the record, in seconds.
  type: float
  returned: success
outage_ms:
  description: How long packets were not answered, in milliseconds. V(null) if they still are not.
  type: int
  returned: success
probes:
  description: The packets that were sent, one every 10 ms.
  type: int
  returned: success
probes_lost:
  description: Those without an answer.
  type: int
  returned: success
connections:
  description: The connections that were open at O(since).
  type: int
  returned: success
connections_alive:
  description: Those that still live.
  type: int
  returned: success
died:
  description: The others, each with its reason.
  type: list
  elements: str
  returned: success
longest_pause_ms:
  description: The longest time that a connection which lives had no data, in milliseconds.
  type: int
  returned: success
icmp_errors:
  description: Whether ICMP errors reach the client. V(null) if none was provoked since O(since).
  type: bool
  returned: success
addresses:
  description: The source addresses that the server saw, in order.
  type: list
  elements: str
  returned: success
answers:
  description: When packets were answered and when not, as C([from, to, answered]) in seconds after O(since).
  type: list
  elements: list
  returned: success
"""

from urllib.error import URLError

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.urls import open_url
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import MonotonicClock
from ansible_collections.evernat.aws.plugins.module_utils._impl.trial_traffic import run

READ_SECONDS = 10


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "url": {"type": "str", "required": True},
            "since": {"type": "float"},
            "timeout": {"type": "float", "default": 60.0},
        },
        supports_check_mode=True,
    )
    url, since, timeout = (module.params[name] for name in ("url", "since", "timeout"))

    def read() -> str:
        try:
            return open_url(url, timeout=READ_SECONDS, use_proxy=False).read().decode()
        except (URLError, OSError):  # the client has not booted yet
            return ""

    module.exit_json(**run(read, since, timeout, MonotonicClock()))


if __name__ == "__main__":
    main()
