# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""EC2, asked who has the interface, and whether that instance runs: for a host that hears nothing of the other one.

EC2 attaches an interface to one instance at a time. watcher/partition/eip_witness.py has the same for an Elastic IP.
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

    class Named(Protocol):
        """The parameters of eni or of watch."""

        region: str
        endpoint: str | None
        private_ip: str


CALL_SECONDS = 3.0

NOBODY = "nobody has the interface"
OURS = "this host has the interface"
RUNS = "another instance has the interface, and runs as far as EC2 says"
IMPAIRED = "another instance has the interface, and fails a status check of AWS's"
OFF = "an instance that is switched off has the interface"


class Observation:
    """What EC2 said. since: when that instance got the interface (monotonic); None if EC2 did not tell."""

    def __init__(self, who: str, since: float | None = None) -> None:
        self.who = who
        self.since = since


def observe(client: Ec2, interface_id: str, own_id: str) -> Observation:
    """Raises ApiError if EC2 does not say who has the interface."""
    held = client.describe(interface_id, CALL_SECONDS).held
    if held is None:
        return Observation(NOBODY)
    seconds = client.attached_for(held.attachment_id)
    since = None if seconds is None else time.monotonic() - seconds
    return Observation(OURS if held.instance_id == own_id else _state_of(client, held.instance_id), since)


def _state_of(client: Ec2, instance_id: str) -> str:
    """A role of an earlier release may not ask that: then the instance counts as one that runs."""
    asked = {"Action": "DescribeInstanceStatus", "InstanceId.1": instance_id, "IncludeAllInstances": "true"}
    try:
        return read_state(client.ask(asked, CALL_SECONDS))
    except ApiError:
        return RUNS


def read_state(answer: Element) -> str:
    """RUNS, AILING or OFF, out of the answer to DescribeInstanceStatus for one instance."""
    state = answer.findtext(".//{*}instanceState/{*}name")
    if state in ("stopped", "terminated"):
        return OFF
    checks = (answer.findtext(f".//{{*}}{check}/{{*}}status") for check in ("systemStatus", "instanceStatus"))
    return IMPAIRED if "impaired" in checks else RUNS


def connect(settings: Named, interface_id: str) -> Callable[[], Observation]:
    """A question with a connection of its own each time. It raises ApiError."""

    def ask() -> Observation:
        from evernat.aws import session
        from evernat.aws.imds import Metadata, find_instance_id

        metadata = Metadata()
        client = session.ec2_client(settings.region, settings.endpoint, metadata, private_ip=settings.private_ip)
        return observe(client, interface_id, find_instance_id(metadata, CALL_SECONDS))

    return ask
