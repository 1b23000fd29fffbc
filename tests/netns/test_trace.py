# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `evernat trace` follows a client's path through the role's rules and identifies what blocks it.

As on AWS, client packets enter and leave the host on a single link. Its other end acts as the VPC and the internet.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator

import pytest

from lab import netns
from tests.support.netns.command_host import Host
from tests.support.netns.data_path import (
    KINDS,
    SERVERS,
)

pytestmark = pytest.mark.slow

FORWARDING = "sysctl -qw net.ipv4.conf.eni.forwarding"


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
def test_the_blocking_rule_is_named(host: Host, cut: str, mend: str, told: str) -> None:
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


def test_a_missing_reply_is_distinguished_from_a_packet_that_never_left(host: Host) -> None:
    cut, mend = chain("input", policy="drop")
    host.shell(cut, host.vpc)
    try:
        assert "but get no replies" in host.trace()
    finally:
        host.shell(mend, host.vpc)
