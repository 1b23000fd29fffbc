# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a standby that has not been active since its boot, with Elastic IP failover."""

from __future__ import annotations

import json
import os
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from evernat.kernel import netconfig
from evernat.pacemaker import saved_cib
from evernat.watcher import standby_link
from tests.support.netns.small_clusters import CLUSTERS, render
from tests.support.netns.small_vpc import Vpc, small_vpc
from tests.support.netns.traffic_cases import TCP, UDP, Flow, exchange
from tests.support.node.eip_bench import PARAMETERS

# How the NAT ENI gets into each state. Version 0.8 leaves the last two.
STATES = {
    "down": ["address flush dev eni", "link set eni down"],
    "up without an address": ["address flush dev eni"],
    "without routes": [],
}
ECHO_REQUEST = b"\x08\x00\xf7\xff\x00\x00\x00\x00"


def filtered(vpc: Vpc, node: str) -> int:
    """Return the number of packets that a node's reverse path filter has dropped."""
    names, values = vpc.shell(node, "grep ^TcpExt: /proc/net/netstat").stdout.splitlines()
    return int(values.split()[names.split().index("IPReversePathFilter")])


def answers(vpc: Vpc, source: str, target: str) -> bool:
    """Ping a node's NAT address from its peer's primary address, as the watcher does."""
    config = vpc.config("a", target)
    address = vpc.nodes[source]["router_sync_address"]
    (primary,) = json.loads(vpc.shell(source, "ip -json link show ens5").stdout)
    vpc.ip(source, f"neighbour replace {config.ip} lladdr {config.mac} dev ens5")  # a real VPC answers ARP itself
    vpc.ip(target, f"neighbour replace {address} lladdr {primary['address']} dev eni")
    probe = vpc.open(source, socket.SOCK_RAW, address, protocol=socket.IPPROTO_ICMP)
    probe.settimeout(0.5)
    probe.sendto(ECHO_REQUEST, (config.ip, 0))
    try:
        return probe.recvfrom(100)[1][0] == config.ip
    except TimeoutError:
        return False


def link_state(vpc: Vpc, node: str) -> object:
    (link,) = json.loads(vpc.shell(node, "ip -json -4 address show dev eni").stdout)
    return link, vpc.shell(node, "ip rule; ip -4 route show table all").stdout


def monitor(vpc: Vpc, node: str, patch: pytest.MonkeyPatch) -> None:
    """Run the part of the watcher's monitor that configures the link."""
    config = vpc.config("a", node)
    own = {"mac_address": config.mac, "private_ip": config.ip, "subnet": "10.0.1.0/24"}
    patch.setattr(saved_cib, "read", lambda: [PARAMETERS, {**PARAMETERS, **own}])
    vpc.on(node, standby_link.prepare, config.mac, config.ip)


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return render(CLUSTERS["elastic_ip"], tmp_path_factory.mktemp("files"))


@pytest.fixture
def vpc(folder: Path) -> Iterator[Vpc]:
    with small_vpc(f"standby-{os.getpid()}", folder) as made:
        yield made


@pytest.mark.parametrize("commands", STATES.values(), ids=STATES)
def test_a_standby_that_was_never_active_is_like_one_that_was(
    vpc: Vpc, monkeypatch: pytest.MonkeyPatch, commands: list[str]
) -> None:
    for command in commands:
        vpc.ip("b", command)
    active = link_state(vpc, "a")
    for node in vpc.nodes:
        monitor(vpc, node, monkeypatch)
    assert link_state(vpc, "a") == active
    assert (answers(vpc, "a", "b"), answers(vpc, "b", "a")) == (False, True)
    vpc.route("a", "b")
    exchange(Flow(vpc, protocol) for protocol in (TCP, UDP))
    assert filtered(vpc, "b") == 0
    prepared = link_state(vpc, "b")
    for step in (netconfig.configure, netconfig.tear_down):
        vpc.on("b", step, vpc.config("a", "b"))
    assert link_state(vpc, "b") == prepared
    assert not vpc.on("b", netconfig.is_unprepared_standby, vpc.config("a", "b").mac, vpc.config("a", "b").ip)


def test_the_faults_of_an_active_node_are_left_to_its_own_monitor(vpc: Vpc, monkeypatch: pytest.MonkeyPatch) -> None:
    vpc.ip("a", "route flush table 100 dev eni")
    broken = link_state(vpc, "a")
    monitor(vpc, "a", monkeypatch)
    assert link_state(vpc, "a") == broken


def test_without_a_saved_cib_the_link_passes_on_client_packets(vpc: Vpc, monkeypatch: pytest.MonkeyPatch) -> None:
    vpc.ip("b", "address flush dev eni")
    monkeypatch.setattr(saved_cib, "read", list)
    vpc.on("b", standby_link.prepare, vpc.config("a", "b").mac, vpc.config("a", "b").ip)
    vpc.route("a", "b")
    assert Flow(vpc, UDP).exchange().source
