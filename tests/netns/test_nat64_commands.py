# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `top`, `trace`, CloudWatch and the egress filter report NAT64 clients, with TAYGA and real rules."""

from __future__ import annotations

import json
import os
import shlex
import signal
import socket
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

from evernat.cli import cloudwatch, top, trace
from evernat.egress import allow_list, seen
from evernat.egress.policy import Policy
from evernat.health import saved_config
from evernat.kernel import conntrack
from evernat.pacemaker.names import Service
from lab import ROOT
from lab.vpc import dns64
from tests.support.netns.data_path import SECONDS
from tests.support.netns.nat64_cases import ECHO, ICMPV6, Flow64
from tests.support.netns.nat64_fixtures import daemons  # noqa: F401 - a fixture
from tests.support.netns.nat64_vpc import IPV6_CIDRS, SPOKE, Nat64Vpc, ipv6_client
from tests.support.netns.small_clusters import CLUSTERS, render_nat64
from tests.support.netns.small_vpc import client_address, small_vpc, wait_for
from tests.support.netns.traffic_cases import SERVER, TCP, UDP, Flow

pytestmark = pytest.mark.slow

EGRESS = {
    "mode": "enforce",
    "allow": [f"{SERVER} tcp/1000-1001"],
    "groups": {"subnet": {"clients": [IPV6_CIDRS["a"]], "allow": ["listed.example verify=none"]}},
}
DAEMON = """
import json
from evernat.egress import daemon, files
files.data_path.EGRESS_RULES_FILE = "egress.rules"
files.POLICY_FILE, files.STATUS_FILE, files.SEEN_FILE, files.NAMES_FILE = "egress.json", "status", "seen", "names"
daemon.main(lambda level, **fields: print(json.dumps(fields, default=str), flush=True))
"""


@pytest.fixture(scope="module", params=["elastic_ip"])
def folder(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    return render_nat64(CLUSTERS[request.param], tmp_path_factory.mktemp("files"), router_egress=EGRESS)


@pytest.fixture
def vpc(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Nat64Vpc]:
    with small_vpc(f"nat64-{os.getpid()}", folder, Nat64Vpc) as made:
        config, command = made.config("a", "a"), str(made.file("a", "evernat-router"))
        settings = SimpleNamespace(data_path=command, service_id="test", mac_address=config.mac, private_ip=config.ip)
        service = Service("a" if made.nodes["a"]["cluster_services"] else "")
        monkeypatch.setattr(saved_config, "settings_here", lambda: [(service, settings)])
        yield made


def test_top_and_cloudwatch_count_each_connection_once(vpc: Nat64Vpc, capsys: pytest.CaptureFixture[str]) -> None:
    Flow64(vpc, TCP, to=1000).exchange()
    Flow(vpc, TCP, to=1001).exchange()
    assert vpc.on("a", top.main, ["--seconds", "1", "--json"]) == top.DONE
    shown = json.loads(capsys.readouterr().out)
    assert {each["address"] for each in shown["clients"] if each["so_far"]} == {ipv6_client(), client_address("a")}
    assert [(each["address"], each["connections"]) for each in shown["destinations"]] == [(SERVER, 2)]

    meter = cloudwatch.TrafficMeter()
    meter.set_networks(vpc.on("a", top.networks_of, saved_config.settings_here()))
    (totals,) = meter.total(top.connections_in(vpc.on("a", conntrack.dump, socket.AF_UNSPEC))).values()
    assert totals["ActiveConnectionCount"] == 2


def test_trace_tests_the_translator(vpc: Nat64Vpc, capsys: pytest.CaptureFixture[str]) -> None:
    url, client = f"http://{SERVER}:1000", ipv6_client(host=1)
    vpc.open("internet", socket.SOCK_STREAM, SERVER, 1000).listen()
    assert vpc.on("a", trace.main, [url]) == trace.PASSES
    assert f"The IPv6 client {client} reaches it through NAT64." in capsys.readouterr().out

    vpc.stop_translator("a")
    assert vpc.on("a", trace.main, [url, "--json"]) == trace.BLOCKED
    (result,) = json.loads(capsys.readouterr().out)
    assert (result["passes"], result["nat64"]["passes"], result["nat64"]["client"]) == (True, False, client)
    assert "is not processing packets" in result["nat64"]["text"]


def test_trace_names_a_silent_vpc_router(vpc: Nat64Vpc, capsys, monkeypatch) -> None:
    url = f"http://{SERVER}:1000"
    vpc.open("internet", socket.SOCK_STREAM, SERVER, 1000).listen()
    vpc.ip("vpc", "address del fe80:ec2::1/64 dev subnet")
    assert vpc.on("a", trace.main, [url]) == trace.BLOCKED
    assert "the VPC router fe80:ec2::1 does not respond" in capsys.readouterr().out

    # Before a cutover, no reply arrives that would need the router.
    monkeypatch.setattr(trace.cutover, "awaits_address", lambda: True)
    monkeypatch.setattr(trace.syn_probe, "connect", lambda *_arguments: trace.syn_probe.UNANSWERED)
    assert vpc.on("a", trace.main, [url]) == trace.BLOCKED
    vpc.ip("vpc", "address add fe80:ec2::1/64 dev subnet nodad")
    assert vpc.on("a", trace.main, [url]) == trace.PASSES


def test_the_egress_log_and_list_have_the_ipv6_client(vpc: Nat64Vpc, folder: Path) -> None:
    python = f"env PYTHONPATH={ROOT}/agent:{ROOT}/plugins/module_utils {sys.executable}"
    daemon = vpc.spawn("a", f"cd {folder}/a; exec {python} -c {shlex.quote(DAEMON)} >log")
    wait_for(vpc.file("a", "status").exists, "the daemon")
    own, spoke = ipv6_client(), ipv6_client(network=SPOKE)
    Flow64(vpc, TCP, network=SPOKE, to=1000).exchange()
    vpc.open("internet", socket.SOCK_STREAM, SERVER, 80).listen()
    for address in (own, spoke):
        web = vpc.open("client-a", socket.SOCK_STREAM, address)
        web.connect((dns64.synthesize(SERVER), 80))
        web.send(b"GET / HTTP/1.1\r\nHost: listed.example\r\n\r\n")
    Flow64(vpc, UDP, to=2001).attempt()
    ping = vpc.open("client-a", socket.SOCK_RAW, own, protocol=ICMPV6)
    ping.sendto(bytes([ECHO, 0, 0, 0, 1, 2, 0, 1]), (dns64.synthesize(SERVER), 0))
    daemon.send_signal(signal.SIGSTOP)  # the reset then deletes the conntrack entry before the daemon looks for it
    with pytest.raises(ConnectionRefusedError):
        vpc.open("client-a", socket.SOCK_STREAM, spoke).connect((dns64.synthesize(SERVER), 2000))
    daemon.send_signal(signal.SIGCONT)

    def logged() -> set[tuple[str, int | None, str]]:
        lines = map(json.loads, vpc.file("a", "log").read_text().split("\n")[:-1])
        return {(line["client"], line["port"], line["verdict"]) for line in lines if "client" in line}

    refused = {(spoke, 80), (spoke, 2000), (own, 2001), (own, None)}
    expected = {(spoke, 1000, "allowed"), (own, 80, "allowed"), *((*each, "refused") for each in refused)}
    wait_for(lambda: len(logged()) >= len(expected), "the log")
    assert logged() == expected

    daemon.terminate()
    assert daemon.wait(SECONDS) == 0
    rows = [seen.parse_row(line) for line in vpc.file("a", "seen").read_text().splitlines(keepends=True)]
    common, _key, group = allow_list.render(rows, Policy(vpc.file("a", "egress.json").read_text())).partition("groups:")
    assert f'tcp/1000-1001"  # 1 connection, last from {spoke}' in common
    assert f'"listed.example"  # new: 1 connection, last from {spoke}' in common
    assert f'clients: ["{IPV6_CIDRS["a"]}"]' in group
    assert f'verify=none"  # 1 connection, last from {own}' in group
