# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test NAT64 on the other data paths, and with the egress filter. This needs no VM."""

from __future__ import annotations

import os
import shlex
import socket
import sys
import threading
from collections.abc import Callable
from pathlib import Path

import pytest

from evernat.egress.policy import Policy
from evernat.resources.eip import mirror, resend
from lab import ROOT, netns
from tests.support.netns.data_path import SECONDS, SERVICE_MARK
from tests.support.netns.nat64_cases import CASES, Flow64, wait_for_replica
from tests.support.netns.nat64_fixtures import daemons, folder_of
from tests.support.netns.nat64_vpc import IPV6_CIDRS, OWN, SPOKE, Nat64Vpc, ipv6_client
from tests.support.netns.small_clusters import CLUSTERS, render_nat64
from tests.support.netns.small_vpc import PUBLIC_IPS, small_vpc, wait_for
from tests.support.netns.traffic_cases import SERVER, TCP, UDP, Flow, exchange

__all__ = ["daemons", "folder_of"]  # fixtures
pytestmark = pytest.mark.slow

IN_MULTI_AZ = ("connections_survive_moves", "clients_that_are_routed_to_another_node")
SELECTED = {"iptables": CASES, "nftables": CASES, "two_azs": IN_MULTI_AZ, "three_azs": IN_MULTI_AZ}
EGRESS = {
    "mode": "enforce",
    "allow": [f"{SERVER} tcp/1000"],
    "groups": {
        "host": {"clients": [ipv6_client()], "allow": ["listed.example verify=none"]},
        "subnet": {"clients": [IPV6_CIDRS["a"]], "allow": [f"{SERVER} udp/1001"]},
        "ipv4": {"clients": ["0.0.0.0/0"], "allow": [f"{SERVER} tcp/1002"]},
    },
}
DAEMON = """
from evernat.egress import daemon, files
files.data_path.EGRESS_RULES_FILE = "egress.rules"
files.POLICY_FILE, files.STATUS_FILE, files.SEEN_FILE, files.NAMES_FILE = "egress.json", "status", "seen", "names"
daemon.main(lambda level, **fields: print(fields, flush=True))
"""


@pytest.mark.parametrize(("cluster", "case"), [(name, case) for name, cases in SELECTED.items() for case in cases])
def test_nat64(folder_of: Callable[[str], Path], cluster: str, case: str) -> None:
    with small_vpc(f"nat64-{os.getpid()}", folder_of(cluster), Nat64Vpc) as vpc:
        CASES[case](vpc)


def test_a_switchover_resends_both_entries(folder_of: Callable[[str], Path]) -> None:
    with small_vpc(f"nat64-{os.getpid()}", folder_of("two_azs"), Nat64Vpc) as vpc:
        vpc.replicate()
        vpc.on("a", mirror.enable, SERVICE_MARK)
        sender = threading.Thread(
            target=netns.enter, args=[vpc.namespace("a"), lambda: resend.resend(PUBLIC_IPS["a"], SERVICE_MARK)]
        )
        sender.start()
        wait_for(lambda: " 00000002 " in vpc.shell("a", "cat /proc/net/netlink").stdout, "the subscription")
        flows = exchange([Flow64(vpc, TCP)])
        wait_for_replica(vpc, "b", flows)
        vpc.replica("a", "b", "-f external")
        wait_for_replica(vpc, "b", flows)
        vpc.on("a", mirror.disable, SERVICE_MARK)
        sender.join(SECONDS)


@pytest.mark.parametrize("cluster", ["elastic_ip", "iptables"])
def test_the_egress_filter_applies_by_ipv6_network(cluster: str, tmp_path: Path) -> None:
    render_nat64(CLUSTERS[cluster], tmp_path, router_egress=EGRESS)
    with small_vpc(f"nat64-{os.getpid()}", tmp_path, Nat64Vpc) as vpc:
        vpc.replicate()
        python = f"env PYTHONPATH={ROOT}/agent:{ROOT}/plugins/module_utils {sys.executable}"
        vpc.spawn("a", f"cd {tmp_path}/a; exec {python} -c {shlex.quote(DAEMON)} >log")
        wait_for(vpc.file("a", "status").exists, "the daemon")
        allowed = exchange([Flow64(vpc, TCP, network=SPOKE, to=1000), Flow64(vpc, UDP, to=1001)])
        Flow(vpc, TCP, to=1002).exchange()
        web = Flow64(vpc, TCP, to=80)

        def request(network: int, port: int, name: str = "", kind: int = socket.SOCK_STREAM) -> socket.socket:
            client = vpc.open("client-a", kind, ipv6_client(network=network))
            client.connect((web.target[0], port))
            client.send(f"GET / HTTP/1.1\r\nHost: {name}\r\n\r\n".encode())
            return client

        listener, web.client = web.server, request(OWN, 80, "listed.example")
        web.server, web.source = vpc.accept(listener)
        assert b"listed.example" in web.server.recv(100)
        transit = vpc.shell("a", "conntrack -L -f ipv4 -p tcp --dport 80").stdout.split("src=")[1].split()[0]
        assert Policy(vpc.file("a", "egress.json").read_text()).for_client(socket.inet_aton(transit)).group == "host"
        for refused in (
            (OWN, 80, "other.example"),
            (SPOKE, 80, "listed.example"),
            (SPOKE, 1001, "", socket.SOCK_DGRAM),
            (OWN, 1002),
        ):
            with pytest.raises(ConnectionError):
                request(*refused).recv(1)
        wait_for_replica(vpc, "b", exchange([*allowed, web]))
        vpc.fail_over("a", "b")
        exchange([*allowed, web])
