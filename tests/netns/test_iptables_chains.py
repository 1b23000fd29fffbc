# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the router role's iptables rules coexist with user rules and replace their previously loaded version."""

from __future__ import annotations

import os
import re
import shutil
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from copy import deepcopy
from pathlib import Path

import pytest

from lab.released import RELEASES, unpack
from tests.support.netns.data_path import CLIENTS, ENI_ADDRESS, KINDS, SERVERS, DataPath, data_path, write

pytestmark = pytest.mark.slow

RELEASED = "released"
# Of the user, a hardening role, Docker: they would cut clients off, or let others pass. By table and chain.
OTHERS = {
    ("raw", "PREROUTING"): ["-s 203.0.113.1/32 -j DROP"],
    ("raw", "OUTPUT"): ["-d 203.0.113.1/32 -j DROP"],
    ("mangle", "PREROUTING"): ["-s 203.0.113.1/32 -j MARK --set-xmark 0x100/0x100"],
    ("mangle", "POSTROUTING"): ["-j ACCEPT"],
    ("nat", "PREROUTING"): ["-p tcp -m tcp --dport 8080 -j REDIRECT --to-ports 80"],
    ("nat", "POSTROUTING"): ["-s 172.17.0.0/16 -j MASQUERADE", "-j ACCEPT"],
    ("filter", "INPUT"): ["-i lo -j ACCEPT", "-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT", "-j DROP"],
    ("filter", "FORWARD"): ["-s 203.0.113.1/32 -j ACCEPT", "-j REJECT --reject-with icmp-port-unreachable"],
}


@pytest.fixture(scope="module")
def commands(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    release, files = tmp_path_factory.mktemp("release"), tmp_path_factory.mktemp("released")
    unpack(RELEASES[1], release)  # the last one whose rules were in the kernel's own chains
    new = write(tmp_path_factory.mktemp("files"), {kind: KINDS[kind] for kind in ("iptables", "nftables")})
    return {RELEASED: write(files, {RELEASED: {}}, release)[RELEASED], **new}


@pytest.fixture(scope="module")
def namespaces() -> Iterator[DataPath]:
    with data_path(f"chains-{os.getpid()}") as made:
        yield made


@pytest.fixture
def host(namespaces: DataPath) -> Iterator[DataPath]:
    """Without rules."""
    namespaces.shell("host", "nft flush ruleset; conntrack --flush")
    yield namespaces
    namespaces.close()


def add_others(host: DataPath) -> None:
    lines = [f"iptables -t {table} -A {chain} {rule}" for (table, chain), rules in OTHERS.items() for rule in rules]
    host.shell("host", "\n".join([*lines, "iptables -P FORWARD DROP"]))


def in_kernels_chains(host: DataPath) -> dict[tuple[str, str], list[str]]:
    """The rules in iptables' own chains."""
    found = dict[tuple[str, str], list[str]]()
    for table in ("raw", "mangle", "nat", "filter"):
        for line in host.shell("host", f"iptables -t {table} -S").stdout.splitlines():
            verb, chain, rule = f"{line} ".split(" ", 2)
            if verb == "-A" and chain.isupper():
                found.setdefault((table, chain), []).append(rule.strip())
    return found


def ruleset(host: DataPath) -> str:
    return host.shell("host", "nft --stateless list ruleset").stdout


def replace(host: DataPath, before: Path, now: Path) -> None:
    """What `site` does: the new files come beside those of a release, or of the other firewall, and are loaded."""
    name = {RELEASED: "iptables.rules", "iptables": "iptables.chains", "nftables": "nftables.rules"}[before.parent.name]
    old = now.with_name(name)
    shutil.copy(before.with_name("rules"), old)
    os.utime(old, (0, 0))
    host.load(now)
    assert not old.exists()


@contextmanager
def clients(host: DataPath) -> Iterator[None]:
    """One asks a server all the time, from a port that it keeps and from a new one. Nothing may stay unanswered."""
    server, kept = host.udp("internet", SERVERS[0], 7), host.udp("client", CLIENTS[0])
    over, lost, asked = threading.Event(), list[str](), 0

    def answer() -> None:
        while asking.is_alive():
            try:
                server.sendto(*server.recvfrom(100))
            except TimeoutError:
                continue

    def ask() -> None:
        nonlocal asked
        while not over.is_set():
            new = host.udp("client", CLIENTS[1])
            for client in (kept, new):
                asked += 1
                try:
                    client.sendto(b"%d" % asked, (SERVERS[0], 7))
                    assert client.recv(100) == b"%d" % asked
                except OSError as error:
                    lost.append(f"{asked}: {error}")

    answering, asking = threading.Thread(target=answer), threading.Thread(target=ask)
    asking.start()
    answering.start()
    try:
        time.sleep(0.2)
        before = asked
        yield
        during = asked - before
        time.sleep(0.2)
    finally:
        over.set()
        asking.join()
        answering.join()
    assert before > 0
    assert during > 0
    assert lost == []


def test_others_rules_stay_behind_the_pairs(host: DataPath, commands: dict[str, Path]) -> None:
    add_others(host)
    host.load(commands["iptables"])
    found = in_kernels_chains(host)
    jumps = [found[where].pop(0) for where in found if where != ("nat", "PREROUTING")]
    assert all(re.search("-j evernat-[a-z]+$", jump) for jump in jumps)
    assert found == OTHERS
    before = ruleset(host)
    host.load(commands["iptables"])
    assert ruleset(host) == before


def test_foreign_rules_neither_block_clients_nor_admit_other_sources(host: DataPath, commands: dict[str, Path]) -> None:
    add_others(host)
    host.shell("host", f"iptables -I FORWARD -s {SERVERS[0]} -j ACCEPT")
    host.load(commands["iptables"])
    with clients(host):
        time.sleep(0.1)
    inside, stranger = host.udp("client", CLIENTS[0], 7), host.udp("internet", SERVERS[0], 7)
    host.ip("internet", f"route replace 10.0.2.0/24 via {ENI_ADDRESS}")
    stranger.sendto(b"?", (CLIENTS[0], 7))
    with pytest.raises(TimeoutError):
        inside.recv(1)


def test_cluster_traffic_is_accepted_before_foreign_rules(host: DataPath, commands: dict[str, Path]) -> None:
    add_others(host)
    host.load(commands["iptables"])
    host.ip("internet", "address add 10.0.1.12/32 dev eth0")
    host.ip("host", "address add 10.0.1.11/32 dev eni")
    ring = host.udp("host", "10.0.1.11", 5405)
    for address, comes in (("10.0.1.12", True), (SERVERS[0], False)):
        host.udp("internet", address).sendto(address.encode(), ("10.0.1.11", 5405))
        with nullcontext() if comes else pytest.raises(TimeoutError):
            assert ring.recv(100) == address.encode()


def test_a_user_can_block_an_address_for_clients(host: DataPath, commands: dict[str, Path]) -> None:
    host.load(commands["iptables"])
    host.shell("host", f"iptables -t mangle -A FORWARD -d {SERVERS[1]} -j DROP")
    host.tcp("internet", SERVERS[1], 80).listen()
    with clients(host), pytest.raises(TimeoutError):
        host.tcp("client", CLIENTS[0]).connect((SERVERS[1], 80))


@pytest.mark.parametrize(
    ("damage", "missing"),
    [
        ("-t nat -D POSTROUTING -j evernat-postrouting", "-t nat -I POSTROUTING -j evernat-postrouting"),
        ("-t nat -I POSTROUTING -j MASQUERADE", "-t nat -I POSTROUTING -j evernat-postrouting"),
        ("-I FORWARD -s 10.0.0.0/8 -j REJECT", "-t filter -I FORWARD -j evernat-forward"),
        ("-t raw -F", "-t raw -I PREROUTING -j evernat-prerouting"),
        ("-D evernat-forward -d 169.254.0.0/16 -j DROP", "-t filter -A evernat-forward -d 169.254.0.0/16 -j DROP"),
    ],
)
def test_missing_rules_are_named_and_restored(
    host: DataPath, commands: dict[str, Path], damage: str, missing: str
) -> None:
    command = commands["iptables"]
    host.load(command)
    done = host.shell("host", f"iptables {damage}; {command} check", check=False)
    assert done.returncode == 1
    assert f"missing: iptables {missing}" in done.stdout
    assert host.shell("host", f"{command} apply; {command} check").stdout == ""


@pytest.mark.parametrize(
    "added",
    [
        "iptables -N f2b-sshd; iptables -A f2b-sshd -j REJECT; iptables -I INPUT -p tcp --dport 22 -j f2b-sshd",
        # Nothing that iptables could print.
        "nft 'add rule ip filter INPUT tcp dport { 22, 80 } accept'",
        "nft 'add chain ip nat own { type nat hook postrouting priority 90; }'",
    ],
    ids=["fail2ban", "nft in a chain of iptables", "nft in a table of iptables"],
)
def test_others_may_add_to_the_same_tables(host: DataPath, commands: dict[str, Path], added: str) -> None:
    host.load(commands["iptables"])
    assert host.shell("host", f"{added}; {commands['iptables']} check").stdout == ""
    host.load(commands["iptables"])
    assert ruleset(host).count("jump evernat-") == 8


@pytest.mark.parametrize(
    ("before", "now"),
    [
        (RELEASED, "iptables"),
        (RELEASED, "nftables"),
        ("iptables", "nftables"),
        ("nftables", "iptables"),
        ("iptables", "iptables"),
    ],
)
def test_rules_are_replaced_under_traffic(host: DataPath, commands: dict[str, Path], before: str, now: str) -> None:
    others = deepcopy(OTHERS)
    host.load(commands[before])
    add_others(host)
    if "nftables" in (before, now):  # there, what others drop is dropped
        host.shell("host", f"iptables -P FORWARD ACCEPT; iptables -D FORWARD {others['filter', 'FORWARD'].pop()}")
    with clients(host):
        if before == now:
            host.load(commands[now])
        else:
            replace(host, commands[before], commands[now])
    assert host.shell("host", f"{commands[now]} check").stdout == ""
    found = in_kernels_chains(host)
    if now == "iptables":
        assert {where: rules[-len(others[where]) :] for where, rules in found.items()} == others
        assert sum(map(len, found.values())) == sum(map(len, others.values())) + 7
    else:
        assert found == others
        assert "evernat-" not in ruleset(host)


def test_rules_that_site_has_just_written_are_not_taken_for_old_ones(host: DataPath, commands: dict[str, Path]) -> None:
    """The agents may repair while it changes the firewall."""
    new = commands["iptables"].with_name("nftables.rules")
    shutil.copy(commands["nftables"].with_name("rules"), new)
    host.load(commands["iptables"])
    assert new.exists()
    new.unlink()
