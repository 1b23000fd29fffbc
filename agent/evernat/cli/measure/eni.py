# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat measure` for a floating ENI: time the EC2 steps of a failover.

It detaches the floating ENI (the interface that a failover moves) from this node, and attaches it again.
"""

from __future__ import annotations

import threading
import time
from typing import TYPE_CHECKING

from evernat.aws import ec2, session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.cli.measure.base import CALL_SECONDS, POLL_INTERVAL, Refused
from evernat.kernel import netconfig
from evernat.util.deadline import Deadline

if TYPE_CHECKING:
    from evernat.resources.eni.settings import Settings


STEP_SECONDS = 120.0  # timeout for each step
# The timed steps of one run, each with its label in the report.
STEP_DESCRIPTIONS = {
    "call": "duration of the AttachNetworkInterface call",
    "detach": "from EC2's response until the ENI is available",
    "attach": "from EC2's response until it is attached",
    "link": "from the same response until the kernel has the link",
}


class Measurement:
    """A timed detach and attach of the floating ENI, observed in EC2 and in the kernel. Methods raise ApiError."""

    what = "detach and attach the floating ENI"  # describes the measurement in messages
    steps = STEP_DESCRIPTIONS

    def __init__(self, name: str, settings: Settings) -> None:
        metadata = Metadata()
        self.name = name
        self.settings = settings
        self.config = settings.link_config()
        address = str(settings.private_ip)
        self.client = session.ec2_client(settings.region, settings.endpoint, metadata, private_ip=address)
        self.instance_id = settings.instance_id or find_instance_id(metadata, CALL_SECONDS)
        self.instance_type = metadata.item("instance-type", CALL_SECONDS)
        self.index = 0  # the ENI's device index, set by `dry_run`
        self._pending_status = ""  # the ENI status that was requested, but that EC2 does not report yet

    def dry_run(self) -> None:
        """Check that EC2 would allow this node to detach and attach the ENI. Raises ApiError or Refused."""
        attachment = self.client.describe(self.settings.interface_id, CALL_SECONDS).held
        if attachment is None or attachment.instance_id != self.instance_id:
            raise Refused("EC2 does not show the floating ENI on this node")
        self.index = attachment.device_index
        self.client.may_detach(attachment.attachment_id, CALL_SECONDS)
        interface_id = self.settings.interface_id
        ec2.check_permitted(lambda: self.client.may_attach(interface_id, self.instance_id, self.index, CALL_SECONDS))

    def move_off_and_on(self) -> dict[str, float]:
        """Perform one run, and return the seconds for each of STEP_DESCRIPTIONS."""
        interface_id = self.settings.interface_id
        held = self.client.describe(interface_id, CALL_SECONDS).held
        if held is None:
            raise Refused("something else has detached the floating ENI")
        self.client.detach(held.attachment_id, False, CALL_SECONDS)
        self._pending_status = "available"
        detach = self._wait("available", time.monotonic())
        called = time.monotonic()
        self._attach()
        answered = time.monotonic()
        attach, link = self._wait_for_both(answered)
        return {"call": answered - called, "detach": detach, "attach": attach, "link": link}

    def bring_back(self) -> None:
        """Attach and configure the ENI on this node again, from any state. Raises ApiError, Refused or HostError."""
        if self._pending_status:
            self._wait(self._pending_status, time.monotonic())
        if self._status() not in ("attaching", "attached"):
            self._wait("available", time.monotonic())
            self._attach()
        if netconfig.wait_for_link(str(self.config.mac), Deadline(STEP_SECONDS)) is None:
            raise Refused(f"the floating ENI's link did not reappear within {STEP_SECONDS:.0f} s")
        netconfig.prepare(self.config)
        netconfig.configure(self.config)

    def _attach(self) -> None:
        self.client.attach(self.settings.interface_id, self.instance_id, self.index, CALL_SECONDS)
        self._pending_status = "attached"

    def _status(self) -> str:
        seen = self.client.describe(self.settings.interface_id, CALL_SECONDS)
        return seen.held.status if seen.held else seen.status

    def _wait(self, status: str, began: float) -> float:
        """Return the seconds until EC2 reports `status`, as the midpoint of the polls around the change."""
        before = began
        while (seen := self._status()) != status:
            before = time.monotonic()
            if before - began > STEP_SECONDS:
                raise Refused(f"the floating ENI was still {seen} after {STEP_SECONDS:.0f} s, not {status}")
            time.sleep(POLL_INTERVAL)
        self._pending_status = ""
        return (before + time.monotonic()) / 2 - began

    def _wait_for_both(self, began: float) -> tuple[float, float]:
        """Return the seconds until EC2 reports the attachment, and until the kernel has the link.

        A thread waits for the link, so that a slow EC2 response does not distort its time.
        """
        link_seconds: list[float] = []

        def watch_link() -> None:
            if netconfig.wait_for_link(str(self.config.mac), Deadline(STEP_SECONDS)) is not None:
                link_seconds.append(time.monotonic() - began)

        link_thread = threading.Thread(target=watch_link, daemon=True)
        link_thread.start()
        attached = self._wait("attached", began)
        link_thread.join(STEP_SECONDS)
        if not link_seconds:
            raise Refused(f"the floating ENI's link did not appear within {STEP_SECONDS:.0f} s")
        return attached, link_seconds[0]
