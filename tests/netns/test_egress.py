# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The egress filter with real packets: its rules, its daemon, curl and openssl."""

from __future__ import annotations

import re
import signal
import socket
import struct
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.support.netns import data_path, egress_world
from tests.support.netns.egress_cases import ALLOW, CASES, REACHED, REFUSED, REQUEST, curl, hello, is_open, send, split
from tests.support.netns.egress_servers import DATABASE, ECHO, FOREIGN, GOOD, RECORDER, RESPONSE
from tests.support.netns.egress_world import SECONDS, World, wait_for

KINDS = ("iptables", "nftables", "services")
each_kind = pytest.mark.parametrize("node", KINDS, indirect=True)


@pytest.fixture(scope="module")
def routers(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    variants = {"": {}, "-enforcing": {"router_egress": {"mode": "enforce", "allow": ALLOW}}}
    kinds = {kind + suffix: data_path.KINDS[kind] | more for kind in KINDS for suffix, more in variants.items()}
    return data_path.write(tmp_path_factory.mktemp("egress"), kinds)


@pytest.fixture
def node(request: pytest.FixtureRequest, routers: dict[str, Path]) -> Iterator[World]:
    kind = getattr(request, "param", "services")
    with egress_world.world(kind, routers[kind]) as made:
        yield made


def assert_silent(connection: socket.socket) -> None:
    connection.settimeout(0.5)
    with pytest.raises(TimeoutError):
        connection.recv(1)
    connection.settimeout(SECONDS)


@pytest.mark.parametrize(("node", "kind"), [(kind, kind) for kind in KINDS], indirect=["node"], ids=KINDS)
def test_the_25_cases(node: World, kind: str, routers: dict[str, Path]) -> None:
    """The role's own script loads the rules. `check_egress` then shows that World renders the same ones."""
    node.configure()
    router = routers[f"{kind}-enforcing"]
    node.host(f"nft flush ruleset; {router} apply; {router} check")
    assert {c.title: node.attempt(c.argv, c.http3) for c in CASES} == {c.title: c.expected for c in CASES}
    node.wait_for_log(verdict="refused", reason="not_listed", name="bad.example", client=data_path.CLIENTS[0], port=80)
    node.wait_for_log(verdict="refused", reason="port", address=FOREIGN, port=5432)
    counts = {"dns": 10, "certificate": 2, "not_listed": 5, "no_name": 2, "foreign_address": 2, "revoked": 0}
    wait_for(lambda: counts.items() <= node.status()["connections"].items(), f"the counts {counts}")
    assert node.host("check_egress") == ""
    node.configure(verify="dns")
    assert [node.attempt(c.argv) for c in CASES if c.dns_only or c is CASES[0]] == [REACHED, REFUSED, REFUSED]


def test_monitor_mode_passes_everything_and_its_list_can_be_enforced(node: World) -> None:
    node.configure("monitor", [])
    assert {node.attempt(case.argv) for case in CASES if not case.http3} == {REACHED}
    node.wait_for_log(mode="monitor", verdict="refused", address=FOREIGN, port=5432)
    node.daemon.send_signal(signal.SIGSTOP)
    assert node.attempt(curl("https://bad.example")) == REACHED
    node.daemon.send_signal(signal.SIGCONT)
    node.daemon.terminate()
    assert node.daemon.wait(SECONDS) == 0
    assert node.attempt(curl("https://bad.example")) == REACHED

    allow = yaml.safe_load(node.allow_list())["router_egress"]["allow"]
    names = ("api", "bad", "api.example.bad", "a.files", "cdn.files", "neighbor")
    networks = [f"{DATABASE} tcp/5432", ALLOW[-1], f"{FOREIGN} tcp/5432"]
    assert allow == [f"{name}.example" for name in names] + networks
    node.configure("enforce", allow)
    assert [node.attempt(curl(f"https://{name}.files.example")) for name in "ab"] == [REACHED, REFUSED]


@each_kind
def test_open_connections_follow_the_list(node: World) -> None:
    opened = {"before": node.tls("bad.example"), "database": node.connect(DATABASE, 5432)}
    opened["other port"] = node.connect(FOREIGN, 5432)

    def reset() -> set[str]:
        return {key for key in list(opened) if not is_open(opened[key]) and opened.pop(key)}

    node.configure("monitor", [])
    opened.update({name: node.tls(f"{name}.example") for name in ("api", "neighbor")})
    assert reset() == set()
    node.wait_for_log(address=DATABASE, port=5432)
    node.configure()
    opened.update({name: node.tls(f"{name}.example") for name in ("a.files", "b.files")})
    assert reset() == {"other port", "neighbor"}
    node.wait_for_log(reason="revoked", address=GOOD)
    node.configure(allow=["api.example", "a.files.example"])
    node.daemon.kill()
    node.daemon.wait(SECONDS)
    assert reset() == {"b.files", "database"}
    node.configure(allow=["*.files.example"])
    assert reset() == {"api"}
    node.configure("monitor", [])
    assert reset() == set()
    assert "evernat-egress" not in node.host("iptables -t mangle -S")


def test_groups_ports_and_protocols(node: World) -> None:
    other, member = data_path.CLIENTS
    allow = ["neighbor.example", "api.example:8443", f"{FOREIGN} tcp/5000-6000", f"{GOOD} icmp"]
    node.configure(groups={"ci": {"clients": [member], "allow": allow}})
    for name, port in (("neighbor.example", 443), ("api.example", 8443)):
        assert is_open(node.tls(name, port, member))
        with pytest.raises(ConnectionError):
            node.tls(name, port, other)
    assert is_open(node.tls("api.example", 443, member))
    assert is_open(node.connect(FOREIGN, 5432, member))
    with pytest.raises(ConnectionResetError):
        node.tls("neighbor.example", 8443, member)
    assert node.attempt(["ping", "-c1", "-I", member, GOOD]) == REACHED
    assert node.attempt(["ping", "-c1", "-I", other, GOOD]) != REACHED
    node.wait_for_log(verdict="refused", protocol="icmp", client=other)


def test_a_refused_connection_carries_no_data_in_either_direction(node: World) -> None:
    node.configure()
    assert node.attempt(send(RECORDER, 443, split("bad.example"))) == REFUSED
    assert node.attempt(send(RECORDER, 443, [b"\0unknown protocol"])) == REFUSED
    assert not (node.folder / "recorded").exists()
    node.configure("monitor")
    assert node.attempt(send(RECORDER, 443, split("bad.example"))) == REACHED
    wait_for((node.folder / "recorded").exists, "the data")


def test_new_connections_wait_while_the_daemon_or_its_rule_is_missing(node: World) -> None:
    node.configure()
    accepted = node.tls("api.example")
    node.daemon.kill()
    node.daemon.wait(SECONDS)
    waiting = node.connect(GOOD, 80)
    waiting.sendall(REQUEST)
    assert_silent(waiting)
    node.host("iptables -t mangle -F FORWARD")
    assert_silent(waiting)
    assert is_open(accepted)
    assert "iptables -t mangle" in node.host("check_egress; load_egress")
    node.start()
    assert waiting.recv(4096) == RESPONSE
    assert "nftables table" in node.host("nft flush set ip evernat_egress tags_0; check_egress")


def test_a_reused_port_does_not_inherit_the_verdict(node: World) -> None:
    """After a failover, the entries of recently closed connections appear established."""
    node.configure()
    with node.tls("api.example") as closed:
        assert is_open(closed)
        address, port = closed.getsockname()
        closed.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    node.host(f"conntrack -U -f ipv4 -p tcp -d {GOOD} --sport {port} --state ESTABLISHED --timeout 600")
    assert node.attempt(curl(f"--interface {address} --local-port {port} https://neighbor.example")) == REFUSED
    node.wait_for_log(reason="not_listed", name="neighbor.example")


def test_a_connection_waits_for_missing_nat_rules(node: World, routers: dict[str, Path]) -> None:
    node.configure()
    node.host("nft flush ruleset; load_egress")
    connection = node.path.tcp("client", data_path.CLIENTS[0])
    with pytest.raises(TimeoutError):
        connection.connect((GOOD, 80))
    assert node.host(f"conntrack -L -d {GOOD}") == ""
    node.path.load(routers["services"])
    connection.settimeout(SECONDS)
    assert is_open(connection)


def test_the_mark_is_reported_and_restores_a_connection_in_a_switchover(node: World) -> None:
    node.configure()
    node.spawn("host", ["conntrack", "-E", "-e", "UPDATES"], "events")
    events = node.folder / "events"
    wait_for(lambda: is_open(node.connect(DATABASE, 5432)) and events.read_text(), "the subscription")
    connection = node.tls("api.example")
    selector = f"-f ipv4 -p tcp -d {GOOD} --sport {connection.getsockname()[1]}"
    mark = re.search(r"mark=(\d+)", node.host(f"conntrack -L {selector}"))[1]
    wait_for(lambda: f"mark={mark}" in events.read_text(), "an event with the mark")

    # The state of a switchover's target, whose replica was committed before the verdict.
    node.daemon.kill()
    node.daemon.wait(SECONDS)
    node.start()
    node.host(f"nft add element ip evernat_egress moving {{ {data_path.SERVICE_MARK} }}")
    node.host(f"conntrack -U {selector} --mark 256")
    connection.sendall(REQUEST)
    node.wait_for_log(reason="no_name")
    assert node.attempt(curl("https://bad.example")) == REFUSED
    node.host(f"conntrack -U {selector} --mark {mark}")
    assert connection.recv(4096) == RESPONSE


def test_a_switchovers_source_resends_new_connections_until_it_ends(node: World) -> None:
    node.configure()
    earlier = node.tls("api.example").getsockname()[1]
    moving = f"ip evernat moving_{data_path.SERVICE_MARK}"
    node.host(f"nft add element {moving} {{ 10.9.9.9 }}")  # there is no peer to mirror real clients to
    node.spawn("host", ["conntrack", "-E", "-e", "UPDATES"], "events")
    code = f"from evernat.resources.eip.resend import resend; resend{data_path.ELASTIC_IP, data_path.SERVICE_MARK}"
    source = node.spawn("host", node.python(code), "resend")
    events, ports = node.folder / "events", []

    def is_repeated() -> bool:
        ports.append(node.tls("api.example").getsockname()[1])
        text = events.read_text()
        return any(text.count(f"sport={port} ") > 3 for port in ports)  # two events are normal

    wait_for(is_repeated, "repeated events")
    assert f"sport={earlier} " not in events.read_text()
    node.host(f"nft flush set {moving}")
    assert source.wait(SECONDS) == 0


def test_the_daemon_notifies_systemd_and_keeps_its_policy_if_the_file_is_corrupt(node: World) -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(str(node.folder / "notify"))
        (node.folder / "notify").chmod(0o777)
        systemd.settimeout(SECONDS)
        node.configure()
        assert [systemd.recv(100) for _ in range(3)] == [b"READY=1", b"WATCHDOG=1", b"WATCHDOG=1"]
    second = node.python(egress_world.DAEMON)
    assert "cannot bind NFQUEUE" in data_path.run(*node.command("host", second), check=False).stderr
    (node.folder / "egress.json").write_text("{")
    wait_for(lambda: node.status()["policy_failed"], "the failed reload")
    connection = node.connect(ECHO)
    connection.sendall(hello("echo.files.example"))
    assert connection.recv(1) == b"\x16"
    assert "egress.json as in" in node.host("check_egress; load_egress")
    wait_for(lambda: not node.status()["policy_failed"], "the repair")
    for name in ("egress.json", "egress.rules"):
        (node.folder / name).write_text("{")
    assert "cannot load" in data_path.run(*node.command("host", second), check=False).stderr
