# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster of small_vpc.py with IPv6 and TAYGA. As on AWS, the VPC has an MTU of 9001, and the internet 1500."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

from evernat.kernel import translator
from tests.support.netns.data_path import SECONDS
from tests.support.netns.small_vpc import ZONES, Vpc, wait_for

IPV6_CIDRS = {zone: f"2001:db8:0:{zone}::/64" for zone in ZONES}
IPV6_SPOKE_CIDR = "2001:db8:8::/48"
OWN, SPOKE, STRANGER = 0, 8, 9  # the third group of a client's address
LATE_GATEWAY = """
flush chain ip gateway outbound
add chain ip gateway leaving { type filter hook postrouting priority 0; }
add rule ip gateway leaving oifname internet ip saddr set ip saddr map @public
"""
# Give TAYGA the unit's privileges, and Debian's permissions for /dev/net/tun.
TAYGA = """
mount -t tmpfs none /dev/net; mknod -m 666 /dev/net/tun c 10 200
cp {conf} "$(command -v tayga)" /dev/net
exec setpriv --reuid nobody --regid nogroup --clear-groups /dev/net/tayga -d --config /dev/net/tayga.conf
"""


def ipv6_client(zone: str = "a", network: int = OWN, host: int = 5) -> str:
    return f"2001:db8:{network}:{zone}::{host:x}"


class Nat64Vpc(Vpc):
    """Each client namespace has an address in its own network, the spoke network, and one that is not a client."""

    def build(self) -> None:
        self.translators: dict[str, subprocess.Popen[bytes]] = {}
        for file in self._folder.glob("*/state.*"):
            file.unlink()
        (self._folder / "systemctl").write_text(f'#!/bin/sh\necho "$*" >{self._folder}/systemctl.log\n')
        (self._folder / "systemctl").chmod(0o755)
        super().build()
        self.shell("vpc", "sysctl --ignore -qw net.ipv6.conf.all.forwarding=1 net.bridge.bridge-nf-call-ip6tables=0")
        self.ip("vpc", "address add fe80:ec2::1/64 dev subnet nodad", "link set subnet type bridge mcast_snooping 0")
        for zone in self.zones:
            part, addresses = f"client-{zone}", [ipv6_client(zone, each) for each in (STRANGER, SPOKE, OWN)]
            self.ip("vpc", f"link set {part} mtu 9001", f"-6 rule add iif {part} lookup {ord(zone)}")
            self.ip("vpc", f"address add fe80:ec2::1/64 dev {part} nodad")
            self.ip("vpc", *(f"route add {each}/64 dev {part}" for each in addresses))
            self.ip(part, "link set eth0 mtu 9001", *(f"address add {each} dev eth0 nodad" for each in addresses))
            self.ip(part, "address add fe80::5/64 dev eth0 nodad")
            self.ip(part, f"route add default via fe80:ec2::1 dev eth0 src {ipv6_client(zone)}")

    def file(self, node: str, name: str) -> Path:
        return self._folder / node / name

    def shell(self, part: str, script: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Run a script, with a `systemctl` that only records its arguments in systemctl.log."""
        return super().shell(part, f"PATH={self._folder}:$PATH\n{script}", check)

    def on(self, node: str, function: Callable[..., Any], *arguments: object) -> Any:
        command, rules = (str(self.file(node, name)) for name in ("evernat-nat64", "nat64.rules"))
        with mock.patch.multiple(translator, COMMAND=command, RULES_FILE=rules):
            return super().on(node, function, *arguments)

    def route(self, zone: str, node: str) -> None:
        super().route(zone, node)
        self.ip("vpc", f"neighbour replace fe80::{node} lladdr {self.nodes[node]['router_eni_mac']} dev subnet")
        self.ip("vpc", f"route replace 64:ff9b::/96 via fe80::{node} dev subnet table {ord(zone)}")

    def limit_mtu(self, server: str, mtu: int) -> None:
        """Lower the MTU to a server. The gateway then translates last, so that errors quote the private address."""
        self.ip("vpc", f"route add {server} dev internet mtu {mtu}")
        self.shell("vpc", f"nft -f - <<END\n{LATE_GATEWAY}\nEND")

    def spawn(self, part: str, script: str) -> subprocess.Popen[bytes]:
        argv = ["ip", "netns", "exec", self.namespace(part), "sh", "-ec", f"mount -t tmpfs none /run\n{script}"]
        daemon = subprocess.Popen(argv, stdout=subprocess.DEVNULL)
        self._daemons.append(daemon)
        self._cleanup.callback(daemon.wait, SECONDS)
        self._cleanup.callback(daemon.kill)
        return daemon

    def start_translator(self, node: str, conf: Path | None = None) -> None:
        self.translators[node] = self.spawn(node, TAYGA.format(conf=conf or self.file(node, "tayga.conf")))
        wait_for(lambda: not self.on(node, translator.probe, 0.05), "TAYGA")

    def stop_translator(self, node: str) -> None:
        self.translators[node].kill()
        self.translators[node].wait(SECONDS)

    def _add_node(self, node: str) -> None:
        super()._add_node(node)
        self.ip("vpc", f"link set {node}-ens5 mtu 9001", f"link set {node}-eni mtu 9001")
        self.ip(node, "link set ens5 mtu 9001", "link set eni mtu 9001")
        self.shell(node, "nft list table ip6 evernat")  # `apply` only warns about invalid rules
        self.start_translator(node)
