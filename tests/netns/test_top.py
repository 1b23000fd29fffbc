# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `evernat top` reports exactly the packets that the client sent through the role's rules."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab.benchmark.growth import top
from tests.support.netns.command_host import Host
from tests.support.netns.data_path import ENI_ADDRESS, SERVERS, run

pytestmark = pytest.mark.slow

CLIENT, PORT = "10.0.2.10", 4000
ROUTER, ROUTER_MAC = "10.0.2.1", "06:00:00:00:00:99"  # of the client's subnet
HEADERS, ASKED, ANSWERED = 28, 1000, 400  # bytes of a datagram
SEND = f"""
import socket, sys
for port, count in zip(map(int, sys.argv[1::2]), map(int, sys.argv[2::2])):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(5)
        client.bind(("{CLIENT}", port))
        for _unused in range(count):
            client.sendto(bytes({ASKED}), ("{SERVERS[0]}", {PORT}))
            client.recv({ASKED})
"""
ANSWER = f"""
import socket
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
    server.bind(("{SERVERS[0]}", {PORT}))
    while True:
        server.sendto(bytes({ANSWERED}), server.recvfrom({ASKED})[1])
"""


@pytest.fixture(scope="module", params=["iptables", "nftables", "services"])
def host(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Host]:
    """With a client behind it, whose packets the VPC leads to the host."""
    made, client = Host(tmp_path_factory.mktemp("host"), request.param), f"top-{os.getpid()}-client"
    try:
        made.up()
        run("ip", "netns", "add", client)
        run(
            "ip",
            "-n",
            made.vpc,
            *f"link add client address {ROUTER_MAC} type veth peer name eth0 netns {client}".split(),
        )
        made.shell(
            f"""ip address add {CLIENT}/24 dev eth0; ip link set eth0 up
            ip neighbour add {ROUTER} lladdr {ROUTER_MAC} dev eth0; ip route add default via {ROUTER}""",
            client,
        )
        made.shell(
            f"""ip address delete {ROUTER}/24 dev lo; ip link set client up; ip route add {CLIENT}/32 dev client
            sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.rp_filter=0
            sysctl -qw net.ipv4.conf.eth0.accept_local=1  # the server is here, and its answers come back by the host
            ip rule add iif client lookup 5 priority 0; ip rule add lookup local priority 1
            ip rule delete priority 0 lookup local
            ip route add default via {ENI_ADDRESS} dev eth0 table 5""",
            made.vpc,
        )
        made.shell("sysctl -qw net.netfilter.nf_conntrack_acct=1")
        made.client = client
        yield made
    finally:
        run("ip", "netns", "delete", client, check=False)
        made.down()


def test_it_shows_what_the_client_has_sent(host: Host) -> None:
    """By a connection that was there before, by a new one, and by one that is over before the end."""
    with ThreadPoolExecutor(2) as pool:
        server = pool.submit(
            run, "ip", "netns", "exec", host.vpc, "timeout", "25", "python3", "-c", ANSWER, check=False
        )
        time.sleep(1)
        send = ("ip", "netns", "exec", host.client, "python3", "-c", SEND)
        run(*send, "5001", "200")
        shown = pool.submit(host.shell, f"python3 -I -S {host._library} top --json --seconds 8")
        time.sleep(3)
        run(*send, "5001", "500", "5002", "300", "5003", "100")
        host.shell("conntrack -D -p udp --orig-port-src 5003")
        told = json.loads(shown.result())
        server.cancel()
    (client,), (server,) = told["clients"], told["destinations"]
    assert (client["address"], server["address"], told["uncounted"], told["whole"]) == (CLIENT, SERVERS[0], 0, True)
    assert (client["sent"], client["received"]) == (900 * (ASKED + HEADERS), 900 * (ANSWERED + HEADERS))
    assert (client["packets"], client["connections"], client["new"]) == (1800, 2, 2)
    assert client["so_far"] == 1000 * (ASKED + ANSWERED + 2 * HEADERS)


def test_closed_connections_with_ever_new_addresses_fit_in_32_mib() -> None:
    cost, shown = top.sample(connections=150_000, addresses=150_000)
    assert (shown["all"]["packets"], shown["all"]["connections"]) == (150_000, 0)
    assert cost.mebibytes < 32


MINUTES = """
import json, sys
sys.path[:0] = [sys.argv[1]]
from evernat.cli import cloudwatch
from evernat.kernel import conntrack
cloudwatch._seconds_to_next_minute = lambda: 8.0
with conntrack.Events() as ends:
    told = cloudwatch.Sampler({"pair": "nat", "gateways": {}}, ends, print).next()
print(json.dumps({name: value for _gateway, name, value, _unit, _at in told}))
"""


def test_cloudwatch_gets_the_same_counts(host: Host) -> None:
    with ThreadPoolExecutor(2) as pool:
        server = pool.submit(
            run, "ip", "netns", "exec", host.vpc, "timeout", "25", "python3", "-c", ANSWER, check=False
        )
        shown = pool.submit(host.shell, f"python3 -I -S -c '{MINUTES}' {host._library}")
        time.sleep(4)
        run("ip", "netns", "exec", host.client, "python3", "-c", SEND, "5011", "300", "5012", "100")
        host.shell("conntrack -D -p udp --orig-port-src 5012")
        told = json.loads(shown.result())
        server.cancel()
    sent, received = 400 * (ASKED + HEADERS), 400 * (ANSWERED + HEADERS)
    assert (told["BytesInFromSource"], told["BytesOutToSource"], told["PacketsInFromSource"]) == (sent, received, 400)
    assert told["PeakBytesPerSecond"] * 8 > sent + received
    assert told["ConnectionAttemptCount"] == told["ErrorPortAllocation"] == 0
