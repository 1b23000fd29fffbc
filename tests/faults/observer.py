# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record the history of one case on a running cluster. All timestamps use this machine's monotonic clock.

Only transient state is collected during the case: the ENI attachment in EC2, and the ENI's state in each host's kernel.
The rest is read at the end: the client's record, the EC2 call log and the hosts' journals, which use the same clock.
"""

from __future__ import annotations

import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import asdict
from types import TracebackType
from typing import Any

from lab.account import FLOATING_ADDRESS
from lab.aws.hooks import Hooks
from lab.aws.snapshot import InstanceRecord, InterfaceRecord
from lab.cluster import crm_mon
from lab.hosts.errors import HostError
from lab.journal import entries, since
from plugins.module_utils._traffic.record import Record
from tests.faults import cluster_log, leaks, monitors
from tests.faults.case import Step
from tests.faults.history import Event, History
from tests.faults.injectors import REGISTRY
from tests.faults.kernel_state import DataPath, Watch
from tests.faults.scene import Scene


class Observer(Hooks):
    """A context manager that records transient events. `finish()` collects the remaining ones."""

    def __init__(self, scene: Scene, history: History) -> None:
        self.scene = scene
        self.history = history
        self._mark = scene.lab.aws.calls.mark()
        self._began = time.monotonic()
        self._injections = 0
        self._stack = ExitStack()

    def __enter__(self) -> Observer:
        lab = self.scene.lab
        for instance in self.scene.everyone:
            words = ["logger", "--tag", cluster_log.BEGINNING, "a history begins"]
            self.scene.pair.run(instance, *words)
        self.begin()
        with ExitStack() as stack:
            lab.taps.append(self)
            stack.callback(lab.taps.remove, self)
            for watch in self.watches():
                stack.enter_context(watch)
            self._stack = stack.pop_all()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._stack.__exit__(kind, error, trace)

    def phase(self, name: str) -> float:
        """Record the start of a phase, and return its time."""
        moment = time.monotonic()
        self.history.add("phase", moment, name=name)
        return moment

    @contextmanager
    def injected(self, step: Step) -> Iterator[float]:
        """Keep a step's fault active during the block, and yield the time just before its injection."""
        self._injections += 1
        number, moment = self._injections, time.monotonic()
        hosts = self.scene.hosts(step.at) if step.at else []
        self.history.add(
            "inject", moment, number=number, do=step.do, at=step.at, hosts=hosts, options=dict(step.options)
        )
        with REGISTRY[step.do].on(self.scene, step.at, step.options):
            yield moment
        self.history.add("heal", time.monotonic(), number=number)

    # --- overridden for Elastic IP failover ---------------------------------------------------------------------------

    def begin(self) -> None:
        """Record the initial ENI attachment."""
        self._interface = self.scene.lab.interface()
        attachment = self._interface.attachment
        self.history.add("attachment", self._began, instance=attachment.instance_id if attachment else None)

    def watches(self) -> Iterator[AbstractContextManager[Any]]:
        """Yield the monitors of the nodes' kernels."""
        spaces = {instance: self.scene.lab.fabric.namespace(instance) for instance in self.scene.both}
        yield Watch(spaces, self._interface.mac, FLOATING_ADDRESS, self._path, self._blind)

    def read_clients(self, records: Mapping[str, Record]) -> None:
        """Add each client's results to the history."""
        zone, elastic_ip = self.scene.zone, self._interface.public_ips.get(FLOATING_ADDRESS)
        self.read_client(records[zone.client], elastic_ip)
        if zone.ipv6:
            self.read_client(records[zone.ipv6.client], elastic_ip, ipv6=True)

    def state(self, instance: str) -> Event:
        """Return a node's final cluster state. Raises HostError."""
        state = self.scene.pair.state(instance)
        replica = self.scene.pair.run(instance, "cat", "/run/evernat-replica", check=False).strip()
        return {
            "online": sorted(state.online), "eni_on": list(state.eni_on), "watchers": state.watchers,
            "failures": list(state.failures), "whole": replica == "1",
        }  # fmt: skip

    # --- during the case ----------------------------------------------------------------------------------------------

    def interface_plug(self, interface: InterfaceRecord, instance_id: str, device_index: int) -> None:
        if interface.id == self._interface.id:
            self.history.add("attachment", time.monotonic(), instance=instance_id)

    def interface_unplug(self, interface_id: str, instance_id: str) -> None:
        if interface_id == self._interface.id:
            self.history.add("attachment", time.monotonic(), instance=None)

    def instance_boot(self, instance: InstanceRecord) -> None:
        self.history.add("power", time.monotonic(), instance=instance.id, on=True)

    def instance_power_off(self, instance_id: str, graceful: bool, terminate: bool) -> None:
        self.history.add("power", time.monotonic(), instance=instance_id, on=False)

    def _path(self, host: str, state: DataPath, t: float, after: float) -> None:
        self.history.add("path", t, host=host, after=after, **asdict(state))

    def _blind(self, host: str, t: float) -> None:
        self.history.add("blind", t, host=host, what="its kernel")

    # --- after the case -----------------------------------------------------------------------------------------------

    def finish(self, record: Any, wanted: tuple[str, ...]) -> None:
        """Collect the clients' records, the EC2 calls, the journals and the final states.

        `record` is None without traffic. `wanted` has the patterns of the log lines that the case expects.
        """
        until = time.monotonic()
        if record is not None:
            self.read_clients(record)
        self._read_calls()
        for instance in self.scene.everyone:
            self._read_journal(instance, until, wanted)
            self._read_state(instance)
        leaks.search(self.scene, self.history, self._began)

    def read_client(self, record: Record, elastic_ip: str | None, **of: object) -> None:
        """Add one client's outages and totals. The fields in `of` identify the client."""
        for outage in record.outages:
            self.history.add("outage", outage.start, began=outage.start, ended=outage.end, lost=outage.lost, **of)
        survived, flows = record.survived()
        first, last = record.probes[0].sent, record.probes[-1].sent
        self.history.add(
            "client", last, began=first, ended=last, sent=record.sent, lost=record.lost, flows=flows,
            survived=survived, died=record.died(), stalls=list(record.stalls), egress=record.egress_addresses(),
            last_data={flow.name: flow.last_data for flow in record.flows if not flow.alive},
            elastic_ip=elastic_ip, **of,
        )  # fmt: skip

    def _read_calls(self) -> None:
        calls = self.scene.lab.aws.calls.since(self._mark)
        for call in calls:
            fields: dict[str, Any] = asdict(call)
            moment = fields.pop("monotonic")
            self.history.add("call", moment, mutates=call.mutates, **fields)
        self.history.add("called", time.monotonic(), count=len(calls))

    def _read_journal(self, instance: str, until: float, wanted: tuple[str, ...]) -> None:
        lines = self.scene.lab.hosts[instance].journal("--output=json", since(self._began)).splitlines()
        found = [entry for entry in entries(lines) if self._began <= entry.moment <= until]
        for event in cluster_log.events(instance, found, wanted):
            self.history.add(**event)

    def _unmonitored(self, instance: str) -> list[str]:
        cib = ET.fromstring(self.scene.pair.run(instance, "cibadmin", "--query"))
        return monitors.unmonitored(crm_mon(self.scene.lab.hosts[instance]), cib)

    def _read_state(self, instance: str) -> None:
        try:
            told = {**self.state(instance), "unmonitored": self._unmonitored(instance)}
        except HostError as error:
            told = {"error": str(error)}
        self.history.add("state", time.monotonic(), host=instance, **told)
