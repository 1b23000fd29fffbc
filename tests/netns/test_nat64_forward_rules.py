# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the user's rules in FORWARD with NAT64, and the check that precedes an upgrade from 0.7.3."""

from __future__ import annotations

import os
import re
import select
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from evernat.kernel import data_path
from evernat.watcher.checks.translator import LocalTranslator
from lab import ROOT
from lab.released import unpack
from lab.vpc import dns64
from tests.support.netns.data_path import SECONDS
from tests.support.netns.nat64_cases import Flow64
from tests.support.netns.nat64_fixtures import daemons  # noqa: F401 - a fixture
from tests.support.netns.nat64_vpc import IPV6_CIDRS, STRANGER, Nat64Vpc
from tests.support.netns.small_clusters import CLUSTERS, render_nat64
from tests.support.netns.small_vpc import client_address, small_vpc, wait_for
from tests.support.netns.traffic_cases import SERVER, TCP, UDP, Flow, exchange

pytestmark = pytest.mark.slow

CHECK = ROOT / "roles/router/files/check_forward.py"
# `evernat trace` for a node without Pacemaker.
EVERNAT = """#!{python}
import sys
from types import SimpleNamespace
sys.path[:0] = ["{root}/agent", "{root}/plugins/module_utils"]
from evernat.cli import trace
trace.translator.RULES_FILE = "{folder}/nat64.rules"
router = "{folder}/evernat-router"
settings = SimpleNamespace(data_path=router, service_id="test", mac_address="{mac}", private_ip="{ip}")
settings.link_config = lambda: None
trace.saved_config.settings_here = lambda: [(SimpleNamespace(name=""), settings)]
trace._explain = lambda *arguments: trace.Blocker("blocked", "")
sys.exit(trace.main(["http://{server}:1000", *sys.argv[2:]]))
"""
ALLOW_LIST = f"""
iptables -A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
iptables -A FORWARD -s {client_address("a")} -j ACCEPT
iptables -A FORWARD -j REJECT
ip6tables -A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
ip6tables -A FORWARD -j REJECT
"""


@pytest.fixture(scope="module")
def new(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return render_nat64(CLUSTERS["iptables"], tmp_path_factory.mktemp("new"))


@pytest.fixture(scope="module")
def old(tmp_path_factory: pytest.TempPathFactory) -> Path:
    release = tmp_path_factory.mktemp("release")
    unpack("04dfcc98", release)
    return render_nat64(CLUSTERS["iptables"], tmp_path_factory.mktemp("old"), release)


def serve(folder: Path) -> Iterator[Nat64Vpc]:
    with small_vpc(f"forward-{os.getpid()}", folder, Nat64Vpc) as vpc:
        config, command = vpc.config("a", "a"), vpc.file("a", "evernat")
        values = {"python": sys.executable, "root": ROOT, "folder": command.parent, "server": SERVER}
        command.write_text(EVERNAT.format(mac=config.mac, ip=config.ip, **values))
        command.chmod(0o755)
        vpc.open("internet", socket.SOCK_STREAM, SERVER, 1000).listen(100)
        yield vpc


@pytest.fixture
def vpc(new: Path) -> Iterator[Nat64Vpc]:
    yield from serve(new)


@pytest.fixture
def released(old: Path) -> Iterator[Nat64Vpc]:
    yield from serve(old)


def check_command(vpc: Nat64Vpc) -> str:
    return f"python3 -I - {vpc.file('a', 'evernat')} {vpc.file('a', 'evernat-router')} <{CHECK}"


def check(vpc: Nat64Vpc) -> subprocess.CompletedProcess[str]:
    return vpc.shell("a", check_command(vpc), check=False)


def rules(vpc: Nat64Vpc) -> str:
    return vpc.shell("a", "iptables -S; ip6tables -S").stdout


def assert_blocked(flow: Flow) -> None:
    flow.attempt()
    assert select.select([flow.server], [], [], 0.5)[0] == []


@pytest.mark.parametrize("verb", ["-A", "-I"])
def test_a_rule_of_ip6tables_applies(vpc: Nat64Vpc, verb: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(data_path, "STATE_FILE", str(tmp_path / "{}.path"))
    rule = f"FORWARD -d {dns64.synthesize(SERVER)} -p udp --dport 1001 -j DROP"
    vpc.shell("a", f"ip6tables -P FORWARD DROP; ip6tables {verb} {rule}")
    assert vpc.on("a", lambda: LocalTranslator().check()) == ""
    found = vpc.router("a", "check || true")
    assert [line.split()[0] for line in found.splitlines()] == (["misplaced:"] if verb == "-A" else [])
    vpc.router("a", "apply")
    assert vpc.router("a", "check") == ""
    exchange([Flow64(vpc, TCP), Flow64(vpc, UDP)])
    assert_blocked(Flow64(vpc, UDP, to=1001))


def test_an_accept_of_ip6tables_admits_no_stranger(vpc: Nat64Vpc) -> None:
    vpc.shell("a", "ip6tables -I FORWARD -j ACCEPT")
    Flow64(vpc, UDP).exchange()
    assert_blocked(Flow64(vpc, UDP, network=STRANGER))


def test_the_trace_names_a_chain_of_ip6tables(vpc: Nat64Vpc) -> None:
    vpc.shell("a", "ip6tables -N own; ip6tables -A own -j DROP; ip6tables -P FORWARD DROP; ip6tables -I FORWARD -j own")
    traced = vpc.shell("a", f"{vpc.file('a', 'evernat')} trace", check=False)
    assert "NAT64 connections do not leave this node: the chain 'ip6 filter own' drops them" in traced.stdout


def test_upgrade_and_rollback_keep_the_clients(released: Nat64Vpc, new: Path, old: Path) -> None:
    released.shell("a", "ip6tables -P FORWARD DROP; ip6tables -A FORWARD -p udp --dport 1001 -j DROP")
    flow = Flow64(released, UDP).exchange()
    script = "; ".join(f"{folder}/a/evernat-router apply" for folder in (new, old, new))
    changing = released.spawn("a", f"PATH={old}:$PATH; {script}")
    while changing.poll() is None:
        flow.exchange()
    assert changing.returncode == 0
    assert_blocked(Flow64(released, UDP, to=1001))
    assert released.shell("a", "ip6tables -S FORWARD").stdout.splitlines()[1:] == [
        "-A FORWARD -p udp -m udp --dport 1001 -j DROP",
        "-A FORWARD -j evernat-accept",
    ]


def test_saved_rules_of_an_earlier_release_are_removed(vpc: Nat64Vpc) -> None:
    vpc.shell("a", "ip6tables -I FORWARD -p udp -j DROP; ip6tables -I FORWARD -o evernat64 -j ACCEPT")
    assert vpc.router("a", "check || true").startswith("misplaced: ")
    vpc.router("a", "apply")
    assert_blocked(Flow64(vpc, UDP))


@pytest.mark.parametrize(
    ("tool", "rule"),
    [
        ("iptables", "-j REJECT"),
        ("iptables", "-d 10.0.0.0/8 -j DROP"),  # the replies
        ("iptables", "-s 0.0.0.0/8 -j DROP"),  # NAT64's transit addresses
        ("ip6tables", f"-s {IPV6_CIDRS['a']} -j DROP"),
    ],
)
def test_an_upgrade_is_refused_until_the_rule_is_removed(released: Nat64Vpc, tool: str, rule: str) -> None:
    released.shell("a", f"{tool} -A FORWARD {rule}")
    flows, before = exchange([Flow(released, UDP), Flow64(released, UDP)]), rules(released)
    checking = released.spawn("a", check_command(released))
    while checking.poll() is None:
        exchange(flows)
        assert released.router("a", "check") == ""
    assert (checking.returncode, rules(released)) == (2, before)
    released.shell("a", f"{tool} -D FORWARD {rule}")
    assert check(released).returncode == 0


def test_an_allow_list_passes_with_the_commands_in_the_message(released: Nat64Vpc, new: Path) -> None:
    released.shell("a", ALLOW_LIST)
    refused = check(released)
    assert refused.returncode == 2
    assert len(refused.stdout) < 1000  # Terraform shows no more
    released.shell("a", "\n".join(re.findall(r"`(ip6?tables -I [^`]*)`", refused.stdout)))
    released.router("a", "apply")  # as its monitor does
    assert check(released).returncode == 0
    released.shell("a", f"{new}/a/evernat-router apply; {released.file('a', 'evernat')} trace")
    Flow(released, TCP).exchange()
    assert_blocked(Flow(released, UDP, is_spoke=True))


def test_harmless_rules_and_a_drop_policy_do_not_stop_an_upgrade(released: Nat64Vpc) -> None:
    for tool in ("iptables", "ip6tables"):
        released.shell("a", f"{tool} -P FORWARD DROP; {tool} -A FORWARD -p tcp --dport 25 -j REJECT")
    before = rules(released)
    done = check(released)
    assert (done.returncode, done.stdout, done.stderr, rules(released)) == (0, "", "", before)


def test_a_rule_that_only_nft_can_read_stops_an_upgrade(released: Nat64Vpc) -> None:
    listing = "nft --stateless list table ip filter"
    added = "nft 'add rule ip filter FORWARD ct state new tcp dport { 1000, 1001 } drop'"
    before = released.shell("a", f"{added}; {listing}").stdout
    assert (check(released).returncode, released.shell("a", listing).stdout) == (2, before)


@pytest.mark.parametrize("tool", ["iptables", "ip6tables"])
def test_a_rule_that_was_added_after_a_rollback_stops_an_upgrade(released: Nat64Vpc, new: Path, tool: str) -> None:
    released.shell("a", f"{new}/a/evernat-router apply")
    released.router("a", "apply")
    released.shell("a", f"{tool} -A FORWARD -j DROP")
    before = rules(released)
    assert (check(released).returncode, rules(released)) == (2, before)


def test_a_node_that_is_blocked_anyway_can_be_upgraded(released: Nat64Vpc) -> None:
    released.shell("a", "iptables -A FORWARD -j REJECT; iptables -t mangle -A FORWARD -j DROP")
    assert check(released).returncode == 0


def test_an_upgraded_node_is_not_checked(vpc: Nat64Vpc) -> None:
    vpc.shell("a", "iptables -A FORWARD -j REJECT")
    assert check(vpc).returncode == 0


@pytest.mark.parametrize("ending", [signal.SIGHUP, signal.SIGKILL])
def test_an_interrupted_check_leaves_no_rule(released: Nat64Vpc, ending: signal.Signals) -> None:
    released.shell("a", "ip6tables -A FORWARD -j DROP")
    before = rules(released)
    checking = released.spawn("a", f"exec {check_command(released)}")
    wait_for(lambda: "! --ctorigsrc" in rules(released), "the temporary rules")
    checking.send_signal(ending)
    checking.wait(SECONDS)
    if ending == signal.SIGKILL:
        assert check(released).returncode == 2
    assert rules(released) == before
