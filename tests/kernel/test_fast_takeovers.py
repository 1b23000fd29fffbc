# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that all connections, including idle ones, survive failovers with the fast path enabled.

Both hosts are network namespaces in one VM, because the lab machines' kernel lacks the fast path. Each has the role's
rules, conntrackd and the watcher.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.account import FLOATING_ADDRESS
from lab.pc import disk
from lab.pc.nat_host import ADDRESS, GATEWAY, PEER, NatHost
from tests.support.kernel.client_and_server import LINKED

TAKEOVERS = 12  # in a row
SECONDS = 60.0  # for each: a PC on a busy machine is slow
SETUP_SECONDS = 300.0
FOLDER = "/tmp/takeovers"
HOSTS = {"nat-a": (ADDRESS, PEER), "nat-b": (PEER, ADDRESS)}
# As in a VPC, all that a host forwards comes and leaves by one link, and a packet for the interface finds it anywhere.
VPC = f"""
for each in client vpc server nat-a nat-b; do ip netns add $each; ip -n $each link set lo up; done
ip -n vpc link add subnet type bridge
ip -n vpc address add {GATEWAY}/24 dev subnet
ip -n vpc link set subnet up
{LINKED}
ip -n vpc route add default via {FLOATING_ADDRESS} dev subnet table 7
ip link add eni address $MAC netns vpc type veth peer name port netns vpc
ip -n vpc link set port master subnet up
"""
# $1: a host, $2: its address, $3: the other one's. Its files are the ones that the roles wrote, with these addresses.
HOST = f"""
own={FOLDER}/$1
mkdir -p $own/run/netns $own/lib $own/bin /var/lib/evernat
cp -r {disk.OTHER}/fast $own/evernat
cp -r /etc/conntrackd $own
sed -i 's/{ADDRESS}/OWN/g; s/{PEER}/OTHER/g' $own/evernat/* $own/conntrackd/*
sed -i "s/OWN/$2/g; s/OTHER/$3/g" $own/evernat/* $own/conntrackd/*
ln -s /bin/true $own/bin/attrd_updater
# A VPC maps each address to its ENI. On a bridge, either link could claim the other's address through ARP.
ip netns exec $1 sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
ip -n $1 link add ens5 type veth peer name $1 netns vpc
ip -n vpc link set $1 master subnet up
ip -n $1 address add $2/24 dev ens5
ip -n $1 link set ens5 up
ip -n $1 route add default via {GATEWAY}
"""
# In the host's network: puts its files in their places, and becomes the host.
ENTER = f"""
own={FOLDER}/$1
export PATH=$own/bin:$PATH
mount --rbind /run/netns $own/run/netns
mount --bind $own/lib /var/lib/evernat
mount --bind $own/evernat /etc/evernat
mount --bind $own/evernat/evernat-router /usr/local/sbin/evernat-router
mount --bind $own/conntrackd /etc/conntrackd
mount --rbind $own/run /run
evernat-router apply
conntrackd -d >&2
exec python3 {FOLDER}/nat_host.py
"""
SOURCES = {"enter": ENTER, **{file.name: file.read_text() for file in (Path(__file__).parent / "in_pc").iterdir()}}


@pytest.fixture
def pc(host: NatHost) -> Iterator[NatHost]:
    """A PC with the networks of both hosts and of what is around them."""

    def run(*argv: str) -> None:
        done = host.pc.run(argv, timeout=SETUP_SECONDS)
        assert done.returncode == 0, done.stderr

    try:
        run("mkdir", FOLDER)
        for name, text in SOURCES.items():
            run("sh", "-c", 'printf %s "$1" >"$2"', "sh", text, f"{FOLDER}/{name}")
        run("sh", "-euc", f"MAC={host.parameters['mac_address']}\n{VPC}")
        for name, addresses in HOSTS.items():
            run("sh", "-euc", HOST, "sh", name, *addresses)
        yield host
    finally:
        end = "for each in client server nat-a nat-b; do ip netns pids $each | xargs -r kill -9 || true; done"
        host.shell(f"{end}; for each in client vpc server nat-a nat-b; do ip netns delete $each; done; rm -r {FOLDER}")


def test_every_connection_lives_on(pc: NatHost) -> None:
    given = {
        **pc.parameters,
        "endpoint": f"http://{GATEWAY}",
        "data_path": "/usr/local/sbin/evernat-router",
        "replication": "true",
        "hosts": f"{ADDRESS},{PEER}",
        "interval_ms": "1000",
    }
    parameters = {f"OCF_RESKEY_{name}": value for name, value in given.items()}
    played = pc.pc.run(["python3", f"{FOLDER}/takeovers.py", str(TAKEOVERS)], parameters, (TAKEOVERS + 3) * SECONDS)
    assert played.returncode == 0, played.stdout + played.stderr
