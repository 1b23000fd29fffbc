# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""CloudWatch metrics count each byte once, across closed connections, failovers and counter resets."""

from __future__ import annotations

import itertools
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock, Mock

import pytest

from evernat.aws import session
from evernat.cli import cloudwatch
from evernat.cli.cloudwatch import ACTIVE_CONNECTIONS_METRIC, TrafficMeter, rows
from evernat.kernel import conntrack_stats, procfs
from evernat.kernel.data_path import DataPath
from evernat.state import throttling
from tests.support.node.conntrack_messages import CLIENT, NETWORKS, OTHER, attribute, message, table

UP, DOWN, PACKETS = "BytesInFromSource", "BytesOutToSource", "PacketsInFromSource"


def meter(*networks: tuple[int, int, str]) -> TrafficMeter:
    made = TrafficMeter()
    made.set_networks(list(networks or NETWORKS))
    return made


def test_open_and_ended_connections_are_summed_for_each_service() -> None:
    made = meter()
    made.add_closed(table(("10.9.9.9", 2, (9, 9, 9, 9)), (CLIENT, 5, None), (CLIENT, 1, (1, 10, 2, 100))))
    rest = (CLIENT, 3, (3, 30, 4, 400)), (OTHER, 4, (5, 50, 6, 600)), (OTHER, 5, None)
    totals = made.total(table(("10.9.9.9", 6, (9, 9, 9, 9)), *rest))
    assert {name: [had[each] for each in (UP, DOWN, PACKETS)] for name, had in totals.items()} == {
        "nat-a": [40, 500, 4],
        "nat-b": [50, 600, 5],
    }
    assert totals["nat-a"][ACTIVE_CONNECTIONS_METRIC] == 0  # these are UDP


def test_a_closed_connection_counts_once_and_stays_counted() -> None:
    made = meter()
    old = (CLIENT, 1, (1, 10, 2, 100))
    assert made.total(table(old))["nat-a"][UP] == 10
    made.add_closed(table(old))
    assert made.total(table(old))["nat-a"][UP] == 10  # it was read before it ended
    assert made.total([])["nat-a"][UP] == 10
    assert made.total(table(old))["nat-a"][UP] == 20  # a new one, to which the kernel gave the same number


def test_an_egress_ip_that_returns_starts_new_counts() -> None:
    made = meter()
    made.add_closed(table((CLIENT, 1, (1, 10, 2, 100))))
    made.set_networks(NETWORKS[1:])
    made.add_closed(table((CLIENT, 2, (1, 10, 2, 100))))
    assert list(made.total([])) == ["nat-b"]
    made.set_networks(NETWORKS)
    assert made.total([])["nat-a"][UP] == 0


def test_counters_are_published_as_increases() -> None:
    told = rows(
        "nat",
        {UP: 100, "PacketsDropCount": 9},
        {ACTIVE_CONNECTIONS_METRIC: 7, UP: 150, "PacketsDropCount": 2},
        {"Peak": 1.5},
        9.0,
    )
    assert told == [
        ("nat", ACTIVE_CONNECTIONS_METRIC, 7, "Count", 9.0),
        ("nat", UP, 50, "Bytes", 9.0),
        ("nat", "PacketsDropCount", 0, "Count", 9.0),
        ("nat", "Peak", 1.5, "None", 9.0),
    ]
    asked = cloudwatch.parameters_of("NAT", told)
    assert asked["Action"] == "PutMetricData"
    assert asked["MetricData.member.2.Value"] == "50"
    names = ("MetricName", "Unit", "Dimensions.member.1.Name", "Dimensions.member.1.Value")
    assert [asked[f"MetricData.member.2.{name}"] for name in names] == [UP, "Bytes", "NatGatewayId", "nat"]
    assert asked["MetricData.member.2.Timestamp"] == "1970-01-01T00:00:09Z"


@pytest.mark.parametrize("never", ["InvalidParameterValue", "ValidationError", "InvalidFormat", "MissingParameter"])
def test_rejected_metrics_are_kept_for_a_limited_time(monkeypatch: pytest.MonkeyPatch, never: str) -> None:
    from _evernat_core.api import ApiError

    answers: list[str] = ["Timeout", "Timeout", "", never, ""]
    sent: list[int] = []

    def ask(parameters: dict[str, str], region: str, seconds: float) -> None:
        sent.append(sum(name.endswith(".Value") and "Dimensions" not in name for name in parameters))
        answer = answers.pop(0)
        if answer:
            raise ApiError(answer, "no")

    logged: list[Any] = []
    monkeypatch.setattr(cloudwatch.cloudwatch, "put", ask)
    sender = cloudwatch.Sender(
        {"namespace": "NAT", "region": "eu-west-1"}, lambda level, **fields: logged.append(fields)
    )
    for _unused in range(5):
        sender.send([cloudwatch.MetricRow("nat", UP, 1, "Bytes", 0.0)])
    assert sent == [1, 2, 3, 1, 1]
    sender.send([])  # a standby has nothing to tell, and makes no call
    assert [fields["reason"] for fields in logged] == ["Timeout: no", f"{never}: no"]
    answers.append("Timeout")
    rows = [cloudwatch.MetricRow("nat", UP, 1, "Bytes", float(at)) for at in range(2000)]
    sender.send(rows)
    assert sender.waiting == rows[-cloudwatch.MAX_QUEUED_ROWS :]
    assert len(sender.waiting) <= 1000  # CloudWatch takes no more at once


class Kernel:
    """A host that serves, or not; a minute takes no time."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.pieces: list[bytes] = []
        self.served = [(SimpleNamespace(name=""), SimpleNamespace())]
        self.carried, self.asked = 0, 100
        self.heard = 0.0  # seconds
        monkeypatch.setattr(cloudwatch.saved_config, "settings_here", lambda: iter(self.served))
        monkeypatch.setattr(cloudwatch.top, "networks_of", lambda served: [(*NETWORKS[0][:2], "")] if served else [])
        monkeypatch.setattr(
            cloudwatch.saved_config, "saved_services", lambda: [service for service, _unused in self.served]
        )
        monkeypatch.setattr(cloudwatch, "NodeCounters", lambda settings: self)
        monkeypatch.setattr(cloudwatch.conntrack, "dump", lambda _family: [message(CLIENT, 1, (1, self.carried, 0, 0))])

    def receive(self, seconds: float = 0.0) -> int:
        self.carried += 100 * (seconds > 0)
        self.heard += seconds
        return 0

    def counters(self) -> dict[str, int]:
        return {"ConnectionAttemptCount": self.asked}

    def link(self, name: str) -> int:
        return self.carried


def test_a_minute_of_a_host(monkeypatch: pytest.MonkeyPatch) -> None:
    kernel = Kernel(monkeypatch)
    monkeypatch.setattr(cloudwatch, "_seconds_to_next_minute", lambda: 60.0)
    settings = {"pair": "nat", "gateways": {"nat": "nat-0123456789abcdef0"}}
    minutes = cloudwatch.Sampler(settings, kernel, Mock())
    kernel.carried = 5000  # before the program began
    told = {name: (gateway, value) for gateway, name, value, _unit, _at in minutes.next()}
    assert told[UP] == ("nat-0123456789abcdef0", 600)
    assert told["ConnectionAttemptCount"][1] == 0
    assert kernel.heard == 60
    assert told["PeakBytesPerSecond"][1] > 0
    assert told["PeakPacketsPerSecond"][1] > 0
    kernel.asked = 130
    told = {name: (gateway, value) for gateway, name, value, _unit, _at in minutes.next()}
    assert (told[UP][1], told["ConnectionAttemptCount"][1]) == (600, 30)
    assert {name: value for _gateway, name, value, _unit, _at in minutes.next()}["ConnectionAttemptCount"] == 0
    served, kernel.served = kernel.served, []
    before = kernel.carried
    assert minutes.next() == []
    assert kernel.carried > before  # a standby lets the minute pass, too
    kernel.served, kernel.carried = served, 0  # a takeover: the kernel counts from here on
    kernel.asked = 170  # what the host counts has gone on meanwhile
    told = {name: (gateway, value) for gateway, name, value, _unit, _at in minutes.next()}
    assert (told[UP][1], told["ConnectionAttemptCount"][1]) == (600, 0)


def test_a_minute_is_the_clocks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "time", lambda: 600.0 + 58.5)
    assert cloudwatch._seconds_to_next_minute() == 1.5


def test_without_settings_it_ends(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr(cloudwatch, "SETTINGS_FILE", "/nonexistent/cloudwatch.json")
    assert cloudwatch.main([]) == 3
    assert "monitoring_cloudwatch_namespace is not set" in capsys.readouterr().err
    monkeypatch.setattr(cloudwatch, "SETTINGS_FILE", "/dev/null")  # as a full disk leaves them
    assert cloudwatch.main([]) == 3


def test_the_nodes_metrics_have_the_names_of_a_nat_gateways(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    (tmp_path / "statistics").write_text(
        "entries insert_failed drop\n00000009 0000000a 00000001\n00000009 00000002 00000001\n"
    )
    monkeypatch.setattr(conntrack_stats, "STATISTICS_FILE", str(tmp_path / "statistics"))
    told = {("router", "counters"): ["tcp asked=70 answered=50"]}
    monkeypatch.setattr(DataPath, "query", lambda self, verb: told[self.command, verb])
    monkeypatch.setattr(cloudwatch, "Netlink", MagicMock())
    settings = Mock(data_path="router", mac_address="its mac")
    monkeypatch.setattr(throttling, "load", lambda: Mock(totals={"pps": 100, "conntrack": 200}))
    monkeypatch.setattr(cloudwatch, "find_link", lambda mac, links: {"its mac": SimpleNamespace(name="ens6")}[mac])
    monkeypatch.setattr(procfs, "link_counter", lambda link, name: {"rx_dropped": 1, "tx_dropped": 2}[name])
    assert cloudwatch.NodeCounters(settings).counters() == {
        "ConnectionAttemptCount": 70,
        "ConnectionEstablishedCount": 50,
        "ErrorPortAllocation": 12,
        "PacketsDropCount": 303,
    }
    monkeypatch.setattr(throttling, "load", lambda: None)  # nobody counts them
    monkeypatch.setattr(cloudwatch, "find_link", lambda mac, links: None)  # it has just left
    assert cloudwatch.NodeCounters(settings).counters()["PacketsDropCount"] == 0


def test_it_sends_each_minute_until_another_release_is_installed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    settings, current, connect, sleep = tmp_path / "settings", tmp_path / "current", Mock(), Mock()
    settings.write_text('{"namespace": "NAT", "region": "eu-west-1"}')
    current.symlink_to("this release")
    connect.return_value.ask.side_effect = lambda parameters, seconds: current.unlink()
    minutes = Mock(**{"next.side_effect": [OSError("no table"), [cloudwatch.MetricRow("nat", UP, 1, "Bytes", 0.0)]]})
    monkeypatch.setattr(cloudwatch, "SETTINGS_FILE", str(settings))
    monkeypatch.setattr(cloudwatch, "CURRENT_RELEASE_LINK", str(current))
    monkeypatch.setattr(cloudwatch, "Log", Mock())
    monkeypatch.setattr(cloudwatch, "Sender", Mock(wraps=cloudwatch.Sender))
    monkeypatch.setattr(cloudwatch, "Sampler", Mock(return_value=minutes))
    monkeypatch.setattr(cloudwatch.conntrack, "Events", MagicMock)
    monkeypatch.setattr(session, "service_client", connect)
    monkeypatch.setattr(time, "sleep", sleep)
    assert cloudwatch.main([]) == 0
    connect.assert_called_once_with("monitoring", "eu-west-1")
    assert cloudwatch.Sender.call_args.args[1] is cloudwatch.Log.return_value  # for what CloudWatch refuses
    assert cloudwatch.Sampler.call_args.args[0] == {"namespace": "NAT", "region": "eu-west-1"}
    assert connect.return_value.ask.call_args.args[0]["Namespace"] == "NAT"
    assert (connect.return_value.server.close.call_count, sleep.call_args.args) == (1, (60,))


def test_a_connection_that_ends_within_a_minute_counts_in_that_minute_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    kernel = Kernel(monkeypatch)
    monkeypatch.setattr(cloudwatch, "_seconds_to_next_minute", lambda: 60.0)
    monkeypatch.setattr(cloudwatch, "time", Mock(time=lambda: 6000.4, monotonic=itertools.count(100.0, 10.0).__next__))
    minutes = cloudwatch.Sampler({"pair": "nat", "gateways": {}}, kernel, Mock())
    minutes.next()
    kernel.pieces += [message(CLIENT, 2, (1, 3, 0, 0)), message(CLIENT, 3, (1, 4, 0, 0))]
    for sent in (607, 600):
        told = {name: (value, at) for _gateway, name, value, _unit, at in minutes.next()}
        assert (told[UP], told["PeakBytesPerSecond"][0]) == ((sent, 5970), 10)


def test_a_tcp_connection_counts_in_each_nat_gateway_metric() -> None:
    tcp = message(CLIENT, 1, (1, 20, 3, 400)).replace(attribute(1, b"\x11"), attribute(1, b"\x06"))
    assert meter().total(cloudwatch.conntrack.read(tcp))["nat-a"] == {
        ACTIVE_CONNECTIONS_METRIC: 1, UP: 20, "BytesOutToDestination": 20, DOWN: 400, "BytesInFromDestination": 400,
        PACKETS: 1, "PacketsOutToDestination": 1, "PacketsOutToSource": 3, "PacketsInFromDestination": 3,
    }  # fmt: skip


def test_each_service_is_a_gateway_of_its_own(monkeypatch: pytest.MonkeyPatch) -> None:
    kernel = Kernel(monkeypatch)
    kernel.served = [(SimpleNamespace(name=name), SimpleNamespace()) for name in ("nat-a", "nat-b")]
    monkeypatch.setattr(cloudwatch.top, "networks_of", lambda served: NETWORKS)
    monkeypatch.setattr(cloudwatch, "_seconds_to_next_minute", lambda: 60.0)
    minutes = cloudwatch.Sampler({"pair": "nat", "gateways": {"nat-a": "nat-01"}}, kernel, Mock())
    told = {gateway: value for gateway, name, value, _unit, _at in minutes.next() if name == UP}
    assert told == {"nat-01": 600, "nat-b": 0}


def test_a_connection_that_ends_while_the_table_is_read_is_not_missed(monkeypatch: pytest.MonkeyPatch) -> None:
    kernel, readings = Kernel(monkeypatch), [[], [message(CLIENT, 2, (1, 7, 0, 0))]]
    monkeypatch.setattr(cloudwatch.conntrack, "dump", lambda _family: kernel.pieces.extend(readings.pop(0)) or [])
    monkeypatch.setattr(cloudwatch, "_seconds_to_next_minute", lambda: 60.0)
    minutes = cloudwatch.Sampler({"pair": "nat", "gateways": {}}, kernel, Mock())
    assert {name: value for _gateway, name, value, _unit, _at in minutes.next()}[UP] == 7


@pytest.mark.parametrize(
    ("services", "given", "gateways", "warning"),
    [
        (["nat-a"], {"nat": "nat-01"}, {"nat-01"}, ""),
        (["nat-a"], {"nat": "nat-01", "nat-a": "nat-02"}, {"nat-02"}, ""),
        (["nat-a"], {}, {"nat-a"}, ""),
        (["nat-a"], {"nat-b": "nat-01"}, {"nat-a"}, "nat-b. Use nat or nat-a."),
        ([""], {"nat-a": "nat-01"}, {"nat"}, "nat-a. Use nat."),
        (["nat-a", "nat-b"], {"nat": "nat-01", "nat-b": "nat-02"}, {"nat-a", "nat-02"}, "nat. Use nat-a or nat-b."),
    ],
)
def test_the_cluster_name_is_a_key_for_its_only_egress_ip(
    monkeypatch: pytest.MonkeyPatch, services: list[str], given: dict[str, str], gateways: set[str], warning: str
) -> None:
    kernel, log = Kernel(monkeypatch), Mock()
    kernel.served = [(SimpleNamespace(name=name), SimpleNamespace()) for name in services]
    minutes = cloudwatch.Sampler({"pair": "nat", "gateways": given}, kernel, log)
    assert {row.gateway for row in minutes.next() + minutes.next()} == gateways
    assert [call.kwargs["reason"].partition("ignored: ")[2] for call in log.call_args_list] == [warning] * bool(warning)
