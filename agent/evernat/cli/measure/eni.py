# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `evernat measure` does for an interface: it detaches it from this host, and attaches it again."""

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


STEP_SECONDS = 120.0  # for each step of EC2's
STEPS = {
    "call": "of the attach, until EC2 answers",
    "detach": "from EC2's answer until the interface is available",
    "attach": "from EC2's answer until it is attached",
    "link": "from the same answer until the kernel has the link",
}


class Measurement:
    """The ENI on this host, as EC2 and as the kernel have it. Its calls raise ApiError."""

    what = "detach and attach the interface"
    steps = STEPS

    def __init__(self, name: str, settings: Settings) -> None:
        metadata = Metadata()
        self.name = name
        self.settings = settings
        self.config = settings.link_config()
        address = str(settings.private_ip)
        self.client = session.ec2_client(settings.region, settings.endpoint, metadata, private_ip=address)
        self.instance_id = settings.instance_id or find_instance_id(metadata, CALL_SECONDS)
        self.instance_type = metadata.item("instance-type", CALL_SECONDS)
        self.index = 0
        self._asked = ""  # a state that EC2 was asked for, and has not shown yet

    def dry_run(self) -> None:
        """Whether EC2 would let this host detach and attach. Raises ApiError or Refused."""
        held = self.client.describe(self.settings.interface_id, CALL_SECONDS).held
        if held is None or held.instance_id != self.instance_id:
            raise Refused("EC2 does not show the interface on this host")
        self.index = held.device_index
        self.client.may_detach(held.attachment_id, CALL_SECONDS)
        interface_id = self.settings.interface_id
        ec2.check_permitted(lambda: self.client.may_attach(interface_id, self.instance_id, self.index, CALL_SECONDS))

    def move_off_and_on(self) -> dict[str, float]:
        """One run: the seconds of each of STEPS."""
        interface_id = self.settings.interface_id
        held = self.client.describe(interface_id, CALL_SECONDS).held
        if held is None:
            raise Refused("somebody else has detached the interface")
        self.client.detach(held.attachment_id, False, CALL_SECONDS)
        self._asked = "available"
        detach = self._wait("available", time.monotonic())
        called = time.monotonic()
        self._attach()
        answered = time.monotonic()
        attach, link = self._wait_for_both(answered)
        return {"call": answered - called, "detach": detach, "attach": attach, "link": link}

    def bring_back(self) -> None:
        """Whatever has happened: the ENI is here, and serves. Raises ApiError, Refused or HostError."""
        if self._asked:
            self._wait(self._asked, time.monotonic())
        if self._status() not in ("attaching", "attached"):
            self._wait("available", time.monotonic())
            self._attach()
        if netconfig.wait_for_link(str(self.config.mac), Deadline(STEP_SECONDS)) is None:
            raise Refused(f"the interface's link did not come back within {STEP_SECONDS:.0f} s")
        netconfig.prepare(self.config)
        netconfig.configure(self.config)

    def _attach(self) -> None:
        self.client.attach(self.settings.interface_id, self.instance_id, self.index, CALL_SECONDS)
        self._asked = "attached"

    def _status(self) -> str:
        seen = self.client.describe(self.settings.interface_id, CALL_SECONDS)
        return seen.held.status if seen.held else seen.status

    def _wait(self, status: str, began: float) -> float:
        """Seconds until EC2 shows a state: half-way between the last look without it and the first one with it."""
        before = began
        while (seen := self._status()) != status:
            before = time.monotonic()
            if before - began > STEP_SECONDS:
                raise Refused(f"the interface was still {seen} after {STEP_SECONDS:.0f} s, not {status}")
            time.sleep(POLL_INTERVAL)
        self._asked = ""
        return (before + time.monotonic()) / 2 - began

    def _wait_for_both(self, began: float) -> tuple[float, float]:
        """EC2's state is asked for in the background, so that no answer of its holds up the look at the link."""
        came: list[float] = []

        def look() -> None:
            if netconfig.wait_for_link(str(self.config.mac), Deadline(STEP_SECONDS)) is not None:
                came.append(time.monotonic() - began)

        looking = threading.Thread(target=look, daemon=True)
        looking.start()
        attached = self._wait("attached", began)
        looking.join(STEP_SECONDS)
        if not came:
            raise Refused(f"the interface's link did not come within {STEP_SECONDS:.0f} s")
        return attached, came[0]
