# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record the extra events of Elastic IP failover: address and route targets, and packets that reach the internet."""

from __future__ import annotations

import contextlib
import itertools
import socket
import struct
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from lab import netns
from lab.aws.calls import Call
from lab.aws.snapshot import InterfaceRecord
from lab.cluster import crm_mon, parse, wait_for
from lab.hosts.errors import HostError, HostTimeout
from lab.services import Services, takes_over
from lab.vpc.latency import SO_RCVBUFFORCE
from plugins.module_utils._traffic.protocol import ECHO_PORT
from plugins.module_utils._traffic.record import Record
from tests.faults.history import Event
from tests.faults.kernel_state import RECEIVE_BUFFER, Watch
from tests.faults.observer import Observer
from tests.faults.services.scene import DEFAULT_ROUTE, PREFIX, Service, ServicesScene

CHANGES = ("AssociateAddress", "DisassociateAddress", "ReplaceRoute", "CreateRoute", "DeleteRoute")
LOOK_SECONDS = 0.2  # how often the thread checks whether to exit
END_SECONDS = 5.0
REHEARSED_SECONDS = 60.0  # enough for a dry run in progress, and the next one


class ServicesObserver(Observer):
    """An observer whose `attachment`, `path`, `outage` and `client` events name their `service`."""

    scene: ServicesScene

    def begin(self) -> None:
        self._lock = threading.Lock()
        self._places: dict[str, str | None] = {}
        self._routes: dict[tuple[str, str], str] = {}
        self._look(self._began)

    def watches(self) -> Iterator[AbstractContextManager[Any]]:
        for service in self.scene.services:
            for host, place in service.places.items():
                spaces = {host: self.scene.lab.fabric.namespace(host)}
                yield Watch(spaces, place.mac, place.address, self._teller(service), self._blind)
        yield self._arrivals()

    def _teller(self, service: Service) -> Any:
        def tell(host: str, state: Any, t: float, after: float) -> None:
            parts = {"link": state.link, "address": state.address, "forwarding": state.forwarding}
            self.history.add("path", t, host=host, after=after, service=service.name, **parts)

        return tell

    def interface_plug(self, interface: InterfaceRecord, instance_id: str, device_index: int) -> None:
        """Record nothing: here, an attachment event is about the Elastic IP."""

    def interface_unplug(self, interface_id: str, instance_id: str) -> None:
        """Record nothing, as for a plug."""

    def call_ended(self, call: Call) -> None:
        if call.action in CHANGES and call.mutates:
            self._look(time.monotonic())

    def _look(self, moment: float) -> None:
        """Record changed associations and routes."""
        with self._lock:
            snapshot = self.scene.lab.aws.snapshot()
            for service in self.scene.services:
                host = service.led_to(snapshot)
                if service.name not in self._places or self._places[service.name] != host:
                    self._places[service.name] = host
                    self.history.add("attachment", moment, instance=host, service=service.name)
                for table, cidr in itertools.product(service.tables, service.destinations):
                    routes = snapshot.route_tables[table].routes
                    target = next((route.target_id for route in routes if route.cidr == cidr), "")
                    if self._routes.get((table, cidr)) != target:
                        self._routes[table, cidr] = target
                        family = {} if cidr == DEFAULT_ROUTE else {"ipv6": True}
                        self.history.add("route", moment, service=service.name, table=table, target=target, **family)

    @contextmanager
    def _arrivals(self) -> Iterator[None]:
        """Count the probes that reach the servers. A duplicate was forwarded by two nodes."""
        names = {service.elastic_ip: service.name for service in self.scene.services}
        seen: set[tuple[str, int, int]] = set()
        counts = dict.fromkeys(names.values(), 0)
        ends = threading.Event()

        def follow(ear: socket.socket) -> None:
            while not ends.is_set():
                with contextlib.suppress(TimeoutError):
                    probe = probe_in(ear.recv(65535))
                    if probe is not None and probe[0] in names:
                        service = names[probe[0]]
                        counts[service] += 1
                        if probe in seen:
                            self.history.add("doubled", time.monotonic(), service=service, number=probe[2])
                        seen.add(probe)

        with netns.enter(self.scene.lab.fabric.internet_netns, _raw_socket) as ear:
            thread = threading.Thread(target=follow, args=(ear,), name="arrivals", daemon=True)
            thread.start()
            try:
                yield
            finally:
                ends.set()
                thread.join(END_SECONDS)
                for service, count in counts.items():
                    self.history.add("arrived", time.monotonic(), service=service, count=count)

    def read_clients(self, records: Mapping[str, Record]) -> None:
        for service in self.scene.services:
            self.read_client(records[service.client], service.elastic_ip, service=service.name)
            if service.ipv6_client:
                self.read_client(records[service.ipv6_client], service.elastic_ip, service=service.name, ipv6=True)

    def state(self, instance: str) -> Event:
        said = self._said(instance)
        if not said:
            raise HostError(f"`evernat status` says nothing on {instance}")
        report = crm_mon(self.scene.lab.hosts[instance])
        state = parse(report)
        return {
            "online": sorted(state.online), "watchers": state.watchers / len(self.scene.services),
            "failures": list(state.failures), "whole": all(map(takes_over, said["hosts"])),
            "served": {service.name: active_on(report, service.name) for service in self.scene.services},
            "troubles": [trouble["text"] for trouble in said["troubles"]],
        }  # fmt: skip

    def _said(self, instance: str) -> dict[str, Any]:
        """Return the output of `evernat status` when it reports all nodes as ready, or at the timeout.

        A dry run that failed during an EC2 outage may be reported only now, and is repeated soon.
        """
        told: dict[str, Any] = {}

        def is_ready() -> bool:
            told.clear()
            told.update(Services(self.scene.pair).said(instance))
            return bool(told) and all(map(takes_over, told["hosts"]))

        with contextlib.suppress(HostTimeout):  # the checker reports it
            wait_for(f"{instance} is ready", is_ready, REHEARSED_SECONDS, lambda: str(told.get("troubles")))
        return told


def active_on(report: Any, service: str) -> list[str]:
    """Return the names of the nodes on which `crm_mon` reports a service as active."""
    found = report.iterfind(f".//resource[@id='{PREFIX}{service}'][@active='true']/node")
    return [node.get("name") for node in found]


def probe_in(packet: bytes) -> tuple[str, int, int] | None:
    """Return the source address, port and number of a client's UDP probe, or None for another packet."""
    start = (packet[0] & 15) * 4
    port, target, length = struct.unpack_from("!HHH", packet, start)
    if target != ECHO_PORT or length != 16:
        return None
    return socket.inet_ntoa(packet[12:16]), port, struct.unpack_from("!Q", packet, start + 8)[0]


def _raw_socket() -> socket.socket:
    ear = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
    ear.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, RECEIVE_BUFFER)
    ear.settimeout(LOOK_SECONDS)
    return ear
