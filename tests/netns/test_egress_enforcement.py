# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What makes the egress filter safe to enforce, with real packets: prediction, changes of the list, and overload."""

from __future__ import annotations

import contextlib
import itertools
import signal
import threading
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from tests.support.netns import data_path, egress_odd_servers, egress_world
from tests.support.netns.egress_cases import REACHED, REFUSED, REQUEST, curl, hello, is_open
from tests.support.netns.egress_clients import API, CLIENTS, FILES
from tests.support.netns.egress_odd_servers import POOL, SMTP
from tests.support.netns.egress_servers import DATABASE, FOREIGN, GOOD, RESOLVER, RESPONSE, UNSEEN
from tests.support.netns.egress_world import SECONDS, World, wait_for

pytestmark = pytest.mark.slow

ALLOWING = ("dns", "certificate", "network", "name", "address")


@pytest.fixture(scope="module")
def router(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return data_path.write(tmp_path_factory.mktemp("egress"), {"services": data_path.KINDS["services"]})["services"]


@pytest.fixture
def node(router: Path) -> Iterator[World]:
    with egress_world.world("services", router, egress_odd_servers.__file__) as made:
        yield made


def wait_for_tags(node: World, count: int) -> None:
    def tagged() -> int:
        marks = (int(word[5:]) for word in node.host("conntrack -L").split() if word.startswith("mark="))
        return sum(bool(mark & 0x3FF00000) for mark in marks)

    wait_for(lambda: tagged() >= count, f"{count} connections with a name's tag")


@pytest.mark.parametrize("mode", ["monitor", "enforce"])
def test_both_modes_log_the_same_verdict_and_no_client_hangs(node: World, mode: str) -> None:
    """Each client has its own address, whose group has its entries."""
    addresses = {title: f"10.0.2.{100 + number}" for number, title in enumerate(CLIENTS)}
    groups = {each.entry: {"clients": [], "allow": each.entry.split(", ")} for each in CLIENTS.values()}
    for title, client in CLIENTS.items():
        groups[client.entry]["clients"].append(addresses[title])
    node.configure(mode, [RESOLVER], groups=dict(enumerate(groups.values())))
    outcomes = {}
    for title, address in addresses.items():
        node.path.ip("client", f"address add {address} dev eth0", f"route replace default via 10.0.2.1 src {address}")
        outcomes[title] = node.attempt(CLIENTS[title].argv)
    passes = {title: mode == "monitor" or each.reason in ALLOWING for title, each in CLIENTS.items()}
    assert outcomes == {title: REACHED if passes[title] else REFUSED for title in CLIENTS}

    def reasons() -> dict[str, list[str]]:
        lines = [line for line in node.logged(mode=mode) if line.get("address", RESOLVER) != RESOLVER]
        return {title: [line["reason"] for line in lines if line["client"] == addresses[title]] for title in CLIENTS}

    with contextlib.suppress(AssertionError):
        wait_for(lambda: all(reasons().values()), "all verdicts")
    assert reasons() == {title: [each.reason] for title, each in CLIENTS.items()}
    refusals = Counter(each.reason for each in CLIENTS.values() if each.reason not in ALLOWING)
    wait_for(lambda: Counter(node.status()["connections"]) >= refusals, f"the counts {refusals}")


def test_dead_and_slow_names_hold_back_no_other(node: World) -> None:
    node.configure(allow=["*.example"], verify="dns")
    for address in POOL[:20]:
        node.connect(address).sendall(hello("lame.example"))
    slow = [node.connect(GOOD, 80) for _ in range(100)]
    for number, connection in enumerate(slow):
        connection.sendall(REQUEST.replace(b"api", b"slow%d.site" % number))
    assert is_open(node.tls(API))
    assert {connection.recv(4096) for connection in slow} == {RESPONSE}
    node.wait_for_log(event="listed_name_refused", name="lame.example")
    names = [line.get("name") for line in node.logged()]
    assert names.index(API) < names.index("lame.example")


def test_the_certificate_is_requested_from_the_connections_egress_ip(node: World) -> None:
    """Shared clients normally use the node's own egress IP, which is not active here."""
    node.services = [{**data_path.SERVICE, "client_cidrs": []}, {"address": "10.0.1.9", "client_cidrs": ["10.0.0.0/8"]}]
    node.configure()
    assert node.attempt(curl("https://cdn.files.example", UNSEEN)) == REACHED


def test_the_printed_list_keeps_adds_and_marks(node: World) -> None:
    old = node.connect(FOREIGN)
    assert is_open(old)
    configured = [FILES, ".unused.example", "db.example tcp/5432", "192.0.2.0/24 udp/123"]
    node.configure("monitor", configured)
    lost = node.connect(UNSEEN)
    lost.sendall(b"\x17\3\3 data from the middle of a connection")
    used = [node.tls("a.files.example"), node.tls(API, 8443), node.connect(DATABASE, 5432), old]
    assert all(map(is_open, used))
    node.connect(FOREIGN, SMTP)
    for reason in ("no_name", "preexisting", "address", "dns"):
        node.wait_for_log(reason=reason)
    node.wait_for_log(port=SMTP)
    text = node.allow_list()
    added = [f"{API}:8443", f"{FOREIGN} tcp/{SMTP}"]
    assert sorted(yaml.safe_load(text)["router_egress"]["allow"]) == sorted(configured + added)
    assert all(f'# - "{address} tcp/443"  # unidentified' in text for address in (FOREIGN, UNSEEN))
    node.configure("enforce", configured + added)
    assert all(map(is_open, used))


def test_monitor_mode_logs_the_open_connections_that_a_list_would_end(node: World) -> None:
    node.configure("monitor")
    connection = node.tls(API)
    wait_for_tags(node, 1)
    node.configure("monitor", [FILES])
    assert is_open(connection)
    node.wait_for_log(mode="monitor", reason="revoked", address=GOOD)


@pytest.mark.parametrize("entry", [API, f"{API} verify=none"])
def test_a_monitored_connection_to_a_foreign_address_needs_the_opt_out(node: World, entry: str) -> None:
    node.configure("monitor")
    connection = node.connect(FOREIGN, 80)
    assert is_open(connection)
    node.wait_for_log(reason="foreign_address")
    node.configure(allow=[entry])
    assert is_open(connection) == (entry != API)


BUCKETS = [f"fixed{number}.s3.us-east-1.aws.example" for number in range(50)]


@pytest.mark.parametrize(("mode", "before"), [("enforce", BUCKETS), ("enforce", ["*.aws.example"]), ("monitor", [])])
def test_removing_names_ends_exactly_their_connections(node: World, mode: str, before: list[str]) -> None:
    node.configure(mode, before)
    opened = list(map(node.tls, BUCKETS))
    wait_for_tags(node, len(BUCKETS))
    node.daemon.kill()
    node.install("enforce", [*BUCKETS[:30], "*.ec2.*.aws.example", f"{BUCKETS[-1]}:8443"])
    node.host("load_egress")
    assert list(map(is_open, opened)) == [True] * 30 + [False] * 20


def test_a_connection_without_a_name_follows_its_address(node: World) -> None:
    kept, other = node.connect(GOOD, 5432), node.connect(FOREIGN, 5432)
    for entry in (API, GOOD, "neighbor.example"):
        node.configure(allow=[f"{entry} tcp/5432"])
        assert (is_open(kept), is_open(other)) == (True, False)
    node.configure(allow=["neighbor.example", "db.example tcp/5432"])
    assert not is_open(kept)
    node.wait_for_log(reason="revoked", address=GOOD)


def test_no_change_refuses_what_both_settings_allow(node: World) -> None:
    settings = [("monitor", []), *(("enforce", [entry]) for entry in (API, GOOD, f"{API} tcp/80"))]
    node.configure(allow=[API])
    done, opened = threading.Event(), []

    def connect() -> None:
        while not done.wait(0.02) and len(opened) < 600:
            opened.append(node.connect(GOOD, 80))
            assert all(map(is_open, opened[-3:]))

    with ThreadPoolExecutor() as pool:
        client = pool.submit(connect)
        try:
            for index in (0, 2, 0, 3, 0, 1, 2, 3, 2, 1, 3, 1):  # each change between two of them
                silent, used = node.connect(GOOD, 80), node.connect(GOOD, 80)
                assert is_open(used)
                node.configure(*settings[index])
                assert (is_open(silent), is_open(used)) == (True, True), settings[index]
        finally:
            done.set()
        client.result()
    assert all(map(is_open, opened))


def test_a_name_can_replace_a_network_before_the_daemon_has_read_it(node: World) -> None:
    node.configure(allow=[GOOD])
    node.daemon.send_signal(signal.SIGSTOP)
    connection = node.tls(API)
    assert is_open(connection)
    node.install("enforce", [API])
    node.host("load_egress")
    connection.sendall(REQUEST)
    node.daemon.send_signal(signal.SIGCONT)
    assert connection.recv(4096) == RESPONSE


def test_an_interrupted_change_leaves_one_whole_setting(node: World) -> None:
    def outcomes() -> list[str]:
        node.daemon.kill()
        node.daemon.wait(SECONDS)
        node.start()
        return [node.attempt(curl(f"https://{name}", GOOD)) for name in (API, "neighbor.example")]

    node.configure(allow=[API])
    node.install("monitor", [])
    assert outcomes() == [REACHED, REFUSED]
    node.install("enforce", ["neighbor.example"])
    node.host(f"nft --file {node.folder}/egress.rules")
    assert outcomes() == [REFUSED, REACHED]
    assert node.host("check_egress; load_egress; check_egress").count("egress.json as in") == 1


def test_queue_drops_are_counted_and_reset_nothing(node: World) -> None:
    def dropped() -> int:
        return sum(map(int, Path(f"/proc/{node.daemon.pid}/net/netfilter/nfnetlink_queue").read_text().split()[5:7]))

    def fill() -> int:
        for _ in range(400):
            filler.sendto(bytes(1400), (GOOD, 123))
        return dropped()

    node.configure(allow=[API, f"{API} udp/123"])
    assert is_open(node.tls(API))
    filler = node.path.udp("client", data_path.CLIENTS[1])
    connections = [node.connect(GOOD, 80) for _ in range(50)]
    node.daemon.send_signal(signal.SIGSTOP)
    wait_for(fill, "a full queue")
    before, late_name = dropped(), REQUEST.replace(b"/", b"/" * 2000, 1)
    for connection, request in zip(connections, itertools.cycle([REQUEST + bytes(2000), late_name])):
        connection.sendall(request)
    wait_for(lambda: dropped() >= before + 4 * len(connections), "the loss of two segments and two retransmissions")
    node.daemon.send_signal(signal.SIGCONT)
    assert {connection.recv(len(RESPONSE)) for connection in connections} == {RESPONSE}
    assert node.logged(verdict="refused") == []
    wait_for(lambda: node.status()["queue_drops"] == dropped(), "the count of drops")


def test_an_exemption_is_narrow_and_lasts_until_it_ends(node: World) -> None:
    def reachable() -> list[tuple[str, str]]:
        pairs = itertools.product(data_path.CLIENTS, (FOREIGN, GOOD))
        return [pair for pair in pairs if node.attempt(curl("--interface {} http://{}".format(*pair))) == REACHED]

    client = data_path.CLIENTS[0]
    node.configure()
    assert node.host(f"exempt 600 {FOREIGN} {client},10.0.9.0/24; check_egress") == ""
    assert node.host("exempt 600 a.example all || echo $?; load_egress") == "2\n"
    assert reachable() == [(client, FOREIGN)]
    node.host("exempt; load_egress")
    assert reachable() == []
    node.host(f"exempt 2 {FOREIGN} 0.0.0.0/0")
    wait_for(lambda: not reachable(), "the expiry")
    node.host("load_egress")
    assert (reachable(), node.logged(verdict="allowed")) == ([], [])
