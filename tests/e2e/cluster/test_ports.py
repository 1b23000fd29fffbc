# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test source port translation: a UDP socket keeps one port, and a closed connection releases its port."""

from __future__ import annotations

import socket
import time

from lab import netns
from lab.cluster import wait_for
from lab.vpc.fabric import SERVER_ADDRESSES
from plugins.module_utils._traffic.protocol import ECHO_PORT
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

LIMIT = 60.0  # seconds; the hosts look every 5
ANSWER_SECONDS = 5.0
MANY, FIRST_PORT = 17_000, 10_000
CLOSED = "net.netfilter.nf_conntrack_tcp_timeout_time_wait"


def udp_socket() -> socket.socket:
    return socket.socket(socket.AF_INET, socket.SOCK_DGRAM)


def wait_for_seconds(pair: PairUnderTest, seconds: str) -> None:
    def told() -> str:
        return pair.run(pair.holder, "sysctl", "--values", CLOSED).strip()

    wait_for(f"a closed connection is remembered for {seconds} s", lambda: told() == seconds, LIMIT, told)


def test_while_there_are_many_closed_connections_are_forgotten_sooner(pair: PairUnderTest) -> None:
    wait_for_seconds(pair, "120")
    with netns.enter(pair.lab.fabric.namespace("client"), udp_socket) as client:
        for port in range(FIRST_PORT, FIRST_PORT + MANY):  # nobody has to listen there
            client.sendto(b"?", (SERVER_ADDRESSES[0], port))
    wait_for_seconds(pair, "55")
    pair.run(pair.holder, "conntrack", "--flush")
    wait_for_seconds(pair, "120")


@BOTH
def test_a_udp_socket_keeps_its_port_over_a_takeover(pair: PairUnderTest) -> None:
    """For who it talks to, and for who it begins to talk to after it: by that port its peers know it."""

    def seen(server: str) -> bytes:
        client.sendto(b"?", (server, ECHO_PORT))
        return client.recv(100).rpartition(b":")[2]

    with pair.traffic() as traffic, netns.enter(pair.lab.fabric.namespace("client"), udp_socket) as client:
        client.settimeout(ANSWER_SECONDS)
        client.bind(("", 0))
        own = str(client.getsockname()[1]).encode()
        for _ in range(4):  # after 2 s, the kernel treats the exchange as a stream
            assert seen(SERVER_ADDRESSES[0]) == own
            time.sleep(1)
        pair.wait_replicated()
        fault = pair.lab.power_cut(pair.holder)
        traffic.wait_until_flowing(time.monotonic() + LIMIT, since=fault)
        assert [seen(server) for server in SERVER_ADDRESSES] == [own, own]
