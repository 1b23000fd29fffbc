#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: eni_move
version_added: 0.1.0
short_description: Move an Elastic Network Interface from one EC2 instance to another
description:
  - Attaches an existing Elastic Network Interface (ENI) to an instance, or detaches it.
    The ENI is never created or deleted.
  - EC2 has no call that moves an ENI. This module reads the current attachment, detaches exactly that one, and attaches
    the ENI only once it is available. If two control nodes move the same ENI, exactly one succeeds.
  - After an error, a lost reply or a lost race, the module reads the ENI again. The task succeeds if the ENI is
    attached to the target instance. Otherwise it fails, and names the instance that holds the ENI.
  - Before the first change, the module checks what EC2 would refuse later. The instance must exist, must not be
    terminated, and must be in the ENI's Availability Zone. Its device index must be free, and its type must allow one
    more interface. The ENI must not be a primary interface or managed by an AWS service.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment:
  - amazon.aws.common.modules
  - amazon.aws.region.modules
  - amazon.aws.boto3
  - evernat.aws._attributes
options:
  eni_id:
    description:
      - The ID of the network interface.
      - Exactly one of O(eni_id) and O(filters) is required.
    type: str
  filters:
    description:
      - Finds the network interface by the filters of
        U(https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_DescribeNetworkInterfaces.html).
      - They must match exactly one network interface.
    type: dict
  state:
    description:
      - V(attached) attaches the network interface to O(instance_id).
      - V(detached) detaches it.
    type: str
    choices: [attached, detached]
    default: attached
  instance_id:
    description:
      - The instance to which the network interface is attached.
      - Required with O(state=attached), and not allowed with O(state=detached).
    type: str
  device_index:
    description:
      - The device index for a new attachment, 1 or more.
      - Defaults to the lowest free index, starting at 1.
      - If the instance holds the network interface at another index already, the task fails.
    type: int
  from_instance_id:
    description:
      - Acts only if this instance holds the network interface.
      - With O(state=attached) the task fails if another instance or none holds it,
        unless O(instance_id) holds it already.
      - With O(state=detached) the task succeeds without a change if this instance does not hold it,
        so that the loser of a race cannot take it from the winner.
      - To act whichever instance holds it, omit the option or set it to V(null). An empty string is an error.
    type: str
  force:
    description:
      - Whether a detach may be forced, if the instance does not release the network interface.
      - With V(never) a detach that hangs fails at O(wait_timeout).
      - With V(on_timeout) a detach that takes longer than O(detach_timeout) is forced, once.
      - With V(always) the first detach is forced. Use it if the instance is certainly off.
      - EC2 calls Force a last resort. After it, the old holder may need a stop and a start before another network
        interface can be attached to the same device index.
    type: str
    choices: [never, on_timeout, always]
    default: on_timeout
  detach_timeout:
    description: The seconds that a detach may take before it is forced. See O(force).
    type: float
    default: 30.0
  wait:
    description:
      - Whether to wait until EC2 reports the last step as complete.
      - With V(false), O(state=attached) returns when the attachment has begun.
        A detach that must come first is waited for.
    type: bool
    default: true
  wait_timeout:
    description:
      - The timeout for the whole task in seconds, including all calls, retries and pauses.
      - No call may take longer than the time that is left, unless O(aws_config) sets its timeouts.
    type: float
    default: 120.0
  delete_on_termination:
    description:
      - Whether EC2 deletes the network interface when the instance that holds it is terminated.
      - If the attachment has another value, the module changes it, even if the interface does not move.
      - Ignored with O(state=detached).
    type: bool
    default: false
notes:
  - An empty or malformed ID fails the task before any call to AWS, also in check mode.
  - You can move the floating ENI of a running NAT cluster to its standby, for example in an ad hoc command.
    Pacemaker follows the ENI, and NAT resumes after a few seconds. Prefer the playbook C(evernat.aws.switchover), which
    first checks that the standby can take over.
  - A running cluster attaches its floating ENI again if you detach it, or move it to a node in standby mode. If you
    move it to an instance outside the cluster, the cluster provides no NAT until you move it back or detach it.
seealso:
  - module: evernat.aws.nat_sourcedest
  - module: amazon.aws.ec2_eni
"""

EXAMPLES = r"""
- name: Move the network interface to this instance from any other
  evernat.aws.eni_move:
    eni_id: eni-0123456789abcdef0
    instance_id: i-0fedcba9876543210

- name: Move it from one instance to another, and fail if somebody has moved it already
  evernat.aws.eni_move:
    filters:
      tag:Name: nat
      subnet-id: subnet-0123456789abcdef0
    instance_id: i-0fedcba9876543210
    from_instance_id: i-0123456789abcdef0

- name: Take it from an instance that is certainly off
  evernat.aws.eni_move:
    eni_id: eni-0123456789abcdef0
    instance_id: i-0fedcba9876543210
    force: always
    wait_timeout: 60

- name: Detach it, unless another instance holds it already
  evernat.aws.eni_move:
    eni_id: eni-0123456789abcdef0
    from_instance_id: i-0123456789abcdef0
    state: detached
    force: never
"""

RETURN = r"""
interface:
  description:
    - The network interface as EC2 described it last, keys in snake_case, tags as a dictionary.
    - In check mode, with the attachment that it would have.
  returned: success
  type: dict
  sample:
    association: {public_ip: 198.51.100.7, allocation_id: eipalloc-0123456789abcdef0}
    attachment:
      attachment_id: eni-attach-0123456789abcdef0
      delete_on_termination: false
      device_index: 1
      instance_id: i-0fedcba9876543210
      status: attached
    availability_zone: eu-west-1a
    mac_address: 02:00:00:00:00:01
    network_interface_id: eni-0123456789abcdef0
    private_ip_address: 10.0.0.10
    source_dest_check: false
    status: in-use
    tags: {Name: nat}
instance_id:
  description: The instance that holds the network interface now, V(null) if none does. On failure, as last seen.
  returned: always, unless the network interface was never read
  type: str
  sample: i-0fedcba9876543210
previous_instance_id:
  description: The instance that held it before, V(null) if none did.
  returned: success
  type: str
  sample: i-0123456789abcdef0
forced:
  description: Whether a detach was forced.
  returned: success
  type: bool
duration:
  description: Seconds from the first read of the move to its end, V(0) in check mode.
  returned: success or failed move
  type: float
  sample: 5.214
actions:
  description: The write calls that were made, or would be made in check mode, in order.
  returned: success or failed move
  type: list
  elements: dict
  contains:
    action:
      description: The name of the call.
      type: str
      sample: AttachNetworkInterface
    result:
      description: V(ok), the code of the error, or V(predicted) in check mode.
      type: str
      sample: ok
    instance_id:
      description: The instance of the attachment.
      type: str
      sample: i-0fedcba9876543210
    attachment_id:
      description: The attachment. Not known for an attach that failed.
      type: str
      sample: eni-attach-0123456789abcdef0
    device_index:
      description: The device index of the attachment.
      type: int
      sample: 1
    force:
      description: Whether the detach was forced. Only for DetachNetworkInterface.
      type: bool
code:
  description:
    - Why the task failed. The code of EC2's error, or V(Timeout), V(LostRace), V(NotHeldBy) or V(IndexTaken).
  returned: failure of the move
  type: str
  sample: LostRace
"""

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2, Failure, client_factory, make_module
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import MonotonicClock
from ansible_collections.evernat.aws.plugins.module_utils._impl.eni_move import check_ids, run


def main() -> None:
    module = make_module(
        argument_spec={
            "eni_id": {"type": "str"},
            "filters": {"type": "dict"},
            "state": {"type": "str", "choices": ["attached", "detached"], "default": "attached"},
            "instance_id": {"type": "str"},
            "device_index": {"type": "int"},
            "from_instance_id": {"type": "str"},
            "force": {"type": "str", "choices": ["never", "on_timeout", "always"], "default": "on_timeout"},
            "detach_timeout": {"type": "float", "default": 30.0},
            "wait": {"type": "bool", "default": True},
            "wait_timeout": {"type": "float", "default": 120.0},
            "delete_on_termination": {"type": "bool", "default": False},
        },
        mutually_exclusive=[("eni_id", "filters")],
        required_one_of=[("eni_id", "filters")],
        required_if=[("state", "attached", ["instance_id"])],
    )
    clock = MonotonicClock()
    deadline = clock.now() + module.params["wait_timeout"]
    try:
        check_ids(module.params)
        result = run(module, Ec2(client_factory(module), clock, deadline), clock, deadline)
    except Failure as failure:
        module.fail_json(msg=str(failure), **failure.details)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
