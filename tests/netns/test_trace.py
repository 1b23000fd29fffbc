# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `evernat trace` follows a client's path through the role's rules and identifies what blocks it.

As on AWS, client packets enter and leave the host on a single link. Its other end acts as the VPC and the internet.
"""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest
from agent_world import install_agent
from data_path import ELASTIC_IP, ENI_ADDRESS, ENI_MAC, KINDS, SERVERS, SERVICE_ADDRESS, SERVICE_MARK, run, write

from lab import netns

pytestmark = pytest.mark.root

CLIENT, GATEWAY = "10.0.2.1", "10.0.1.1"
COMMON = {
    "interface_id": "eni-0123456789abcdef0",
    "mac_address": ENI_MAC,
    "subnet": "10.0.1.0/24",
    "region": "eu-west-1",
}
OF_SERVICE = {
    "private_ip": SERVICE_ADDRESS,
    "allocation_id": "eipalloc-0123456789abcdef0",
    "public_ip": ELASTIC_IP,
    "peer_ip": "10.0.1.12",
    "mark": str(SERVICE_MARK),
    "route_tables": "rtb-0123456789abcdef0",
}
SERVE = """
import sys
sys.path[:0] = [sys.argv[1]]
from evernat.health import snapshot
from evernat.kernel import netconfig
from evernat.pacemaker import cluster
cib = snapshot._read_stored()
(kept,) = cluster.services(cib)
netconfig.configure(snapshot._settings(snapshot.parse_saved_cib(cib, kept, [])[2], kept).link_config())
"""
FORWARDING = "sysctl -qw net.ipv4.conf.eni.forwarding"


class Host:
    """Serves, as the agents have it."""

    def __init__(self, folder: Path, kind: str) -> None:
        self.host, self.vpc = (f"as-client-{os.getpid()}-{part}" for part in ("host", "vpc"))
        self._library, self._cib = folder / "ocf/lib/evernat", folder / "cib.xml"
        self._command = write(folder / "router", {kind: KINDS[kind]})[kind]
        install_agent(folder / "ocf")
        agent, own = ("eip-nat-a", OF_SERVICE) if kind == "services" else ("eni", {"private_ip": ENI_ADDRESS})
        pairs = "".join(
            f'<nvpair id="{name}" name="{name}" value="{value}"/>'
            for name, value in {**COMMON, **own, "data_path": str(self._command)}.items()
        )
        self._cib.write_text(
            f'<cib><configuration><resources><primitive id="{agent}" type="{agent[:3]}"><instance_attributes id="of">'
            f"{pairs}</instance_attributes></primitive></resources></configuration></cib>"
        )

    def up(self) -> None:
        for space in (self.host, self.vpc):
            run("ip", "netns", "add", space)
            run("ip", "-n", space, "link", "set", "lo", "up")
        link = f"link add eni address {ENI_MAC} type veth peer name eth0 netns {self.vpc}"
        run("ip", "-n", self.host, *link.split())
        self.shell(f"{self._command} apply; python3 -I -S -c '{SERVE}' {self._library}")
        self.shell(f"ip route add default via {GATEWAY} dev eni onlink")  # as the primary link has one
        self.shell(
            f"""ip link set eth0 up; ip address add {GATEWAY}/24 dev eth0
            for end in $(seq 100 110); do ip neighbour replace 10.0.1.$end lladdr {ENI_MAC} dev eth0; done
            ip address add {CLIENT}/24 dev lo; ip address add {SERVERS[0]}/32 dev lo""",
            self.vpc,
        )

    def down(self) -> None:
        for space in (self.host, self.vpc):
            run("ip", "netns", "delete", space, check=False)

    def shell(self, script: str, space: str = "") -> str:
        files = "mount -t tmpfs none /run; mount -t tmpfs none /var/lib; mkdir -p /var/lib/pacemaker/cib"
        script = f"{files}; cp {self._cib} /var/lib/pacemaker/cib\n{script}"
        return run("ip", "netns", "exec", space or self.host, "sh", "-euc", script).stdout

    def trace(self) -> str:
        return self.shell(f"{self.tracing()} || true")

    def tracing(self) -> str:
        return f"python3 -I -S {self._library} trace http://{SERVERS[0]}"


@pytest.fixture(scope="module", params=KINDS)
def host(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Host]:
    made = Host(tmp_path_factory.mktemp("host"), request.param)
    try:
        made.up()
        with netns.enter(made.vpc, lambda: socket.create_server((SERVERS[0], 80))):
            yield made
    finally:
        made.down()


def test_it_comes_there_and_back_and_leaves_nothing(host: Host) -> None:
    assert host.trace() in ("A client reaches the internet.\n", "A client of nat-a reaches the internet.\n")
    assert "nat-try" not in host.shell("ip -oneline link")


def test_udev_may_give_its_link_another_mac(host: Host) -> None:
    device, mac = "/sys/class/net/nat-try0", "02:00:00:00:00:77"
    udev = f"until [ -e {device} ]; do :; done; ip link set nat-try0 address {mac} 2>/dev/null"
    # The link is there for some milliseconds, which a busy machine may miss.
    said = host.shell(f"timeout 20 sh -c '{udev}' & {host.tracing()}; wait")
    assert "reaches the internet" in said


def chain(hook: str, rule: str = "", policy: str = "accept", priority: int = 10) -> tuple[str, str]:
    """Somebody else's table, and its end."""
    body = f"{{ type filter hook {hook} priority {priority}; policy {policy}; }}"
    added = f"add table inet other; add chain inet other {hook} {body}"
    return f"nft '{added}{rule and f'; add rule inet other {hook} {rule}'}'", "nft delete table inet other"


@pytest.mark.parametrize(
    ("cut", "mend", "told"),
    [
        (*chain("forward", policy="drop"), "do not leave this node: the chain 'inet other forward' drops them"),
        (*chain("prerouting", "tcp flags syn drop", priority=-400), "the chain 'inet other prerouting' drops them"),
        (*chain("postrouting", "tcp dport 80 drop", priority=400), "the chain 'inet other postrouting' drops them"),
        (*chain("forward", "tcp dport 80 reject with tcp reset"), "do not leave this node: the chain 'inet other"),
        (*chain("forward", "tcp sport 80 reject"), "clients get no replies: the chain 'inet other forward' drops them"),
        (
            "ip rule add priority 7 from 10.0.2.0/24 blackhole", "ip rule delete priority 7",
            "the routing rule '7: from 10.0.2.0/24 blackhole' diverts them",
        ),
        (f"{FORWARDING}=0", f"{FORWARDING}=1", "net.ipv4.conf/eni/forwarding is 0"),
    ],
    ids=[
        "nothing is forwarded", "before the pair's rules", "after them", "a reset", "answers", "a routing rule",
        "a switch",
    ],
)  # fmt: skip
def test_it_names_who_is_in_the_way(host: Host, cut: str, mend: str, told: str) -> None:
    host.shell(cut)
    try:
        assert told in host.trace()
    finally:
        host.shell(mend)


def test_the_loss_of_some_connections_is_reported(host: Host) -> None:
    """Like a network ACL, the VPC allows only some ports: the first four that it sees, since they are random."""
    cut, mend = chain("input", policy="drop")
    ports = "add set inet other ports { type inet_service; flags dynamic; size 4; }"
    host.shell(f"{cut}; nft '{ports}; add rule inet other input add @ports {{ tcp sport }} accept'", host.vpc)
    try:
        assert "of 8 simulated client connections got no reply" in host.trace()
    finally:
        host.shell(mend, host.vpc)


def test_no_answer_is_told_from_a_packet_that_stayed(host: Host) -> None:
    cut, mend = chain("input", policy="drop")
    host.shell(cut, host.vpc)
    try:
        assert "but get no replies" in host.trace()
    finally:
        host.shell(mend, host.vpc)
