# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test behavior that requires Debian's kernel and udev: the features that the roles depend on, and hot-plugging."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from lab.account import FLOATING_ADDRESS
from lab.pc import disk
from lab.pc.nat_host import SERVICE_ADDRESS, SERVICE_MARK, NatHost

PLUGS = 20
ROUTER = "/usr/local/sbin/evernat-router"
CLIENT, GATEWAY, SERVER = "10.0.2.5", "10.0.2.1", "192.0.2.10"
CLIENT_BESIDE = f"""
ip netns add client
ip link add clients type veth peer name eth0 netns client
ip address add {GATEWAY}/24 dev clients
ip -n client address add {CLIENT}/24 dev eth0
ip link set clients up
ip -n client link set eth0 up
"""


def test_the_roles_find_all_that_they_use(host: NatHost) -> None:
    """Their units were started at boot, and load rules and switches on a kernel that had no module of it yet."""
    assert host.shell("systemctl is-system-running --wait || systemctl --failed").stdout == "running\n"
    units = "systemctl list-unit-files --plain --no-legend --state=enabled 'evernat-*.service' conntrackd.service"
    enabled = [line.split()[0] for line in host.shell(units).stdout.splitlines()]
    assert {"evernat-router.service", "conntrackd.service"} <= set(enabled)
    assert set(host.pc.run(["systemctl", "is-active", *enabled]).stdout.split()) == {"active"}
    check = host.pc.run([ROUTER, "check"])
    assert (check.returncode, check.stdout) == (0, "")
    # `check` forgives a kernel that lacks one of those with a dash.
    switches = host.shell("sed -nE 's/^-?([a-z0-9._]+) = (.*)/\\1 \\2/p' /etc/sysctl.d/60-evernat.conf").stdout
    wanted = dict(line.split() for line in switches.splitlines())
    assert "net.netfilter.nf_conntrack_max" in wanted
    found = host.pc.run(["sysctl", *wanted])
    assert found.stderr == ""
    assert dict(line.split(" = ") for line in found.stdout.splitlines()) == wanted


@pytest.mark.parametrize(
    "before",
    [
        "true",  # as the boot has left it
        "systemctl restart evernat-router",
        # The module is there, with its own switch, and nobody listens.
        "systemctl stop conntrackd; sysctl -q net.netfilter.nf_conntrack_events=2; evernat-router apply",
    ],
)
def test_a_short_connection_has_one_event(host: NatHost, before: str) -> None:
    """Each further one would cost conntrackd as much again, on both hosts."""
    try:
        made = host.shell(f"{before}\n{CLIENT_BESIDE}")
        assert made.returncode == 0, made.stderr
        assert len(events(host, "", "", GATEWAY)) == 1
    finally:
        # Without the link, its conntrack entries are stale, and the next test's `apply` would report them.
        host.shell("ip link delete clients; ip netns delete client; conntrack --flush; systemctl start conntrackd")


def test_the_other_firewall_loads_as_well(host: NatHost) -> None:
    other = f"{disk.OTHER}/nftables"
    done = host.shell(f"cp {other}/nftables.rules /etc/evernat && sh {other}/evernat-router apply")
    assert (done.returncode, done.stderr) == (0, "")
    check = host.pc.run(["sh", f"{other}/evernat-router", "check"])
    assert (check.returncode, check.stdout) == (0, "")
    host.shell("nft delete table ip evernat")


# A host of a pair with other rules, between a client and a server. What its agent adds is written here.
ROUTER_BETWEEN = f"""set -e
for each in client router server; do ip netns add $each; ip -n $each link set lo up; done
ip link add eth0 netns client type veth peer name clients netns router
ip link add eth0 netns server type veth peer name eni address {{mac}} netns router
ip -n client address add {CLIENT}/24 dev eth0
ip -n server address add {SERVER}/24 dev eth0
ip -n router address add {GATEWAY}/24 dev clients
for each in clients eni; do ip -n router link set $each up; done
for each in client server; do ip -n $each link set eth0 up; done
ip -n client route add default via {GATEWAY}
for each in {SERVICE_ADDRESS} {FLOATING_ADDRESS}; do
    ip -n router address add $each/32 dev eni
    ip -n server route add $each dev eth0
done
ip -n router route add {SERVER} dev eni
ip -n router rule add priority 99 fwmark {SERVICE_MARK}/0xff lookup main
ip -n router rule add priority 99 fwmark 0x45/0xff lookup main
ip netns exec router sh -euc '
    mount -t tmpfs none /run
    mount --bind {disk.OTHER}/{{rules}} /etc/evernat
    sh /etc/evernat/evernat-router apply
'
"""


@contextmanager
def router_between(host: NatHost, rules: str) -> Iterator[None]:
    made = host.shell(ROUTER_BETWEEN.format(mac=host.parameters["mac_address"], rules=rules))
    try:
        assert made.returncode == 0, made.stderr
        yield
    finally:
        host.shell("for each in client router server; do ip netns delete $each; done")


# Nobody listens there: the server's kernel says so with an ICMP error, which has the client's packet inside.
ASK = f"""
import socket
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asking:
    asking.settimeout(10)
    asking.connect(("{SERVER}", 9))
    asking.send(b"?")
    try:
        print(asking.recv(1))
    except ConnectionRefusedError:
        print("refused")
"""


def test_in_two_zones_a_client_gets_the_errors_about_its_packets(host: NatHost) -> None:
    with router_between(host, "services"):
        done = host.pc.run(["ip", "netns", "exec", "client", "python3", "-c", ASK])
        assert (done.returncode, done.stdout) == (0, "refused\n"), done.stderr


# The interface was detached, and attached again: what hung on its link is gone.
LINK_ANEW = f"""
mount --bind {disk.OTHER}/services /etc/evernat
check() {{ sh /etc/evernat/evernat-router check; }}
check
tc qdisc del dev eni clsact
check || sh /etc/evernat/evernat-router apply
check
# Another tool's filter doesn't count.
tc filter add dev eni ingress protocol ip prio 11 u32 match ip protocol 1 0xff action nat ingress 192.0.2.1/32 192.0.2.2
check
"""


def test_in_two_zones_the_link_s_filter_is_missed_and_made_again(host: NatHost) -> None:
    with router_between(host, "services"):
        done = host.pc.run(["ip", "netns", "exec", "router", "sh", "-euc", LINK_ANEW])
        expected = "missing: the filter of eni that exchanges addresses\n"
        assert (done.returncode, done.stdout) == (0, expected), done.stderr


# $1: what runs a command on the host that tracks the connection, $2: the same for the server, $3: its address.
EVENTS = f"""
heard=$(mktemp)
# Sockets that listen to groups of netfilter's messages.
listeners() {{ $1 awk '$2 == 12 && $4 ~ /[1-9a-f]/ {{ found++ }} END {{ print found + 0 }}' /proc/net/netlink; }}
before=$(listeners "$1")
$1 conntrack --event --orig-src {CLIENT} >"$heard" 2>/dev/null &
listener=$!
until [ "$(listeners "$1")" -gt "$before" ]; do sleep 0.2; done
$2 python3 -c '
import socket, sys
with socket.create_server((sys.argv[1], 80)) as server:
    print("ready", flush=True)
    client = server.accept()[0]
    client.recv(1)
    client.close()' "$3" >"$heard.server" &
server=$!
until [ -s "$heard.server" ]; do sleep 0.2; done
ip netns exec client python3 -c '
import socket, sys
with socket.create_connection((sys.argv[1], 80), timeout=30) as client:
    client.send(b"?")
    client.recv(1)' "$3"
wait $server
sleep 1
kill $listener
cat "$heard"
rm "$heard" "$heard.server"
"""


def events(host: NatHost, router: str, server: str, address: str) -> list[str]:
    """What the kernel tells conntrackd of one short connection, until it forgets it."""
    done = host.pc.run(["sh", "-euc", EVENTS, "sh", router, server, address], timeout=120)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


@pytest.mark.parametrize("rules", ["nftables", "services"])
def test_other_rules_emit_one_event_for_a_short_connection(host: NatHost, rules: str) -> None:
    with router_between(host, rules):
        assert len(events(host, "ip netns exec router", "ip netns exec server", SERVER)) == 1


def test_no_start_fails_while_the_interface_is_plugged_in(host: NatHost) -> None:
    """udev renames the link some milliseconds after it came, which is when the agent configures it."""
    wrong = []
    for number in range(1, PLUGS + 1):
        for action in ("start", "monitor", "stop"):
            done = host.agent(action)
            if done.returncode:
                wrong.append(f"plug {number}, {action}: {done.returncode} {done.stderr.strip()}")
    assert wrong == []
