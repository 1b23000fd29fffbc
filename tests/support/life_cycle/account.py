# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the action plugins on the emulator in virtual time, with one fault during each command."""

from __future__ import annotations

import functools
import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import client
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import reader
from botocore.awsrequest import AWSResponse
from werkzeug.test import create_environ, run_wsgi_app

from lab.aws import Aws, nat_gateways
from lab.aws.world import World
from tests.support.life_cycle.reads import ADDRESSES, GATEWAY_CHANGE, Reads
from tests.support.snapshots.calls import READS, Account, remembered

GATEWAY_SECONDS = 60.0  # to create or delete a NAT gateway
STALE_SECONDS = 5.0
MAX_SECONDS = 3600.0  # of one action
ALL_SEEDS_SECONDS = 1e9  # the virtual clock runs on from seed to seed, and passes a day after about 170
EXPIRED, STALE, REFUSED, FAILS, HANGS, DELETED, DIES = FAULTS = (
    "the credentials expire", "reads are stale", "gateways are refused", "gateways fail", "gateways hang",
    "a gateway is deleted", "a gateway dies before the read-back",
)  # fmt: skip
AZ_FAULTS = (REFUSED, FAILS, HANGS)


@dataclass
class Fault:
    """`writes` is the number of writes that precede it. `subnet_id` is where new gateways have one of the AZ_FAULTS."""

    kind: str = ""
    writes: int = 0
    subnet_id: str = ""
    has_struck: bool = False

    def __str__(self) -> str:
        if self.kind in AZ_FAULTS:
            return f"{self.kind} in {self.subnet_id}"
        return f"{self.kind} after {self.writes} writes" if self.kind in (EXPIRED, DELETED) else self.kind


class FaultyAccount(Account):
    """An account without a transcript. `writes` counts those of the current command."""

    def __init__(self, aws: Aws, patch: pytest.MonkeyPatch) -> None:
        super().__init__(aws, patch)
        self._apis = client.services(self, ALL_SEEDS_SECONDS)
        self.fault = Fault()
        self.writes = 0
        self.delete_some_gateway: Callable[[], bool] = lambda: False
        self.delete_last_target: Callable[[str], bool] = lambda _gateway_id: False
        self._timers: list[tuple[float, Callable[[], None]]] = []
        self._reads = Reads(aws.calls)
        self._last_write = self._deadline = -math.inf
        self._new_gateway_hangs = False
        aws.settings.nat_gateway_delay = GATEWAY_SECONDS
        self._connect_directly(self.ec2)
        patch.setattr(reader, "read", remembered(reader.read))
        patch.setattr(World, "follow", self._virtual(World.follow))
        patch.setattr(nat_gateways, "_obstacle", functools.partial(self._obstacle, nat_gateways._obstacle))

    def begin(self) -> None:
        super().begin()
        self._timers.clear()
        self._reads.expire()
        self.start_command(Fault())

    def start_command(self, fault: Fault) -> None:
        """Begin a command with this fault. A gateway that hangs continues once its fault has ended."""
        if fault is not self.fault:
            now = self._clock.now()
            self._timers = [(now if due == math.inf else due, change) for due, change in self._timers]
        self.fault = fault
        self.writes = 0
        self.wait(2 * STALE_SECONDS)

    def wait(self, seconds: float) -> None:
        """Let time pass between actions, in which the test may have changed the account."""
        self._clock.sleep(seconds)
        self._run_timers()
        self._reads.forget_outdated()

    def addresses(self) -> list[dict[str, Any]]:
        """Return the Elastic IPs as they are, whatever the fault."""
        return self._reads.get(ADDRESSES, {}, self.ec2.describe_addresses)["Addresses"]

    def run(self, name: str, is_check: bool = False, hostvars: Any = None, /, **options: Any) -> dict[str, Any]:
        self._deadline = self._clock.now() + MAX_SECONDS
        return super().run(name, is_check, hostvars, **options)

    # --- time

    def _virtual(self, follow: Callable[..., None]) -> Callable[..., None]:
        def follow_virtually(world: World, delay: float, change: Callable[[], None]) -> None:
            if delay != GATEWAY_SECONDS:
                follow(world, delay, change)
            else:
                self._timers.append((math.inf if self._new_gateway_hangs else self._clock.now() + delay, change))

        return follow_virtually

    def _pause(self, seconds: float) -> None:
        self._clock.sleep(seconds)
        assert self._clock.now() < self._deadline, "an action waits without a deadline"
        self._run_timers()

    def _run_timers(self) -> None:
        due = [each for each in self._timers if each[0] <= self._clock.now()]
        for timer in due:
            self._timers.remove(timer)
            self.aws._world.call(timer[1])
            self._reads.expire(GATEWAY_CHANGE)

    # --- calls

    def client(self, service: str, config: Any = None, **more: Any) -> Any:
        return self._connect_directly(super().client(service, config, **more))

    def _connect_directly(self, client: Any) -> Any:
        """Hand a client's requests to the emulator without a socket."""

        def send(request: Any, **_event: Any) -> AWSResponse:
            headers = {
                name: each.decode() if isinstance(each, bytes) else each for name, each in request.headers.items()
            }
            environ = create_environ(base_url=request.url, method=request.method, headers=headers, data=request.body)
            chunks, status, received = run_wsgi_app(self.aws._gateway, environ, buffered=True)
            return AWSResponse(request.url, int(status[:3]), dict(received), SimpleNamespace(stream=lambda: chunks))

        client.meta.events.register("before-send", send)
        return client

    def _answer(self, api: Any, operation: str, timeout: float, parameters: Mapping[str, Any]) -> Any:
        if self.fault.kind == EXPIRED and self.writes >= self.fault.writes:
            self.fault.has_struck = True
            raise ApiError("RequestExpired", "Request has expired.")
        if operation.startswith(READS):
            return self._read(api, operation, timeout, parameters)
        if parameters.get("DryRun"):
            return self._once(api, operation, timeout, **parameters)
        return self._write(api, operation, timeout, parameters)

    def _read(self, api: Any, operation: str, timeout: float, parameters: Mapping[str, Any]) -> Any:
        is_lagging = self.fault.kind == STALE and self._clock.now() < self._last_write + STALE_SECONDS
        if is_lagging and (response := self._reads.outdated(operation, parameters)):
            self.fault.has_struck = True
            return response
        return self._reads.get(operation, parameters, lambda: self._once(api, operation, timeout, **parameters))

    def _write(self, api: Any, operation: str, timeout: float, parameters: Mapping[str, Any]) -> Any:
        fault = self.fault
        if fault.kind == DELETED and self.writes == fault.writes and not fault.has_struck:
            fault.has_struck = self.delete_some_gateway()
        is_in_failed_az = operation == "create_nat_gateway" and parameters["SubnetId"] == fault.subnet_id
        fault.has_struck |= is_in_failed_az
        if is_in_failed_az and fault.kind == REFUSED:
            raise ApiError("NotAvailableInZone", "NAT gateways are not available in this zone.")
        self._new_gateway_hangs = is_in_failed_az and fault.kind == HANGS
        try:
            response = self._once(api, operation, timeout, **parameters)
        finally:
            self._new_gateway_hangs = False
        if fault.kind == DIES and {"RouteTableId", "NatGatewayId"} <= parameters.keys() and not fault.has_struck:
            fault.has_struck = self.delete_last_target(parameters["NatGatewayId"])
        self.writes += 1
        self._last_write = self._clock.now()
        return response

    def _obstacle(self, usual: Callable[..., Any], backend: Any, subnet: Any, allocation_id: str) -> Any:
        if self.fault.kind == FAILS and subnet.id == self.fault.subnet_id:
            return "InsufficientFreeAddressesInSubnet"
        return usual(backend, subnet, allocation_id)

    def _note(self, operation: str, parameters: Mapping[str, Any], outcome: str) -> None:
        """Keep no transcript."""

    def _tell(self, key: str, value: Any) -> None:
        """Keep no transcript."""
