# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat cloudwatch`: tells CloudWatch once a minute what a NAT gateway tells it of itself, by the same names.

A service of its own runs it, on each host. The NAT depends on nothing here.
"""

from __future__ import annotations

import json
import os
import sys
import time

from evernat.cli import top
from evernat.health import snapshot
from evernat.kernel import conntrack, conntrack_stats, data_path, procfs
from evernat.kernel.netconfig import find_link
from evernat.kernel.netlink import Netlink
from evernat.state import throttling
from evernat.util.log import Log

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence
    from typing import Any

    from evernat.kernel.conntrack import Connection
    from evernat.resources.settings import Settings

    Row = tuple[str, str, float, str, float]  # the gateway's name, the metric's, its value, its unit, when


SETTINGS = "/etc/evernat/cloudwatch.json"  # written by the role monitoring
CURRENT = "/usr/lib/ocf/lib/evernat-current"  # the library that new programs load
MINUTE, PEAK_SECONDS = 60.0, 10.0
SEND_SECONDS = 20.0
KEPT = 900  # rows that wait for an answer: CloudWatch takes 1000 at once, and an hour of one service has fewer
# How CloudWatch's codes begin for what it will never take.
NEVER = ("InvalidParameter", "ValidationError", "InvalidFormat", "MissingParameter")
TCP, PROTOCOL_PLACE = 6, 32  # within a connection's key
BYTES, COUNT, NONE = "Bytes", "Count", "None"  # units
ACTIVE = "ActiveConnectionCount"


class Meter:
    """What each service's clients have sent and received since it began: packets and bytes of each way.

    That is what the open connections have carried, and what ended ones had. So no connection has to be remembered.
    """

    def __init__(self) -> None:
        self._networks: list[tuple[int, int, str]] = []
        self._services: dict[bytes, str | None] = {}
        self._ended: dict[str, list[int]] = {}
        self._gone: dict[bytes, bytes] = {}

    def serve(self, networks: list[tuple[int, int, str]]) -> None:
        """Whose clients count from now on. A service that leaves begins anew when it comes back."""
        if networks != self._networks:
            self._networks, self._services = networks, {}
        names = {name for _unused, _unused, name in networks}
        self._ended = {name: self._ended.get(name, [0, 0, 0, 0]) for name in names}

    def end(self, ended: Iterable[Connection]) -> None:
        for key, which, client, _unused, carried in ended:
            name = self._service_of(client)
            if name is not None and carried is not None:
                self._ended[name] = [had + more for had, more in zip(self._ended[name], carried)]
                self._gone[key] = which

    def total(self, table: Iterable[Connection]) -> dict[str, dict[str, int]]:
        """By service and metric. One that has ended while the table was read is in both."""
        sums = {name: list(had) for name, had in self._ended.items()}
        active = dict.fromkeys(sums, 0)
        for key, which, client, _unused, carried in table:
            name = self._service_of(client)
            if name is None or self._gone.get(key) == which:
                continue
            active[name] += key[PROTOCOL_PLACE] == TCP
            if carried is not None:
                mine = sums[name]
                mine[0] += carried[0]
                mine[1] += carried[1]
                mine[2] += carried[2]
                mine[3] += carried[3]
        self._gone, self._services = {}, {}
        return {name: {ACTIVE: active[name], **_by_metric(*had)} for name, had in sums.items()}

    def _service_of(self, client: bytes) -> str | None:
        if client not in self._services:
            self._services[client] = top.service_of(client, self._networks)
        return self._services[client]


def _by_metric(packets_up: int, up: int, packets_down: int, down: int) -> dict[str, int]:
    """What comes in goes out: what is lost between is in PacketsDropCount."""
    return {
        "BytesInFromSource": up,
        "BytesOutToDestination": up,
        "BytesInFromDestination": down,
        "BytesOutToSource": down,
        "PacketsInFromSource": packets_up,
        "PacketsOutToDestination": packets_up,
        "PacketsInFromDestination": packets_down,
        "PacketsOutToSource": packets_down,
    }


def rows(
    gateway: str, before: Mapping[str, int], now: Mapping[str, int], peaks: Mapping[str, float], at: float
) -> list[Row]:
    """A service's minute. Counters that have begun anew, as when rules are loaded, have nothing to tell."""
    found: list[Row] = [(gateway, ACTIVE, now[ACTIVE], COUNT, at)]
    for name in now:
        if name != ACTIVE:
            grown = max(0, now[name] - before.get(name, 0))
            found.append((gateway, name, grown, BYTES if name.startswith(BYTES) else COUNT, at))
    return [*found, *((gateway, name, value, NONE, at) for name, value in peaks.items())]


def parameters_of(namespace: str, waiting: Sequence[Row]) -> dict[str, str]:
    """Of PutMetricData."""
    parameters = {"Action": "PutMetricData", "Namespace": namespace}
    for number, (gateway, name, value, unit, at) in enumerate(waiting, 1):
        member = f"MetricData.member.{number}"
        parameters[f"{member}.MetricName"] = name
        parameters[f"{member}.Dimensions.member.1.Name"] = "NatGatewayId"
        parameters[f"{member}.Dimensions.member.1.Value"] = gateway
        parameters[f"{member}.Value"] = f"{value:.15g}"
        parameters[f"{member}.Unit"] = unit
        parameters[f"{member}.Timestamp"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at))
    return parameters


class Sender:
    """Keeps what could not be sent, and says once why."""

    def __init__(self, settings: Mapping[str, Any], log: Log) -> None:
        self.waiting: list[Row] = []
        self._settings = settings
        self._log = log
        self._told = ""

    def send(self, new: Iterable[Row]) -> None:
        from _evernat_core.api import ApiError

        self.waiting = [*self.waiting, *new][-KEPT:]
        trouble = ""
        if self.waiting:
            try:
                _ask(parameters_of(self._settings["namespace"], self.waiting), self._settings["region"])
                self.waiting = []
            except ApiError as error:
                trouble = str(error)
                if error.code.startswith(NEVER):
                    self.waiting = []
        if trouble and trouble != self._told:
            self._log("warning", action="cloudwatch", reason=trouble)
        self._told = trouble


def _ask(parameters: Mapping[str, str], region: str) -> None:
    """Raises ApiError. A connection would not live for a minute, nor credentials for ever: each call has its own."""
    from evernat.aws import session

    client = session.service_client("monitoring", region)
    try:
        client.ask(parameters, SEND_SECONDS)
    finally:
        client.server.close()


class Host:
    """What this host counts for all that it serves, since it booted."""

    def __init__(self, settings: Settings) -> None:
        self._path = data_path.DataPath(settings.data_path, settings.service_id)
        self._mac = settings.mac_address

    def counters(self) -> dict[str, int]:
        """Raises OSError. A link that has just left has counted nothing."""
        told = dict(each.split("=") for each in " ".join(self._path.query("counters")).split() if "=" in each)
        state = throttling.load()
        lost = self.link("rx_dropped") + self.link("tx_dropped") + (sum(state.totals.values()) if state else 0)
        return {
            "ConnectionAttemptCount": int(told.get("asked", 0)),
            "ConnectionEstablishedCount": int(told.get("answered", 0)),
            "ErrorPortAllocation": conntrack_stats.dropped().get("insert_failed", 0),
            "PacketsDropCount": lost,
        }

    def link(self, name: str) -> int:
        """One of the counters of the clients' link. Raises OSError."""
        with Netlink() as kernel:
            link = find_link(self._mac, kernel.links())
        return procfs.link_counter(link.name, name) if link else 0


def _rest() -> float:
    """Seconds until the next minute of the clock: CloudWatch sorts by them."""
    return MINUTE - time.time() % MINUTE


class Minutes:
    """Looks for a minute at a time."""

    def __init__(self, settings: Mapping[str, Any], ends: conntrack.DestroyEvents) -> None:
        self._settings = settings
        self._ends = ends
        self._meter = Meter()
        self._before: dict[str, dict[str, int]] | None = None  # None: the first minute has nothing to compare with
        self._host_before: dict[str, int] | None = None

    def next(self) -> list[Row]:
        """What to tell of the minute that begins now. Raises OSError."""
        served = list(snapshot.settings_here())
        self._meter.serve(top.networks_of(served))
        if not served:
            self._hear(_rest())
            self._before, self._host_before = {}, None
            return []
        host = Host(served[0][1])
        if self._host_before is None:
            self._host_before = host.counters()
        if self._before is None:
            self._before = self._total()
        peaks = self._peaks(host)
        at = round(time.time() / MINUTE) * MINUTE - MINUTE / 2  # within the minute that is over
        now, host_now = self._total(), host.counters()
        found = []
        for service, _unused in served:
            before = {**self._before.get(service.name, {}), **self._host_before}
            name = service.name or self._settings["pair"]
            gateway = self._settings["gateways"].get(name, name)
            found += rows(gateway, before, {**now.get(service.name, {ACTIVE: 0}), **host_now}, peaks, at)
        self._before, self._host_before = now, host_now
        return found

    def _peaks(self, host: Host) -> dict[str, float]:
        """The highest rates of about ten seconds, until the minute is over. What is forwarded is received once."""
        peaks = {"PeakBytesPerSecond": 0.0, "PeakPacketsPerSecond": 0.0}
        rest = _rest()
        parts = max(1, round(rest / PEAK_SECONDS))
        for _unused in range(parts):
            began, before = time.monotonic(), [host.link("rx_bytes"), host.link("rx_packets")]
            self._hear(rest / parts)
            took, after = time.monotonic() - began, [host.link("rx_bytes"), host.link("rx_packets")]
            for name, old, new in zip(peaks, before, after):
                peaks[name] = max(peaks[name], (new - old) / took)
        return peaks

    def _hear(self, seconds: float = 0.0) -> None:
        self._ends.receive(seconds)
        for piece in self._ends.pieces:
            self._meter.end(conntrack.read(piece))
        self._ends.pieces.clear()

    def _total(self) -> dict[str, dict[str, int]]:
        table = conntrack.dump()
        self._hear()
        return self._meter.total(each for piece in table for each in conntrack.read(piece))


def main(arguments: Sequence[str]) -> int:
    """Until another release is installed: systemd starts it again."""
    try:
        with open(SETTINGS, encoding="utf-8") as file:
            settings = json.load(file)
    except (OSError, ValueError) as error:
        sys.stderr.write(f"evernat cloudwatch: monitoring_cloudwatch_namespace is not set: {error}\n")
        return 3
    log, mine = Log("evernat", os.environ), os.path.realpath(CURRENT)
    sender = Sender(settings, log)
    with conntrack.DestroyEvents() as ends:
        minutes = Minutes(settings, ends)
        while os.path.realpath(CURRENT) == mine:
            try:
                sender.send(minutes.next())
            except OSError as error:
                log("warning", action="cloudwatch", reason=str(error))
                time.sleep(MINUTE)
    return 0
