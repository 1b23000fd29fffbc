# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster's data path in plain network namespaces: nodes, a client per AZ, a VPC router and the internet.

The nodes have the role's rules, conntrackd and the agents' link configuration. This module replaces Pacemaker and
EC2. Its internet gateway translates only associated addresses, behind the network ACL that AWS suggests for a NAT
gateway. It needs no third-party package, so that it also runs in the VMs of tests/kernel.
"""

from __future__ import annotations

import contextlib
import json
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from unittest import mock

from evernat.kernel import conntrack_stats, netconfig
from evernat.resources.eip import mirror
from lab import netns
from tests.support.netns.data_path import SECONDS, SERVERS, DataPath, run

SUBNET, GATEWAY = ("10.0.1.0", 24), "10.0.1.1"
ZONES = "abc"  # also the names of the nodes and of their egress IPs
CLIENT_CIDRS = {zone: f"10.0.{2 + index}.0/24" for index, zone in enumerate(ZONES)}
SPOKE_CIDR = "10.8.0.0/16"
PUBLIC_IPS = {zone: f"198.51.100.{1 + index}" for index, zone in enumerate(ZONES)}
INTERNET_GATEWAY = """
table ip gateway {
    map public { type ipv4_addr : ipv4_addr; }
    map private { type ipv4_addr : ipv4_addr; }
    chain arriving {
        type filter hook prerouting priority raw;
        iifname subnet ip daddr != 10.0.0.0/8 jump outbound
        iifname { subnet, internet } ip daddr 198.51.100.0/24 jump inbound
    }
    chain outbound {
        ip saddr set ip saddr map @public return
        drop
    }
    chain inbound {
        meta l4proto { tcp, udp } ip frag-off & 0x1fff == 0 th dport < 1024 drop
        ip daddr set ip daddr map @private return
        drop
    }
}
"""


def client_address(zone: str, is_spoke: bool = False) -> str:
    return f"10.{8 if is_spoke else 0}.{2 + ZONES.index(zone)}.5"


def wait_for(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"waited {SECONDS} s for {what}"
        time.sleep(0.05)


class Vpc(DataPath):
    """The namespaces `vpc`, `internet`, and for each zone a node `a` and a client `client-a`.

    folder: has a directory per node, with its rendered files and its variables in settings.json.
    zones: the zones that have an egress IP.
    """

    def __init__(self, name: str, folder: Path, cleanup: contextlib.ExitStack) -> None:
        super().__init__(name)
        self._folder, self._cleanup = folder, cleanup
        self.nodes = {file.parent.name: json.loads(file.read_text()) for file in sorted(folder.glob("*/settings.json"))}
        self._services = {each["name"]: each for each in self.nodes["a"]["cluster_services"]}
        self.zones = [*self._services] or ["a"]
        self.active = {zone: zone for zone in self.zones}
        self.public_ips = dict(PUBLIC_IPS)
        self._daemons: list[subprocess.Popen[bytes]] = []

    def build(self) -> None:
        for part in ("vpc", "internet", *self.nodes, *(f"client-{zone}" for zone in self.zones)):
            run("ip", "netns", "add", self.namespace(part))
            self._cleanup.callback(run, "ip", "netns", "delete", self.namespace(part))
            self.shell(part, "ip link set lo up; cd /proc/sys/net/ipv4/conf; echo 0 | tee */rp_filter */send_redirects")
        self._cleanup.callback(self.close)
        self.ip("vpc", "link add subnet up address 06:00:00:00:01:01 type bridge ageing_time 0")
        self.ip("vpc", f"address add {GATEWAY}/24 dev subnet", "route add 169.254.69.0/24 dev subnet")
        self.shell("vpc", "sysctl --ignore -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=0")
        self.shell("vpc", f"nft -f - <<END\n{INTERNET_GATEWAY}\nEND")
        self._attach("internet", *SERVERS)
        for node in self.nodes:
            self._add_node(node)
        for zone in self.zones:
            self._attach(f"client-{zone}", client_address(zone), client_address(zone, is_spoke=True))
            self.ip("vpc", f"rule add iif client-{zone} lookup {ord(zone)}")
            self._configure(zone, zone)
            self.route(zone, zone)
        self.associate()

    def open(self, part: str, kind: int, address: str, port: int = 0, protocol: int = 0) -> socket.socket:
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        made = netns.enter(self.namespace(part), lambda: socket.socket(family, kind, protocol))
        self._sockets.append(made)
        made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        made.bind((address, port))
        made.settimeout(SECONDS / 6)
        return made

    def accept(self, listener: socket.socket) -> tuple[socket.socket, tuple[str, int]]:
        listener.settimeout(SECONDS)  # the client may be backing off
        connection, source = listener.accept()
        self._sockets.append(connection)
        connection.settimeout(SECONDS / 6)
        return connection, source

    def dropped(self, node: str) -> dict[str, int]:
        """Return a node's conntrack drop counters. /proc/net would show those of the main thread's namespace."""
        with mock.patch.object(conntrack_stats, "STATISTICS_FILE", "/proc/thread-self/net/stat/nf_conntrack"):
            return self.on(node, conntrack_stats.dropped)

    def wait_until_idle(self, node: str) -> None:
        """Wait for the work that evernat-router leaves to a background process on a slow machine."""
        daemons = {str(daemon.pid) for daemon in self._daemons}
        wait_for(lambda: {*run("ip", "netns", "pids", self.namespace(node)).stdout.split()} <= daemons, "the router")

    def router(self, node: str, verb: str) -> str:
        return self.shell(node, f"sh {self._folder / node}/evernat-router {verb}").stdout

    def edit(self, node: str, old: str, new: str) -> None:
        """Replace a text in the node's files, and apply them."""
        for file in filter(Path.is_file, (self._folder / node).iterdir()):
            self._cleanup.callback(file.write_text, file.read_text())
            file.write_text(file.read_text().replace(old, new))
        self.router(node, "apply")
        self.wait_until_idle(node)

    def config(self, zone: str, node: str) -> netconfig.LinkConfig:
        """Return the resource's settings. They keep the first egress IP."""
        mac, rest = self.nodes[node]["router_eni_mac"], (SUBNET, GATEWAY, 100, 100)
        if not self._services:
            return netconfig.LinkConfig(mac, self.nodes[node]["router_eni_ip"], *rest)
        service = self._services[zone]
        address = service["hosts"][node]["private_ip"]
        return netconfig.PermanentLinkConfig(mac, address, *rest, mark=service["mark"], nat_ip=service["public_ip"])

    def on(self, node: str, function: Callable[..., Any], *arguments: object) -> Any:
        return netns.enter(self.namespace(node), lambda: function(*arguments))

    def associate(self) -> None:
        """Associate each egress IP with its active node."""
        script = "flush map ip gateway public; flush map ip gateway private"
        for zone, node in self.active.items():
            config, public = self.config(zone, node), self.public_ips[zone]
            self.ip("vpc", f"neighbour replace {config.ip} lladdr {config.mac} dev subnet")
            script += f"; add element ip gateway public {{ {config.ip} : {public} }}"
            script += f"; add element ip gateway private {{ {public} : {config.ip} }}"
        self.shell("vpc", f"nft '{script}'")

    def route(self, zone: str, node: str) -> None:
        """Point a zone's default route at a node's NAT ENI."""
        address, mac = (self.nodes[node][name] for name in ("router_eni_ip", "router_eni_mac"))
        self.ip("vpc", f"neighbour replace {address} lladdr {mac} dev subnet")
        self.ip("vpc", f"route replace default via {address} table {ord(zone)}")

    def replicate(self) -> None:
        """Start every conntrackd."""
        for file in self._folder.glob("*/conntrackd*.conf"):
            (file.parent / "run").mkdir(exist_ok=True)
            (file.parent / f"run/{file.stem}.lock").unlink(missing_ok=True)
            daemon = subprocess.Popen(self._conntrackd(file), stdout=subprocess.DEVNULL)
            self._daemons.append(daemon)
            self._cleanup.callback(daemon.wait, SECONDS)
            self._cleanup.callback(daemon.kill)
            wait_for(lambda file=file: run(*self._conntrackd(file, "-s"), check=False).returncode == 0, str(file))

    def replica(self, zone: str, node: str, option: str = "-e") -> str:
        """Run a command of the conntrackd that replicates a zone's connections. By default, list them."""
        is_second = self._services and self._services[zone]["hosts"][node]["link"] == 2
        return run(
            *self._conntrackd(self._folder / node / f"conntrackd{'-2' if is_second else ''}.conf", option)
        ).stdout

    def fail_over(self, zone: str, target: str) -> None:
        self.on(self.active[zone], netconfig.tear_down, self.config(zone, self.active[zone]))
        self._commit(zone, target)
        self._configure(zone, target)
        self.active[zone] = target
        self.associate()
        self.route(zone, target)

    def switch_over(self, zone: str, target: str, is_route_first: bool = False) -> Iterator[None]:
        """Switch over as the agents do, and yield after each step that must not interrupt traffic."""
        if not self._services:
            yield self.fail_over(zone, target)
            return
        source, mark = self.active[zone], self._services[zone]["mark"]
        yield self.on(source, mirror.enable, mark)
        yield self.on(target, mirror.enable, mark)
        self._commit(zone, target)
        yield self._configure(zone, target)
        if is_route_first:
            yield self.route(zone, target)
        self.active[zone] = target
        yield self.associate()
        yield self.route(zone, target)
        yield self.on(target, mirror.disable, mark)
        self.on(source, netconfig.tear_down, self.config(zone, source))
        yield self.on(source, mirror.disable, mark)

    def _commit(self, zone: str, node: str) -> None:
        self.replica(zone, node, "-c")
        self.router(node, "connections")
        self.wait_until_idle(node)

    def _configure(self, zone: str, node: str) -> None:
        self.on(node, netconfig.configure, self.config(zone, node))

    def _conntrackd(self, file: Path, *options: str) -> list[str]:
        script = f"mount --bind {file.parent}/run /run; exec conntrackd -C {file} {' '.join(options)}"
        return ["ip", "netns", "exec", self.namespace(file.parent.name), "sh", "-ec", script]

    def _attach(self, part: str, *addresses: str) -> None:
        routers = [f"{address.rpartition('.')[0]}.1" for address in addresses]
        self.ip("vpc", f"link add {part} up type veth peer name eth0 netns {self.namespace(part)}")
        self.ip("vpc", *(f"address replace {router}/24 dev {part}" for router in routers))
        self.ip(part, *(f"address add {address}/24 dev eth0" for address in addresses), "link set eth0 up")
        self.ip(part, f"route add default via {routers[0]}")

    def _add_node(self, node: str) -> None:
        settings = self.nodes[node]
        for link in ("ens5", "eni"):
            peer = f"peer name {link} netns {self.namespace(node)}"
            self.ip("vpc", f"link add {node}-{link} up master subnet type veth {peer}")
        self.shell(node, "sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2")
        self.ip(node, f"link set eni address {settings['router_eni_mac']}", "link set ens5 up")
        self.ip(node, f"address add {settings['router_sync_address']}/24 dev ens5", f"route add default via {GATEWAY}")
        self.router(node, "apply")
        if self._services:
            self.on(node, netconfig.open_standby_link, settings["router_eni_mac"])


@contextlib.contextmanager
def small_vpc(name: str, folder: Path, kind: type[Vpc] = Vpc) -> Iterator[Any]:
    """Yield a cluster in which each egress IP is active on its preferred node."""
    with contextlib.ExitStack() as cleanup:
        vpc = kind(name, folder, cleanup)
        vpc.build()
        yield vpc
