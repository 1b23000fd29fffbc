# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query EC2 for which instance has the floating ENI, and whether that instance is running.

EC2 attaches an ENI to one instance at a time, so a node that cannot reach its peer can use EC2 as a tiebreaker.
hold_off.py and lifecycle/lone_start.py use this module; eip_witness.py is the counterpart for an Elastic IP.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError

if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Protocol
    from xml.etree.ElementTree import Element

    from evernat.aws.ec2 import Ec2

    class ConnectionSettings(Protocol):
        """The parameters needed here, which the agents `eni` and `watch` both have."""

        region: str
        endpoint: str | None
        private_ip: str


CALL_SECONDS = 3.0  # timeout for an EC2 call

# The possible states of the ENI. The texts appear in log messages.
UNATTACHED = "the floating ENI is not attached"
ATTACHED_HERE = "this instance has the floating ENI"
PEER_RUNNING = "another instance has the floating ENI, and EC2 reports it as running"
PEER_IMPAIRED = "another instance has the floating ENI and fails an EC2 status check"
PEER_STOPPED = "a stopped or terminated instance has the floating ENI"


class Observation:
    """The state of the ENI, as EC2 reported it.

    who: which instance has the ENI, as one of the states above.
    since: the monotonic time at which the ENI was attached, or None if unknown.
    """

    def __init__(self, who: str, since: float | None = None) -> None:
        self.who = who
        self.since = since


def observe(client: Ec2, interface_id: str, own_id: str) -> Observation:
    """Return the state of the ENI and of the instance that has it. Raises ApiError if the ENI cannot be described."""
    attachment = client.describe(interface_id, CALL_SECONDS).held
    if attachment is None:
        return Observation(UNATTACHED)
    seconds = client.attached_for(attachment.attachment_id)
    since = None if seconds is None else time.monotonic() - seconds
    return Observation(
        ATTACHED_HERE if attachment.instance_id == own_id else _state_of(client, attachment.instance_id), since
    )


def _state_of(client: Ec2, instance_id: str) -> str:
    """Return the instance's state. Assume PEER_RUNNING on error: an older IAM role may lack the permission."""
    request = {"Action": "DescribeInstanceStatus", "InstanceId.1": instance_id, "IncludeAllInstances": "true"}
    try:
        return read_state(client.ask(request, CALL_SECONDS))
    except ApiError:
        return PEER_RUNNING


def read_state(answer: Element) -> str:
    """Return PEER_RUNNING, PEER_IMPAIRED or OFF from the DescribeInstanceStatus response for one instance."""
    state = answer.findtext(".//{*}instanceState/{*}name")
    if state in ("stopped", "terminated"):
        return PEER_STOPPED
    checks = (answer.findtext(f".//{{*}}{check}/{{*}}status") for check in ("systemStatus", "instanceStatus"))
    return PEER_IMPAIRED if "impaired" in checks else PEER_RUNNING


def connect(settings: ConnectionSettings, interface_id: str) -> Callable[[], Observation]:
    """Return a function that calls `observe()` over a new connection each time. That function raises ApiError."""

    def ask() -> Observation:
        from evernat.aws import session
        from evernat.aws.imds import Metadata, find_instance_id

        metadata = Metadata()
        client = session.ec2_client(settings.region, settings.endpoint, metadata, private_ip=settings.private_ip)
        return observe(client, interface_id, find_instance_id(metadata, CALL_SECONDS))

    return ask
