# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the egress filter together with the fast path. The daemon runs under the role's systemd unit."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

import pytest

from lab import ROOT
from lab.hosts.wait import wait_until
from lab.pc import disk
from lab.pc.nat_host import NatHost
from tests.support.kernel.client_and_server import SERVER
from tests.support.kernel.fast_path import ROUTER, SECONDS, SERVICES, SHARED, Fast, connected
from tests.support.netns.egress_cases import CASES, curl, outcome
from tests.support.netns.egress_servers import DOWNLOAD_BYTES, GOOD, NETWORK, RESOLVER

FOLDER, RESOLVING, UNIT = "/run/egress-test", "/etc/netns/client", "/run/systemd/system/evernat-egress.service"
MODULES = ("tests/support/netns/egress_cases.py", "tests/support/netns/egress_servers.py")
CLIENT = "tests/kernel/in_pc/egress_client.py"
START = f"""
ip -n server route add local {NETWORK} dev lo
ip -n vpc route add {NETWORK} via {SERVER}
for each in client server; do ip -n $each link set eth0 gso_max_segs 1; done
ip netns exec server python3 {FOLDER}/tests/support/netns/egress_servers.py {FOLDER} >{FOLDER}/servers 2>&1 &
until [ -s {FOLDER}/servers ]; do sleep 0.2; done
mkdir -p {RESOLVING}
echo nameserver {RESOLVER} >{RESOLVING}/resolv.conf
echo hosts: dns >{RESOLVING}/nsswitch.conf
cat $files/evernat-egress.service - >{UNIT} <<END
[Service]
NetworkNamespacePath=/run/netns/host
BindReadOnlyPaths=$files:/etc/evernat
BindReadOnlyPaths={RESOLVING}/resolv.conf:/etc/resolv.conf {RESOLVING}/nsswitch.conf:/etc/nsswitch.conf
Environment=SSL_CERT_FILE={FOLDER}/ca.pem
TimeoutStartSec={SECONDS}
END
systemctl daemon-reload
systemctl start evernat-egress
"""
STOP = f"""
systemctl stop evernat-egress || true
ip netns pids client | xargs -r kill
rm -rf {FOLDER} {RESOLVING} {UNIT}
"""


@pytest.fixture(scope="module", params=[SHARED, SERVICES])
def network(host: NatHost, request: pytest.FixtureRequest) -> Iterator[Fast]:
    host.shell(f"mkdir {FOLDER}; cp -r {disk.OTHER}/{request.param}-enforce {FOLDER}/files")
    host.shell(f"mkdir -p {FOLDER}/tests/support/netns")
    for source, target in (*zip(MODULES, MODULES), (CLIENT, "egress_client.py")):
        host.shell(f"printf %s {shlex.quote((ROOT / source).read_text())} >{FOLDER}/{target}")
    yield from connected(host, Fast(host, request.param, f"{FOLDER}/files"))


@pytest.fixture(scope="module")
def fast(network: Fast) -> Iterator[Fast]:
    try:
        network.run(START)
        yield network
    finally:
        network.run(STOP)


def set_mode(fast: Fast, mode: str) -> None:
    fast.run(f'cp -r {disk.OTHER}/$kind-{mode}/. $files; in_host "{ROUTER} apply; {ROUTER} check"')


def wait_for_output(fast: Fast, script: str, expected: str) -> None:
    def output() -> str:
        return fast.run(script).strip()

    wait_until(f"`{script}` prints {expected}", lambda: output() == expected, SECONDS, output, interval=1.0)


def test_the_25_cases(host: NatHost, fast: Fast) -> None:
    """Debian 12's curl lacks HTTP/3, which three cases need."""
    is_debian_12 = fast.run("cat /etc/debian_version").startswith("12")
    cases = [case for case in CASES if not (case.http3 and is_debian_12)]
    outcomes = {}
    for case in cases:
        done = host.pc.run(["ip", "netns", "exec", "client", *case.argv], timeout=SECONDS)
        outcomes[case.title] = outcome(done.returncode, done.stderr)
    assert outcomes == {case.title: case.expected for case in cases}


def test_an_accepted_download_skips_the_rules(fast: Fast) -> None:
    def slow_bytes() -> int:
        return int(re.findall(r"bytes (\d+)", fast.run("in_host nft list counter ip evernat_fast slow"))[0])

    before, download = slow_bytes(), shlex.join(curl("https://api.example/download"))
    assert int(fast.run(f"ip netns exec client {download} | wc -c")) == DOWNLOAD_BYTES
    assert 0 < slow_bytes() - before < DOWNLOAD_BYTES / 20


def test_offloaded_connections_are_tagged_and_can_be_revoked(fast: Fast) -> None:
    delete = f"in_host conntrack -D -d {GOOD}"
    # The mark of a connection with a name has at least seven digits.
    offloaded = f"in_host conntrack -L -d {GOOD} | grep -E 'OFFLOAD.* mark=[0-9]{{7}}' | wc -l"
    state = f"tail -n 1 {FOLDER}/client"
    set_mode(fast, "monitor")
    fast.run(f"""
        {delete} || true
        ip netns exec client python3 {FOLDER}/egress_client.py api.example neighbor.example >{FOLDER}/client 2>&1 &
    """)
    wait_for_output(fast, state, "open: api.example neighbor.example")
    wait_for_output(fast, offloaded, "2")

    set_mode(fast, "enforce")
    wait_for_output(fast, state, "open: api.example")
    wait_for_output(fast, offloaded, "1")

    fast.run(delete)
    wait_for_output(fast, state, "open:")
