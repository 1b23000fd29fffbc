# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test start, stop and inspection against the real kernel. A user namespace provides the privileges."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.support.node.fixtures import LIBRARY

OWN_NETWORK = ("unshare", "--map-root-user", "--net")
BLACKHOLE = "blackhole default proto kernel metric 9999"
FROM_ADDRESS = "90: from 10.0.1.100 lookup 100 proto kernel"
HOW: dict[str, Any] = {
    "capture_output": True,
    "text": True,
    "timeout": 300,
    "env": {**os.environ, "PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin"},
}


def need(what: str, *argv: str) -> None:
    tried = subprocess.run(["env", *OWN_NETWORK, *argv], check=False, **HOW)
    if tried.returncode:
        pytest.skip(f"this user can't make a network namespace with {what}: {tried.stderr.strip()}")


def told_by(program: str, *arguments: str) -> dict[str, Any]:
    need("links", "ip", "link", "add", "type", "veth")
    steps = [sys.executable, str(Path(__file__).with_name(program)), str(LIBRARY), *arguments]
    done = subprocess.run([*OWN_NETWORK, *steps], check=False, **HOW)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def played(kind: str) -> dict[str, Any]:
    told = told_by("link_steps.py", kind)
    assert (told["again"], told["changed"], told["is_gone"]) == (told["serves"], [True, False], [False, True])
    assert [told["prepared"][key] for key in ("routes", "rules", "is_stopped")] == [[BLACKHOLE], [FROM_ADDRESS], True]
    assert [told[step]["is_stopped"] for step in ("serves", "stopped")] == [False, True]
    assert told["serves"]["switches"] == {"forwarding": 1, "rp_filter": 2, "send_redirects": 0}
    assert told["plain"] == [True] * 2 + [False] * 6
    return told


def test_a_shared_interface() -> None:
    told = played("shared")
    serves, stopped = told["serves"], told["stopped"]
    assert (serves["link"], serves["addresses"]) == ([True, 9001, "default"], ["10.0.1.100/32"])
    assert serves["routes"] == [
        "default via 10.0.1.1 dev ens6 proto kernel src 10.0.1.100 onlink mtu 1500",
        BLACKHOLE,
        "10.0.1.0/24 dev ens6 proto kernel scope link src 10.0.1.100",
    ]
    assert serves["rules"] == [FROM_ADDRESS, "90: from all iif ens6 lookup 100 proto kernel"]
    assert serves["faults"] == told["missing"] == ["no SNAT rule to 10.0.1.100"]  # which the role router makes
    assert (stopped["link"][0], stopped["addresses"]) == (False, [])
    assert (stopped["routes"], stopped["rules"]) == ([BLACKHOLE], serves["rules"])


def test_a_hosts_own_interface_stays_up() -> None:
    told = played("own")
    serves, stopped = told["serves"], told["stopped"]
    assert (serves["link"], serves["addresses"]) == ([True, 9001, "7"], ["169.254.69.69/32", "10.0.1.100/32"])
    assert serves["rules"] == [FROM_ADDRESS, "90: from all fwmark 0x7/0xff lookup 100 proto kernel"]
    assert serves["faults"] == ["no SNAT rule to 198.51.100.7"]
    assert (stopped["link"], stopped["addresses"]) == ([True, 9001, "default"], ["169.254.69.69/32"])
    assert (stopped["routes"], stopped["rules"]) == (serves["routes"], [FROM_ADDRESS])


def test_a_simulated_client_connection_and_its_obstacles() -> None:
    need("rules and a TUN device", "sh", "-c", "nft add table ip tried && ip tuntap add mode tun")
    told = told_by("filter_steps.py")
    assert told["stages"] == ["untranslated", "unanswered", "passed", "reply dropped", "stayed"]
    others = ["inet other input", "inet other inner"]
    assert told["droppers"] == [[], others, ["ip strict early", *others]]
    assert (told["links"], told["rules"]) == (["ens6", ""], ["7: from 10.0.2.0/24 blackhole"])
    assert (told["snat"], told["counted"]) == ([True, False], {"left": 2})
    assert ("10.0.1.100 192.0.2.20" in told["ends"], told["clients"]) == (True, ["10.0.1.100"])


def test_conntrack_entries_of_both_families_are_read_separately() -> None:
    need("IPv6 rules", "nft", "add table inet t; add chain inet t c { type nat hook postrouting priority 100; }")
    result = told_by("conntrack_steps.py")
    flows = [[17, "::1", "::1", 4000, 9], [17, "::1", "fd00::1", 9, 5000]]
    assert result["events"] == [[["127.0.0.1"] * 2], [["::1"] * 2]]
    assert (result["flows"], result["lookups"]) == (flows, [flows, flows, None])
    assert result["echo"] == [[58, "::1", "::1", 77, 77]] * 2
