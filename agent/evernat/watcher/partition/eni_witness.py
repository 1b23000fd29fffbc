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
from evernat.state import peer_errors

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
PEER_UNKNOWN = "another instance has the floating ENI, and its state is unknown"
UNKNOWN = "it is unknown which instance has the floating ENI"


class Observation:
    """The state of the ENI, as EC2 reported it.

    who: which instance has the ENI, as one of the states above.
    since: the monotonic time at which the ENI was attached, or None if unknown.
    error: for PEER_UNKNOWN and UNKNOWN, the error of the failed call.
    """

    def __init__(self, who: str, since: float | None = None, error: ApiError | None = None) -> None:
        self.who = who
        self.since = since
        self.error = error

    @property
    def text(self) -> str:
        """The state for a message, with the call that failed."""
        if self.error is None:
            return self.who
        action = "DescribeInstanceStatus" if self.who == PEER_UNKNOWN else "DescribeNetworkInterfaces"
        return f"{self.who}, because ec2:{action} failed: {self.error}"

    @property
    def cause(self) -> str:
        """The part of `text` that stays the same while the state does."""
        return self.who if self.error is None else f"{self.who}: {self.error.code}"


def observe(client: Ec2, interface_id: str, own_id: str) -> Observation:
    """Return the state of the ENI and of the instance that has it. Raises ApiError if the ENI cannot be described."""
    attachment = client.describe(interface_id, CALL_SECONDS).held
    if attachment is None:
        return Observation(UNATTACHED)
    seconds = client.attached_for(attachment.attachment_id)
    since = None if seconds is None else time.monotonic() - seconds
    if attachment.instance_id == own_id:
        return Observation(ATTACHED_HERE, since)
    request = {"Action": "DescribeInstanceStatus", "InstanceId.1": attachment.instance_id}
    try:
        answer = client.ask({**request, "IncludeAllInstances": "true"}, CALL_SECONDS)
        return Observation(read_state(answer), since)
    except ApiError as error:
        return Observation(PEER_UNKNOWN, since, error)


def read_state(answer: Element) -> str:
    """Return PEER_RUNNING, PEER_IMPAIRED or PEER_STOPPED from a DescribeInstanceStatus response. Raises ApiError."""
    state = answer.findtext(".//{*}instanceState/{*}name")
    if not state:
        raise ApiError("BadAnswer", "EC2 returned no status for that instance")
    if state in ("stopped", "terminated"):
        return PEER_STOPPED
    checks = (answer.findtext(f".//{{*}}{check}/{{*}}status") for check in ("systemStatus", "instanceStatus"))
    return PEER_IMPAIRED if "impaired" in checks else PEER_RUNNING


def connect(settings: ConnectionSettings, interface_id: str) -> Callable[[], Observation]:
    """Return a function that calls `observe()` over a new connection each time, and stores an error for the status."""

    def ask() -> Observation:
        from evernat.aws import session
        from evernat.aws.imds import Metadata, find_instance_id

        try:
            metadata = Metadata()
            client = session.ec2_client(settings.region, settings.endpoint, metadata, private_ip=settings.private_ip)
            seen = observe(client, interface_id, find_instance_id(metadata, CALL_SECONDS))
        except ApiError as error:
            seen = Observation(UNKNOWN, error=error)
        peer_errors.record(interface_id, seen.text if seen.error else "")
        return seen

    return ask
