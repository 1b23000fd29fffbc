# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the life cycle of NAT64 on a running single-AZ cluster with Elastic IP failover. The tests are sequential steps.

One set of IPv4 connections stays open from the first step until NAT64 is disabled again.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

import pytest

from lab import netns
from lab.benchmark.replacements import terminate
from lab.cluster import wait_for
from lab.lab import CHECK_IP_NAME, QUICK_DELAYS, LabSettings
from lab.services import harmed
from lab.topologies import ELASTIC_IP, Cluster, deploy
from lab.vpc import dns64, ipv6_link, namespaces
from lab.vpc.fabric import GATEWAY_ADDRESS, METADATA_ADDRESS, SERVER_ADDRESSES
from lab.vpc.rules import EVERYWHERE, INTERNET_DEVICE
from lab.vpc.traffic import Traffic
from plugins.module_utils._traffic.protocol import ECHO_PORT
from tests.support.e2e.egress_sites import SECONDS, sites
from tests.support.e2e.names import lab_name
from tests.support.e2e.two_clients import ALL_OF_FEW, FEW, SILENCE
from tests.support.netns import egress_servers
from tests.support.netns.egress_cases import REACHED, REFUSED, outcome

pytestmark = pytest.mark.usefixtures("ipv4_connections")

UNIT = "evernat-nat64.service"
IPV4_CLIENT, IPV6_CLIENT = BOTH = ("client", "client6")
LISTED, OF_GROUP, UNLISTED = "api.example", "a.files.example", "neighbor.example"
SERVER = dns64.synthesize(SERVER_ADDRESSES[0])
LOAD = replace(FEW, maximum=7200.0)
SMALL_MTU, HEADER_GROWTH, IPV6_MTU = 1300, 20, 24  # bytes, bytes, and a socket option that Python has no name for


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    settings = LabSettings(lab_name("nat64"), delays=replace(QUICK_DELAYS, association=1.0, route=1.0), ipv6=True)
    with deploy(ELASTIC_IP, settings) as deployed, sites(deployed.lab):
        deployed.lab.fabric.names.update(egress_servers.ADDRESSES)
        deployed.wait_settled()
        yield deployed


@pytest.fixture(scope="module")
def ipv4_connections(cluster: Cluster) -> Iterator[Traffic]:
    """The long-lived IPv4 traffic. Its servers also answer the other clients."""
    with Traffic(cluster.lab.fabric, cluster.lab.state / "ipv4.jsonl", settings=LOAD) as traffic:
        traffic.start(time.monotonic() + SECONDS)
        traffic.wait_until_established(time.monotonic() + SECONDS)
        yield traffic


def assert_connections_survive(cluster: Cluster, action: Callable[[], object], lossless: tuple[str, ...]) -> None:
    """Run an action under the traffic of both clients. Those in `lossless` must not lose a packet."""
    seen = cluster.observe(action, dict.fromkeys(BOTH, replace(LOAD, serve=False)))
    assert all(each.has_all_connections() for each in seen.values()), seen
    assert not set(harmed(seen)) & set(lossless), seen


def apply(cluster: Cluster, clients: tuple[str, ...], **variables: Any) -> None:
    """Run `site` with changed variables. The clients must not lose a packet, and the active node must stay."""
    active = cluster.active
    cluster.pair.set_variables(variables)
    loads = dict.fromkeys(clients, replace(LOAD, serve=False))
    assert harmed(cluster.observe(lambda: cluster.pair.playbook("site"), loads)) == {}
    assert cluster.active == active


def run(cluster: Cluster, command: str, client: str = IPV6_CLIENT) -> subprocess.CompletedProcess[str]:
    argv = ["ip", "netns", "exec", cluster.lab.fabric.namespace(client), *command.split()]
    return subprocess.run(argv, capture_output=True, text=True, timeout=SECONDS, check=False)


def curl(cluster: Cluster, arguments: str, client: str = IPV6_CLIENT) -> subprocess.CompletedProcess[str]:
    return run(cluster, f"curl -q -gfsS --noproxy * -m 30 --cacert {cluster.lab.state}/ca/ca.crt {arguments}", client)


def fetch(cluster: Cluster, *names: str) -> list[str]:
    return [outcome(done.returncode, done.stderr) for done in (curl(cluster, f"https://{name}") for name in names)]


@contextmanager
def connect(cluster: Cluster, kind: int, address: tuple[str, int], seconds: float = SECONDS) -> Iterator[socket.socket]:
    with netns.enter(cluster.lab.fabric.namespace(IPV6_CLIENT), lambda: socket.socket(socket.AF_INET6, kind)) as made:
        made.settimeout(seconds)
        made.connect(address)
        yield made


def wait_for_output(cluster: Cluster, node: str, command: str, text: str) -> None:
    def output() -> str:
        return cluster.pair.run(node, *command.split(), check=False)

    wait_for(f"`{command}` prints {text}", lambda: text in output(), SECONDS, output)


def translator_pid(cluster: Cluster, node: str) -> str:
    return cluster.pair.run(node, "systemctl", "show", "--value", "--property=MainPID", UNIT).strip()


def assert_no_trace_of_nat64(cluster: Cluster) -> None:
    assert dns64.PREFIX not in cluster.routes()
    snapshot = cluster.lab.aws.snapshot()
    assert not [each for each in snapshot.interfaces.values() if each.ipv6_addresses and each.attachment.device_index]
    assert "::" not in str([group.ingress for group in snapshot.security_groups.values()])
    script = """
        nft list ruleset; ip link; ip rule; ip -6 rule; ip -6 route show table all; ps -eo comm; dpkg-query -W
        ls -R /etc/evernat /etc/systemd /etc/sysctl.d /usr/local/sbin; grep -H 1 /proc/sys/net/ipv6/conf/all/forwarding
    """
    signs = ("nat64", "tayga", "64:ff9b", "fd64:", ipv6_link.GATEWAY, "forwarding:1")
    for node in cluster.lab.pair():
        lines = cluster.pair.run(node, "sh", "-c", script, check=False).splitlines()
        assert [line for line in lines if any(sign in line for sign in signs)] == []
        assert cluster.said(node)["nat64"] is None


def test_check_mode_does_not_enable_nat64(cluster: Cluster) -> None:
    assert cluster.pair.playbook("site", "--check", "-e", "provision_nat64=true").changed_tasks()
    assert_no_trace_of_nat64(cluster)


def test_enabling_adds_one_route(cluster: Cluster) -> None:
    before = cluster.routes()
    apply(cluster, (IPV4_CLIENT,), provision_nat64=True)
    assert cluster.routes() == {**before, dns64.PREFIX: before[EVERYWHERE]}


def test_curl_ping_and_udp(cluster: Cluster) -> None:
    (elastic_ip,) = cluster.lab.aws.snapshot().interfaces[cluster.routes()[EVERYWHERE]].public_ips.values()
    assert curl(cluster, f"https://{CHECK_IP_NAME}").stdout.strip() == elastic_ip
    assert len(curl(cluster, f"https://{LISTED}/download").stdout) == egress_servers.DOWNLOAD_BYTES
    assert " 3 received" in run(cluster, f"ping -6 -n -c 3 -i 0.2 -W 10 {LISTED}").stdout
    with connect(cluster, socket.SOCK_DGRAM, (SERVER, ECHO_PORT)) as client:
        for data in (b"small", os.urandom(4000)):  # the second one is fragmented
            client.send(data)
            assert client.recv(5000).startswith(data + elastic_ip.encode())


def test_a_large_transfer_discovers_a_smaller_mtu(cluster: Cluster) -> None:
    """The internet gateway reports the MTU, because it does not translate the ICMP errors of other routers."""
    router, data = cluster.lab.fabric.vpc_netns, os.urandom(20_000_000)
    rule = f"type filter hook output priority raw; icmp type destination-unreachable ip saddr set {GATEWAY_ADDRESS};"
    namespaces.nft(router, f"table ip mtu {{ chain errors {{ {rule} }}; }}")
    namespaces.ip(router, [f"link set {INTERNET_DEVICE} mtu {SMALL_MTU}"])
    try:
        with connect(cluster, socket.SOCK_STREAM, (SERVER, ECHO_PORT)) as client, ThreadPoolExecutor(1) as sender:
            sender.submit(client.sendall, data)
            with client.makefile("rb") as echoed:
                is_intact = echoed.read(len(data)) == data
            assert is_intact
            assert client.getsockopt(socket.IPPROTO_IPV6, IPV6_MTU) == SMALL_MTU + HEADER_GROWTH
    finally:
        namespaces.ip(router, [f"link set {INTERNET_DEVICE} mtu 1500"])
        namespaces.nft(router, "delete table ip mtu")


def test_the_prefix_reaches_neither_the_nodes_nor_their_metadata(cluster: Cluster) -> None:
    interfaces = cluster.lab.aws.snapshot().interfaces.values()
    for address, port in [(METADATA_ADDRESS, 80), *((each.private_ips[0], 22) for each in interfaces)]:
        target = (dns64.synthesize(address), port)
        with (
            pytest.raises(OSError, match=r"timed out|unreachable|denied"),
            connect(cluster, socket.SOCK_STREAM, target, 1.5),
        ):
            pass


def test_a_primary_eni_keeps_its_ipv6_configuration(cluster: Cluster) -> None:
    """With forwarding, the kernel ignores router advertisements. The image relies on systemd-networkd instead."""
    lab, node = cluster.lab, cluster.standby
    primary = lab.aws.snapshot().instances[node].interfaces[0].id
    (address,) = lab.ec2.assign_ipv6_addresses(NetworkInterfaceId=primary, Ipv6AddressCount=1)["AssignedIpv6Addresses"]
    lab.power_cut(node)
    cluster.wait_settled()
    wait_for_output(cluster, node, "ip -6 address show dev ens5", f"{address}/128")
    wait_for_output(cluster, node, "ip -6 route show default", f"via {ipv6_link.ROUTER} dev ens5 proto ra")


def test_an_enforced_list_applies_to_ipv6_clients(cluster: Cluster) -> None:
    subnet = cluster.zone.ipv6
    groups = {"ipv6": {"clients": [subnet.cidr], "allow": [OF_GROUP]}}
    egress = {"mode": "enforce", "ipv6": "unfiltered", "allow": [LISTED, "192.0.2.0/24"], "groups": groups}
    apply(cluster, BOTH, router_egress=egress)
    assert fetch(cluster, LISTED, OF_GROUP, UNLISTED) == [REACHED, REACHED, REFUSED]
    done = curl(cluster, f"--connect-to ::{egress_servers.GOOD}: https://{OF_GROUP}", IPV4_CLIENT)
    assert outcome(done.returncode, done.stderr) == REFUSED
    line = f"verdict=refused reason=not_listed client={subnet.client_address} name={UNLISTED}"
    wait_for_output(cluster, cluster.active, "journalctl -t evernat-egress", line)


def test_a_second_run_changes_nothing(cluster: Cluster) -> None:
    assert not cluster.pair.playbook("site").changed_tasks()


def test_the_commands_report_nat64(cluster: Cluster) -> None:
    node, client = cluster.active, cluster.zone.ipv6.client_address
    assert cluster.said(node)["troubles"] == []
    assert cluster.said(node)["nat64"]["running"]
    assert_connections_survive(cluster, lambda: wait_for_output(cluster, node, "evernat top --seconds 2", client), BOTH)
    (trace,) = json.loads(cluster.pair.run(node, "evernat", "trace", "--json", f"https://{CHECK_IP_NAME}"))
    assert trace["nat64"]["passes"], trace
    cluster.pair.playbook("verify")


@pytest.mark.parametrize(("signal", "counter"), [("KILL", "restarts"), ("STOP", "repairs")])
def test_the_translator_is_unprivileged_and_restarted(cluster: Cluster, signal: str, counter: str) -> None:
    """systemd restarts a dead translator. The watcher replaces a hung one, which resets systemd's counter."""
    node = cluster.active
    pid, before = translator_pid(cluster, node), cluster.said(node)["nat64"]
    status = dict(line.split(":", 1) for line in cluster.pair.run(node, "cat", f"/proc/{pid}/status").splitlines())
    assert "0" not in status["Uid"].split()
    assert int(status["CapEff"], 16) == 0
    assert_connections_survive(cluster, lambda: cluster.pair.run(node, "kill", f"-{signal}", pid), (IPV4_CLIENT,))
    assert translator_pid(cluster, node) != pid
    assert cluster.said(node)["nat64"][counter] > before[counter]
    assert cluster.active == node


def test_a_translator_that_cannot_start_causes_a_switchover(cluster: Cluster) -> None:
    cluster.wait_settled()
    node, standby = cluster.active, cluster.standby

    def damage() -> None:
        cluster.pair.run(node, "sh", "-ec", f"chmod -x /usr/sbin/tayga; systemctl kill --signal KILL {UNIT}")
        wait_for_output(cluster, node, "evernat metrics", 'evernat_nat64_up{pair="nat"} 0')
        assert any(each["kind"].startswith("nat64") for each in cluster.said(node)["troubles"])

    try:
        assert_connections_survive(cluster, damage, (IPV4_CLIENT,))
        assert cluster.active == standby
    finally:
        cluster.pair.run(node, "chmod", "+x", "/usr/sbin/tayga")
    wait_for_output(cluster, node, "evernat metrics", 'evernat_nat64_up{pair="nat"} 1')


def test_a_replacement_takes_over_the_connections(cluster: Cluster) -> None:
    cluster.restore()
    original = cluster.lab.pair()

    def replace_active_node() -> None:
        terminate(cluster, [cluster.active])
        cluster.switchover()

    assert_connections_survive(cluster, replace_active_node, lossless=())
    assert cluster.active not in original
    assert fetch(cluster, LISTED, OF_GROUP, UNLISTED) == [REACHED, REACHED, REFUSED]


def test_disabling_removes_everything(cluster: Cluster) -> None:
    cluster.wait_settled()
    apply(cluster, (IPV4_CLIENT,), provision_nat64=False)
    assert_no_trace_of_nat64(cluster)


def test_no_ipv4_connection_died(ipv4_connections: Traffic) -> None:
    now = time.monotonic()
    ipv4_connections.wait_until_flowing(now + SECONDS, since=now, probes=SILENCE)
    assert ipv4_connections.stop().survived(since=now) == ALL_OF_FEW


def test_teardown_leaves_only_the_users_routes(cluster: Cluster) -> None:
    cluster.pair.playbook("teardown", "-e", "teardown_wait=0")
    assert cluster.lab.pair() == []
    assert [cidr for cidr, target in cluster.routes().items() if target != "local"] == ["::/0"]
