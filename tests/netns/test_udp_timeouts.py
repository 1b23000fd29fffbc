# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how long each variant of the router role's rules keeps idle UDP, and which UDP it reports for replication."""

from __future__ import annotations

import os
import re
import shutil
import socket
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import netns
from tests.support.netns.data_path import CLIENTS, ENI_ADDRESS, KINDS, SECONDS, SERVERS, DataPath, data_path, write

pytestmark = pytest.mark.slow

RULE_SETS = ("iptables", "nftables", "services")
SIP, DNS = 5060, 53
STREAM_AFTER = 2.1  # seconds; the kernel treats UDP as a stream if it continues for more than 2 s
NETLINK_NETFILTER, CONNTRACK_UPDATES = 12, 2  # the protocol and the group mask of the events that conntrackd reads


@pytest.fixture(scope="module")
def commands(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    kinds = {kind: KINDS[kind] for kind in RULE_SETS}
    kinds["custom"] = {"router_conntrack": {"nf_conntrack_udp_timeout": "20", "nf_conntrack_udp_timeout_stream": 900}}
    return write(tmp_path_factory.mktemp("files"), kinds)


@pytest.fixture
def host() -> Iterator[DataPath]:
    with data_path(f"udp-{os.getpid()}") as made:
        yield made


class Flow:
    """A UDP socket of a client, and its server."""

    def __init__(self, host: DataPath, port: int) -> None:
        self.host, self.port = host, port
        self.client, self.server = host.udp("client", CLIENTS[0]), host.udp("internet", SERVERS[0], port)
        self.client.settimeout(SECONDS)
        self.server.settimeout(SECONDS)

    def exchange(self) -> None:
        self.client.sendto(b"?", (SERVERS[0], self.port))
        self.server.sendto(*self.server.recvfrom(1))
        assert self.client.recv(1) == b"?"

    def assert_timeout(self, seconds: int) -> None:
        """Check the timeout that an exchange sets, allowing for the time until it is read."""
        began = time.monotonic()
        self.exchange()
        entry = self.host.shell("host", f"conntrack --dump --proto udp --dport {self.port}").stdout
        (left,) = re.findall(r"^udp +17 (\d+) ", entry, re.M)
        assert seconds - (time.monotonic() - began) - 2 <= int(left) <= seconds, entry


@pytest.mark.parametrize(
    ("kind", "single", "stream"),
    [*((kind, (350, 30), (350, 120)) for kind in RULE_SETS), ("custom", (20, 20), (900, 120))],
)
def test_only_dns_expires_early(host: DataPath, commands: dict[str, Path], kind: str, single, stream) -> None:
    host.load(commands[kind])
    flows = Flow(host, SIP), Flow(host, DNS)
    for flow, seconds in zip(flows, single):
        flow.assert_timeout(seconds)
    time.sleep(STREAM_AFTER)
    for flow, seconds in zip(flows, stream):
        flow.assert_timeout(seconds)


@pytest.mark.parametrize("kind", RULE_SETS)
def test_a_single_exchange_is_replicated_unless_it_is_dns(host: DataPath, commands: dict[str, Path], kind: str) -> None:
    host.load(commands[kind])
    arguments = socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, NETLINK_NETFILTER
    with netns.enter(host.namespace("host"), lambda: socket.socket(*arguments)) as events:
        events.bind((0, CONNTRACK_UPDATES))
        Flow(host, DNS).exchange()
        with pytest.raises(BlockingIOError):  # the kernel sends an event before it forwards the packet
            events.recv(4096)
        Flow(host, SIP).exchange()
        assert SIP.to_bytes(2, "big") in events.recv(4096)


def test_an_entry_from_the_peer_gets_the_long_timeout(host: DataPath, commands: dict[str, Path]) -> None:
    """After a failover, entries come from conntrackd and have passed no rule for new connections."""
    host.load(commands["iptables"])
    flow = Flow(host, SIP)
    ends = f"-s {CLIENTS[0]} -d {SERVERS[0]} -p udp --sport {flow.client.getsockname()[1]} --dport {SIP}"
    host.shell("host", f"conntrack --create {ends} --src-nat {ENI_ADDRESS} --status SEEN_REPLY --timeout 7440")
    flow.assert_timeout(350)


@pytest.mark.parametrize("damage", ["flush", "delete"])
def test_a_lost_dns_rule_is_reported_and_restored(host: DataPath, commands: dict[str, Path], damage: str) -> None:
    command = commands["iptables"]
    done = host.shell("host", f"{command} apply; nft {damage} table ip evernat_dns; {command} check", check=False)
    assert (done.returncode, done.stdout) == (1, "missing: table ip evernat_dns\n")
    host.shell("host", f"{command} apply; {command} check")


@pytest.mark.parametrize(("kind", "seconds"), [*((kind, 30) for kind in RULE_SETS), ("custom", 20)])
def test_nat_works_without_timeout_policies(host: DataPath, commands, tmp_path: Path, kind: str, seconds: int) -> None:
    nft = tmp_path / "nft"  # refuses the DNS table, the only one that is read from standard input
    nft.write_text(f'#!/bin/sh\ncase "$*" in *"--file -") exit 1 ;; esac\nexec {shutil.which("nft")} "$@"\n')
    nft.chmod(0o755)
    done = host.shell("host", f"PATH={tmp_path}:$PATH; {commands[kind]} apply; {commands[kind]} check")
    assert "CONFIG_NF_CONNTRACK_TIMEOUT" in done.stderr
    Flow(host, DNS).assert_timeout(seconds)
