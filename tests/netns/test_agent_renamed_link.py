# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the agent while a real kernel renames the ENI's link from `eth0` to `ens6`, as udev does."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator

import pytest

from lab.vpc import namespaces
from tests.support.netns.agent_world import PRIVATE_IP, ROOT

LIBRARY = ROOT / "agent"
MAC = "02:00:00:00:00:01"
SPACE = f"evernat-renamed-{os.getpid()}"
ROUNDS = 100
RULES = f"""
table ip nat {{
  chain after {{
    type nat hook postrouting priority srcnat; policy accept;
    snat to {PRIVATE_IP}
  }}
}}
"""
# In a process of its own, as an agent is: a link comes, is configured at once, and is renamed meanwhile.
PROGRAM = """
import json, random, subprocess, sys, threading, time
from evernat.kernel import netconfig
settings, rounds = json.loads(sys.argv[1]), int(sys.argv[2])
wanted = netconfig.LinkConfig(**settings)
batch = subprocess.Popen(["ip", "-batch", "-"], stdin=subprocess.PIPE, text=True)
def ip(line):
    batch.stdin.write(line + "\\n")
    batch.stdin.flush()
def until(holds):
    end = time.monotonic() + 5
    while not holds():
        if time.monotonic() > end:
            raise SystemExit("the kernel did not do it within 5 s")
def name():
    with netconfig.Netlink() as kernel:
        link = netconfig.find_link(wanted.mac, kernel.links())
    return link and link.name
chance, failed = random.Random(1), []
for number in range(rounds):
    ip(f"link add far type veth peer name eth0 address {wanted.mac}")
    until(lambda: name() == "eth0")
    ip("link set far up")
    threading.Timer(chance.uniform(0, 0.005), ip, ["link set eth0 name ens6"]).start()
    try:
        netconfig.prepare(wanted)
        netconfig.configure(wanted)
        netconfig.read_view(wanted)  # a monitor
        until(lambda: name() == "ens6")
        netconfig.configure(wanted)  # a repair, where the rename came last
        failed += [f"{number}: {found}" for found in netconfig.faults(netconfig.read_view(wanted), wanted)]
        with netconfig.Netlink() as kernel:
            links = [rule.link for rule in kernel.rules() if rule.table == wanted.table]
        failed += [f"{number}: rules {links}"] if links != [None, "ens6"] else []
        netconfig.tear_down(wanted)
    except Exception as error:
        failed.append(f"{number}: {error!r}")
        until(lambda: name() == "ens6")
    ip("link del far")
    until(lambda: name() is None)
print(json.dumps(failed))
"""


@pytest.fixture
def space() -> Iterator[str]:
    namespaces.create([SPACE])
    try:
        namespaces.ip(SPACE, ["link set lo up"])
        namespaces.nft(SPACE, RULES)
        namespaces.sysctl(SPACE, {"ipv4/ip_forward": 1})
        yield SPACE
    finally:
        namespaces.delete([SPACE])


def test_no_rename_fails_a_start_a_monitor_or_a_stop(space: str) -> None:
    settings = {
        "mac": MAC,
        "ip": PRIVATE_IP,
        "subnet": ("10.0.1.0", 24),
        "gateway": None,
        "table": 100,
        "priority": 100,
    }
    command = ["ip", "netns", "exec", space, sys.executable, "-c", PROGRAM, json.dumps(settings), str(ROUNDS)]
    done = subprocess.run(
        command, env={**os.environ, "PYTHONPATH": str(LIBRARY)}, capture_output=True, text=True, timeout=120
    )
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout) == []
