# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat measure` for an Elastic IP: disassociate it from this node, associate it again, and time each step."""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws import resolver, session
from evernat.aws.endpoint import address_of, ec2_endpoint
from evernat.aws.imds import Metadata, find_instance_id
from evernat.cli.measure.base import CALL_SECONDS, POLL_INTERVAL, Refused
from evernat.resources.eip import claim_tags, routes
from evernat.resources.eip.association import associate
from evernat.resources.eip.client import Client
from evernat.util.deadline import Deadline
from evernat.util.lock import Lock

if TYPE_CHECKING:
    from evernat.resources.eip.settings import Settings


TRAFFIC_STOP_SECONDS, TRAFFIC_RESUME_SECONDS = 20.0, 120.0  # timeouts for traffic to stop and to resume
CONNECT_SECONDS = 0.1  # timeout for a test connection to EC2
RESTORE_SECONDS = 120.0  # how long to retry EC2 errors while restoring the Elastic IP
RETRY_SECONDS = 1.0  # between those retries
# The timed steps of one run, each with its label in the report.
STEP_DESCRIPTIONS = {
    "call": "duration of the AssociateAddress call",
    "off": "from EC2's response until packets stop",
    "on": "from EC2's response until packets flow again",
    "route": "duration of the call that updates one route table",
    "release": "duration of the DisassociateAddress call",
    "tag": "duration of the CreateTags call, with which a failover begins",
}


class Measurement:
    """The measurement of one Elastic IP that is active on this node. Methods raise ApiError or Refused.

    client: the EC2 API client.
    flows: returns whether traffic passes through the Elastic IP. By default, it opens a test connection to EC2.
    """

    steps = STEP_DESCRIPTIONS

    def __init__(
        self,
        name: str,
        settings: Settings,
        client: Client | None = None,
        flows: Callable[[], bool] | None = None,
        now: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self.name = name
        self.settings = settings
        self.client = client or Client(session.ec2_client(settings.region, settings.endpoint), settings.allocation_id)
        self.instance_type = "" if client else Metadata().item("instance-type", CALL_SECONDS)
        self._instance_id = "" if client else find_instance_id(Metadata(), CALL_SECONDS)
        self._flows = flows or self._reaches_ec2
        self._now = now
        self._sleep = sleep

    @property
    def what(self) -> str:
        return f"disassociate and reassociate {self.settings.public_ip}"

    def dry_run(self) -> None:
        """Check with DryRun calls that EC2 would allow the measurement."""
        settings = self.settings
        calls = [
            claim_tags.mark(settings.allocation_id, self._instance_id, time.time()),
            {"Action": "DisassociateAddress", "AssociationId": self._association()},
            associate(settings.allocation_id, settings.interface_id, settings.private_ip),
            *(routes.write(route, settings.interface_id) for route in self._own_routes()),
        ]
        for call in calls:
            self.client.ec2.dry_run(call, CALL_SECONDS)

    def move_off_and_on(self) -> dict[str, float]:
        """Perform one run, and return the seconds for each of STEP_DESCRIPTIONS."""
        with Lock(self.settings.allocation_id, Deadline(CALL_SECONDS)):  # keeps the watcher from reassociating it
            return self._move_off_and_on()

    def _move_off_and_on(self) -> dict[str, float]:
        settings = self.settings
        mark = claim_tags.mark(settings.allocation_id, self._instance_id, time.time())
        tag = self._timed(partial(self.client.ask, mark, CALL_SECONDS))
        release = self._timed(partial(self.client.disassociate, self._association(), CALL_SECONDS))
        off = self._until(False, TRAFFIC_STOP_SECONDS)
        call = self._timed(partial(self.client.associate, settings.interface_id, settings.private_ip, CALL_SECONDS))
        on = self._until(True, TRAFFIC_RESUME_SECONDS)
        own, called = self._own_routes(), self._now()
        for each in own:
            self.client.put_route(each, settings.interface_id, CALL_SECONDS)
        route = (self._now() - called) / len(own) if own else 0.0
        return {"call": call, "off": off, "on": on, "route": route, "release": release, "tag": tag}

    def _timed(self, call: Callable[[], object]) -> float:
        began = self._now()
        call()
        return self._now() - began

    def bring_back(self) -> None:
        """Associate the Elastic IP with this node again, from any state, unless another node has it."""
        settings = self.settings
        end = self._now() + RESTORE_SECONDS
        while True:
            try:
                seen = self.client.describe(CALL_SECONDS)
                if not seen.association_id:
                    self.client.associate(settings.interface_id, settings.private_ip, CALL_SECONDS)
                elif not seen.leads_to(settings.interface_id, settings.private_ip):
                    raise Refused(f"another node has taken the Elastic IP: {seen}")
                return
            except ApiError:
                if self._now() >= end:
                    raise
            self._sleep(RETRY_SECONDS)

    def _association(self) -> str:
        seen = self.client.describe(CALL_SECONDS)
        if not seen.leads_to(self.settings.interface_id, self.settings.private_ip):
            raise Refused(f"EC2 does not show the Elastic IP on this node: {seen}")
        return seen.association_id

    def _own_routes(self) -> list[routes.Route]:
        """Return the default routes that point to this node, so that writing them changes nothing."""
        tables = self.settings.route_tables or []
        targets = self.client.read_routes(tables, CALL_SECONDS)
        return routes.leading_to(targets, tables, routes.DEFAULT_ROUTE_CIDR, [self.settings.interface_id])

    def _until(self, flows: bool, seconds: float) -> float:
        """Return the seconds until traffic resumes or stops, as the midpoint of the polls around the change."""
        began = before = self._now()
        while True:
            polled_at = self._now()
            if self._flows() == flows:
                return (before + polled_at) / 2 - began
            before = polled_at
            self._sleep(POLL_INTERVAL)
            if polled_at - began > seconds:
                raise Refused(
                    f"no packet came back within {seconds:.0f} s"
                    if flows
                    else f"packets still reach EC2 {seconds:.0f} s later: they use another path, e.g. a VPC endpoint"
                )

    def _reaches_ec2(self) -> bool:
        """Return whether EC2 is reachable from the private address that the Elastic IP maps to."""
        settings = self.settings
        server = address_of(ec2_endpoint(settings.endpoint, settings.region))
        try:
            resolver.connect(*server, CONNECT_SECONDS, str(settings.private_ip)).close()
        except OSError:
            return False
        return True
