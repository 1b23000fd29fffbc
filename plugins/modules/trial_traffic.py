#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: trial_traffic
version_added: 0.2.0
short_description: (internal) Read the measurements of a failover trial's test client
description:
  - The playbook C(evernat.aws.trial) starts a test client behind the NAT cluster, which records the outcome of each
    packet. Run this module on a host that can reach the client's private address to fetch that record.
  - Without O(since), it waits until all connections are open and every packet is answered. With O(since), it waits
    until packets are answered again and the connections have had time to resume.
  - It fails if the client is not running, or has paused for more than a second after O(since).
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  url:
    description: The URL at which the test client serves its record.
    type: str
    required: true
  since:
    description:
      - Evaluate only the traffic after this time. Use the RV(moment) of an earlier task.
      - Without it, the packet statistics cover about the last 10 seconds.
    type: float
  timeout:
    description: The seconds to wait. After a timeout, RV(settled) is V(false).
    type: float
    default: 60.0
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Wait until the client's traffic flows
  evernat.aws.trial_traffic:
    url: http://10.0.2.30:8080/record.jsonl
  register: before

- name: Get the measurements since then
  evernat.aws.trial_traffic:
    url: http://10.0.2.30:8080/record.jsonl
    since: "{{ before.moment }}"
"""

RETURN = r"""
settled:
  description: Whether the traffic reached the expected state before the timeout.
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
  description: The number of probe packets sent, one every 10 ms.
  type: int
  returned: success
probes_lost:
  description: The number of unanswered probes.
  type: int
  returned: success
connections:
  description: The number of connections that were open at O(since).
  type: int
  returned: success
connections_alive:
  description: The number of those connections that survived.
  type: int
  returned: success
died:
  description: The failed connections, each with its reason.
  type: list
  elements: str
  returned: success
longest_pause_ms:
  description: The longest stall of a surviving connection, in milliseconds.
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

from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.urls import open_url
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import MonotonicClock
from ansible_collections.evernat.aws.plugins.module_utils._impl.trial_traffic import ClientError, run

HTTP_TIMEOUT_SECONDS = 10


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
    if since is not None:
        url += f"{'&' if '?' in url else '?'}since={since}"  # for _traffic/excerpts.py

    def read() -> str:
        return open_url(url, timeout=HTTP_TIMEOUT_SECONDS, use_proxy=False).read().decode()

    try:
        module.exit_json(**run(read, since, timeout, MonotonicClock()))
    except ClientError as error:
        module.fail_json(
            msg=f"The test client {urlsplit(url).hostname} {error}, so it cannot measure the downtime. "
            "This is not a failure of the cluster. Run the trial again. If the error recurs, set a larger "
            "trial_instance_type, and check that the network ACLs let the NAT instances reach the client's "
            f"port {urlsplit(url).port}."
        )


if __name__ == "__main__":
    main()
