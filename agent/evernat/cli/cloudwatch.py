# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat cloudwatch`: publish this node's metrics to CloudWatch once a minute, named like an AWS NAT gateway's.

A separate systemd unit runs this command on each node. The NAT does not depend on it. Metrics are reported per service,
which is an egress IP with its routes.
"""

from __future__ import annotations

import copy
import json
import os
import socket
import sys
import time
from typing import NamedTuple

from _evernat_core import gateway_ids
from evernat.aws import cloudwatch
from evernat.cli import top
from evernat.egress import condition
from evernat.health import saved_config
from evernat.kernel import conntrack, conntrack_stats, data_path, procfs
from evernat.kernel.netconfig import find_link
from evernat.kernel.netlink import Netlink
from evernat.state import throttling
from evernat.util.log import Log

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence
    from typing import Any

    from evernat.egress.files import Status
    from evernat.kernel.conntrack import Connection
    from evernat.resources.settings import Settings


SETTINGS_FILE = "/etc/evernat/cloudwatch.json"  # written by the monitoring role
CURRENT_RELEASE_LINK = "/usr/lib/ocf/lib/evernat-current"  # symlink to the installed release of this package
PERIOD_SECONDS = 60.0  # the reporting period
PEAK_SECONDS = 10.0  # the window for peak rates
SEND_TIMEOUT = 20.0  # seconds
MAX_QUEUED_ROWS = 900  # CloudWatch accepts 1000 rows per call; one service produces this many in about an hour
# Prefixes of the CloudWatch error codes for which a retry cannot succeed.
PERMANENT_ERRORS = ("InvalidParameter", "ValidationError", "InvalidFormat", "MissingParameter")
TCP = 6  # IP protocol number
PROTOCOL_OFFSETS = {4: 32, 16: 56}  # of the protocol number in a conntrack key, by the length of its addresses
BYTES, COUNT, NONE = "Bytes", "Count", "None"  # CloudWatch units
ACTIVE_CONNECTIONS_METRIC = "ActiveConnectionCount"


class MetricRow(NamedTuple):
    """One data point. `gateway` is the value of the dimension NatGatewayId, and `at` a Unix time."""

    gateway: str
    metric: str
    value: float
    unit: str
    at: float


class Totals:
    """The traffic of a set of connections, from the clients' point of view."""

    def __init__(self) -> None:
        self.packets_sent = self.bytes_sent = self.packets_received = self.bytes_received = 0
        self.open_tcp = 0

    def add(self, packets_sent: int, bytes_sent: int, packets_received: int, bytes_received: int) -> None:
        self.packets_sent += packets_sent
        self.bytes_sent += bytes_sent
        self.packets_received += packets_received
        self.bytes_received += bytes_received

    def by_metric(self) -> dict[str, int]:
        """Return the totals by metric name. In and out are reported as equal; losses appear in PacketsDropCount."""
        return {
            ACTIVE_CONNECTIONS_METRIC: self.open_tcp,
            "BytesInFromSource": self.bytes_sent,
            "BytesOutToDestination": self.bytes_sent,
            "BytesInFromDestination": self.bytes_received,
            "BytesOutToSource": self.bytes_received,
            "PacketsInFromSource": self.packets_sent,
            "PacketsOutToDestination": self.packets_sent,
            "PacketsInFromDestination": self.packets_received,
            "PacketsOutToSource": self.packets_received,
        }


class TrafficMeter:
    """The traffic of each service since it became active on this node.

    A total is the sum over open and closed connections, so no per-connection history is needed.
    """

    def __init__(self) -> None:
        self._networks: list[top.Network] = []
        self._service_cache: dict[bytes, str | None] = {}  # by client address
        self._closed: dict[str, Totals] = {}  # by service
        self._just_closed: dict[bytes, bytes] = {}  # conntrack IDs by key, since the last call of `total`

    def set_networks(self, networks: list[top.Network]) -> None:
        """Set the client networks to count. A service that leaves this node restarts at zero when it returns."""
        if networks != self._networks:
            self._networks, self._service_cache = networks, {}
        services = [service for _first, _last, service in networks if service is not None]
        self._closed = {service: self._closed.get(service, Totals()) for service in services}

    def add_closed(self, connections: Iterable[Connection]) -> None:
        for key, entry_id, client, _server, counters in connections:
            service = self._service_of(client)
            if service is not None and counters is not None:
                self._closed[service].add(*counters)
                self._just_closed[key] = entry_id

    def total(self, table: Iterable[Connection]) -> dict[str, dict[str, int]]:
        """Return the totals by service and metric. A connection that closed during the dump counts once."""
        totals = {service: copy.copy(closed) for service, closed in self._closed.items()}
        for key, entry_id, client, _server, counters in table:
            service = self._service_of(client)
            if service is None or self._just_closed.get(key) == entry_id:
                continue
            totals[service].open_tcp += key[PROTOCOL_OFFSETS[len(client)]] == TCP
            if counters is not None:
                totals[service].add(*counters)
        self._just_closed, self._service_cache = {}, {}
        return {service: each.by_metric() for service, each in totals.items()}

    def _service_of(self, client: bytes) -> str | None:
        if client not in self._service_cache:
            self._service_cache[client] = top.service_of(client, self._networks)
        return self._service_cache[client]


def rows(
    gateway: str, before: Mapping[str, int], now: Mapping[str, int], peaks: Mapping[str, float], at: float
) -> list[MetricRow]:
    """Return one minute's rows for a service. A counter that was reset, e.g. by a rule reload, reports 0."""
    found = [MetricRow(gateway, ACTIVE_CONNECTIONS_METRIC, now[ACTIVE_CONNECTIONS_METRIC], COUNT, at)]
    for metric, value in now.items():
        if metric != ACTIVE_CONNECTIONS_METRIC:
            increase = max(0, value - before.get(metric, 0))
            found.append(MetricRow(gateway, metric, increase, BYTES if metric.startswith(BYTES) else COUNT, at))
    return [*found, *(MetricRow(gateway, metric, value, NONE, at) for metric, value in peaks.items())]


def parameters_of(namespace: str, waiting: Sequence[MetricRow]) -> dict[str, str]:
    """Return the request parameters for PutMetricData."""
    data = (cloudwatch.Datum(row.metric, {"NatGatewayId": row.gateway}, row.value, row.unit, row.at) for row in waiting)
    return cloudwatch.parameters_of(namespace, data)


class Sender:
    """A CloudWatch sender that queues unsent rows and logs a repeated error only once."""

    def __init__(self, settings: Mapping[str, Any], log: Log) -> None:
        self.waiting: list[MetricRow] = []
        self._settings = settings
        self._log = log
        self._last_error = ""

    def send(self, new: Iterable[MetricRow]) -> None:
        from _evernat_core.api import ApiError

        self.waiting = [*self.waiting, *new][-MAX_QUEUED_ROWS:]
        reason = ""
        if self.waiting:
            try:
                parameters = parameters_of(self._settings["namespace"], self.waiting)
                cloudwatch.put(parameters, self._settings["region"], SEND_TIMEOUT)
                self.waiting = []
            except ApiError as error:
                reason = str(error)
                if error.code.startswith(PERMANENT_ERRORS):
                    self.waiting = []
        if reason and reason != self._last_error:
            self._log("warning", action="cloudwatch", reason=reason)
        self._last_error = reason


class NodeCounters:
    """Node-wide counters since boot, shared by all services that are active on this node."""

    def __init__(self, settings: Settings) -> None:
        self._path = data_path.DataPath(settings.data_path, settings.service_id)
        self._mac = settings.mac_address

    def counters(self) -> dict[str, int]:
        """Return the counters by metric name. A link that was just detached counts as 0. Raises OSError."""
        counts = dict(each.split("=") for each in " ".join(self._path.query("counters")).split() if "=" in each)
        state = throttling.load()
        lost = self.link("rx_dropped") + self.link("tx_dropped") + (sum(state.totals.values()) if state else 0)
        return {
            "ConnectionAttemptCount": int(counts.get("asked", 0)),
            "ConnectionEstablishedCount": int(counts.get("answered", 0)),
            "ErrorPortAllocation": conntrack_stats.dropped().get("insert_failed", 0),
            "PacketsDropCount": lost,
        }

    def link(self, name: str) -> int:
        """Return one counter of the link that carries client traffic. Raises OSError."""
        with Netlink() as kernel:
            link = find_link(self._mac, kernel.links())
        return procfs.link_counter(link.name, name) if link else 0


class EgressMeter:
    """The egress filter's node-wide metrics. No I/O."""

    def __init__(self, egress: condition.Condition | None) -> None:
        self._before: Status | None = egress.status if egress else None

    def take(self, egress: condition.Condition | None) -> dict[str, int]:
        """Return the metrics for the time since the last reading, or none if the filter is off."""
        if egress is None:
            return {}
        before, now = self._before, egress.status
        if now is None:
            return {"EgressFilterUp": 0}
        self._before = now
        allowed, refused = (before.allowed, before.refused) if before and before.started == now.started else (0, 0)
        return {
            "EgressFilterUp": 1,
            "EgressAllowedCount": now.allowed - allowed,
            "EgressRefusedCount": now.refused - refused,
        }


def _seconds_to_next_minute() -> float:
    """Return the seconds until the next full minute, because CloudWatch aggregates by clock minute."""
    return PERIOD_SECONDS - time.time() % PERIOD_SECONDS


class Sampler:
    """A collector that measures traffic one minute at a time."""

    def __init__(self, settings: Mapping[str, Any], closings: conntrack.Events, log: Log) -> None:
        self._settings = settings
        self._closings = closings
        self._log = log
        self._warning = ""
        self._meter = TrafficMeter()
        self._egress = EgressMeter(None)
        self._before: dict[str, dict[str, int]] | None = None  # None until the first minute has a baseline
        self._node_before: dict[str, int] | None = None

    def next(self) -> list[MetricRow]:
        """Measure until the end of the current minute and return its rows. Raises OSError."""
        active = list(saved_config.settings_here())
        self._meter.set_networks(top.networks_of(active))
        if not active:
            self._receive_events(_seconds_to_next_minute())
            self._before, self._node_before = {}, None
            return []
        node = NodeCounters(active[0][1])
        if self._node_before is None:
            self._node_before = node.counters()
            self._egress = EgressMeter(condition.read())
        if self._before is None:
            self._before = self._total()
        peaks = self._peaks(node)
        minute_end = round(time.time() / PERIOD_SECONDS) * PERIOD_SECONDS
        at = minute_end - PERIOD_SECONDS / 2
        now, node_now = self._total(), node.counters()
        egress = self._egress.take(condition.read())
        found = []
        for service, _settings in active:
            gateway = self._gateway(service.name)
            before = {**self._before.get(service.name, {}), **self._node_before}
            after = {ACTIVE_CONNECTIONS_METRIC: 0, **now.get(service.name, {}), **node_now}
            found += rows(gateway, before, after, peaks, at)
            found += [MetricRow(gateway, metric, value, COUNT, at) for metric, value in egress.items()]
        self._before, self._node_before = now, node_now
        return found

    def _gateway(self, service: str) -> str:
        """Return a service's NatGatewayId, and log unused keys of the setting once."""
        given, cluster = self._settings["gateways"], self._settings["pair"]
        services = [each.name for each in saved_config.saved_services()]
        warning = gateway_ids.unused_keys_warning(given, cluster, services)
        if warning and warning != self._warning:
            self._log("warning", action="cloudwatch", reason=warning)
        self._warning = warning
        return gateway_ids.for_service(given, cluster, services, service)

    def _peaks(self, node: NodeCounters) -> dict[str, float]:
        """Sample until the end of the minute, and return the highest rates over windows of about ten seconds.

        The receive counters suffice, because each forwarded packet is received exactly once.
        """
        peaks = {"PeakBytesPerSecond": 0.0, "PeakPacketsPerSecond": 0.0}
        rest = _seconds_to_next_minute()
        parts = max(1, round(rest / PEAK_SECONDS))
        for _unused in range(parts):
            began, before = time.monotonic(), [node.link("rx_bytes"), node.link("rx_packets")]
            self._receive_events(rest / parts)
            took, after = time.monotonic() - began, [node.link("rx_bytes"), node.link("rx_packets")]
            for name, old, new in zip(peaks, before, after):
                peaks[name] = max(peaks[name], (new - old) / took)
        return peaks

    def _receive_events(self, seconds: float = 0.0) -> None:
        self._closings.receive(seconds)
        self._meter.add_closed(top.connections_in(self._closings.pieces))
        self._closings.pieces.clear()

    def _total(self) -> dict[str, dict[str, int]]:
        table = conntrack.dump(socket.AF_UNSPEC)
        self._receive_events()
        return self._meter.total(top.connections_in(table))


def main(arguments: Sequence[str]) -> int:
    """Publish metrics until another release is installed, then exit so that systemd starts the new code."""
    try:
        with open(SETTINGS_FILE, encoding="utf-8") as file:
            settings = json.load(file)
    except (OSError, ValueError) as error:
        sys.stderr.write(f"evernat cloudwatch: monitoring_cloudwatch_namespace is not set: {error}\n")
        return 3
    log, release = Log("evernat", os.environ), os.path.realpath(CURRENT_RELEASE_LINK)
    sender = Sender(settings, log)
    with conntrack.Events() as closings:
        sampler = Sampler(settings, closings, log)
        while os.path.realpath(CURRENT_RELEASE_LINK) == release:
            try:
                sender.send(sampler.next())
            except OSError as error:
                log("warning", action="cloudwatch", reason=str(error))
                time.sleep(PERIOD_SECONDS)
    return 0
