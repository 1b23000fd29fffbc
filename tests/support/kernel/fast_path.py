# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client, a server and a NAT host with the fast path, in network namespaces of a VM."""

from __future__ import annotations

from collections.abc import Iterator

from lab import ROOT
from lab.account import FLOATING_ADDRESS
from lab.pc.nat_host import ADDRESS, ELASTIC_IP, GATEWAY, SERVICE_ADDRESS, SERVICE_MARK, NatHost
from tests.support.kernel.client_and_server import LINKED

SECONDS = 300.0  # a PC on a busy machine is slow
SHARED, SERVICES = "fast", "services-fast"  # an interface that moves; an Elastic IP that comes to the host's own one
PROGRAM = "/tmp/fast_path.py"
TEXT = (ROOT / "tests/kernel/in_pc/fast_path.py").read_text()
ROUTER = "sh /etc/evernat/evernat-router"
GIVEN_UP = "/run/evernat-fast-path.given-up"
# $kind, $mac: the pair's. in_host: in the host's network, with the router's $files in their place.
BEGIN = f"""
in_client() {{ ip netns exec client python3 {PROGRAM} "$@"; }}
in_host() {{ ip netns exec host sh -euc "mount --bind $files /etc/evernat; $*"; }}
slow() {{ in_host nft list counter ip evernat_fast slow | sed -n 's/.*packets \\([0-9]*\\) .*/\\1/p'; }}
"""
# As in a VPC, all that the host forwards comes and leaves by one link.
ONE_LINK = f"""
for each in client host vpc server; do ip netns add $each; ip -n $each link set lo up; done
{LINKED}
in_host "{ROUTER} apply; {ROUTER} check"
(ip netns exec server python3 {PROGRAM} serve >/tmp/echo &) 2>/dev/null
until [ -s /tmp/echo ]; do sleep 0.2; done
"""
# What EC2 and the agent do as the interface comes, or the Elastic IP.
PLUG = f"""
ip link add eni address $mac netns host type veth peer name host netns vpc
ip -n vpc address add {GATEWAY}/24 dev host
ip -n vpc link set host up
if [ $kind = {SHARED} ]; then
    ip -n vpc route add default via {FLOATING_ADDRESS} dev host table 7
    ip -n host address add {FLOATING_ADDRESS}/32 dev eni
    ip -n host link set eni up
    ip -n host route add {GATEWAY} dev eni
    ip -n host route add default via {GATEWAY} dev eni
    ip -n host rule show priority 90 | grep -q . || ip -n host rule add priority 90 lookup main
else
    ip -n vpc route add default via {ADDRESS} dev host table 7
    ip -n host address add {ADDRESS}/24 dev eni
    ip -n host link set eni up
    ip -n host route add default via {GATEWAY}
    in_host python3 {PROGRAM} configure $mac {SERVICE_ADDRESS} {GATEWAY} {SERVICE_MARK} {ELASTIC_IP}
fi
in_host {ROUTER} fast-path
"""


class Fast:
    """A host with the fast path, for a kind of pair, between a client and a server."""

    def __init__(self, host: NatHost, kind: str, files: str) -> None:
        self._pc = host.pc
        self._begin = f"kind={kind} files={files} mac={host.parameters['mac_address']}\n{BEGIN}"

    def run(self, script: str) -> str:
        done = self._pc.run(["sh", "-euc", self._begin + script], timeout=SECONDS)
        assert done.returncode == 0, done.stdout + done.stderr
        return str(done.stdout)


def connected(host: NatHost, made: Fast) -> Iterator[Fast]:
    """Create the namespaces for a fixture, and delete them afterwards."""
    host.pc.run(["sh", "-c", f'printf %s "$1" >{PROGRAM}', "sh", TEXT])
    try:
        made.run(ONE_LINK + PLUG)
        yield made
    finally:
        host.shell(f"ip netns pids server | xargs -r kill || true; rm -f /tmp/echo {GIVEN_UP}")
        host.shell("for each in client host vpc server; do ip netns delete $each; done")
