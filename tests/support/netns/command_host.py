# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run `evernat` commands in the NAT host's network namespace."""

from __future__ import annotations

import os
from pathlib import Path

from tests.support.netns.agent_world import install_agent
from tests.support.netns.data_path import (
    ELASTIC_IP,
    ENI_ADDRESS,
    ENI_MAC,
    KINDS,
    SERVERS,
    SERVICE_ADDRESS,
    SERVICE_MARK,
    run,
    write,
)

CLIENT, GATEWAY = "10.0.2.1", "10.0.1.1"
COMMON = {
    "interface_id": "eni-0123456789abcdef0",
    "mac_address": ENI_MAC,
    "subnet": "10.0.1.0/24",
    "region": "eu-west-1",
}
OF_SERVICE = {
    "private_ip": SERVICE_ADDRESS,
    "allocation_id": "eipalloc-0123456789abcdef0",
    "public_ip": ELASTIC_IP,
    "peer_ip": "10.0.1.12",
    "mark": str(SERVICE_MARK),
    "route_tables": "rtb-0123456789abcdef0",
}
SERVE = """
import sys
sys.path[:0] = [sys.argv[1]]
from evernat.health import saved_config
from evernat.kernel import netconfig
from evernat.pacemaker import cluster
cib = saved_config.read_cib()
(kept,) = cluster.services(cib)
netconfig.configure(saved_config.parse_settings(saved_config.parse_saved_cib(cib, kept, [])[2], kept).link_config())
"""


class Host:
    """Serves, as the agents have it."""

    def __init__(self, folder: Path, kind: str) -> None:
        self.host, self.vpc = (f"as-client-{os.getpid()}-{part}" for part in ("host", "vpc"))
        self._library, self._cib = folder / "ocf/lib/evernat", folder / "cib.xml"
        self._command = write(folder / "router", {kind: KINDS[kind]})[kind]
        install_agent(folder / "ocf")
        agent, own = ("eip-nat-a", OF_SERVICE) if kind == "services" else ("eni", {"private_ip": ENI_ADDRESS})
        pairs = "".join(
            f'<nvpair id="{name}" name="{name}" value="{value}"/>'
            for name, value in {**COMMON, **own, "data_path": str(self._command)}.items()
        )
        self._cib.write_text(
            f'<cib><configuration><resources><primitive id="{agent}" type="{agent[:3]}"><instance_attributes id="of">'
            f"{pairs}</instance_attributes></primitive></resources></configuration></cib>"
        )

    def up(self) -> None:
        for space in (self.host, self.vpc):
            run("ip", "netns", "add", space)
            run("ip", "-n", space, "link", "set", "lo", "up")
        link = f"link add eni address {ENI_MAC} type veth peer name eth0 netns {self.vpc}"
        run("ip", "-n", self.host, *link.split())
        self.shell(f"{self._command} apply; python3 -I -S -c '{SERVE}' {self._library}")
        self.shell(f"ip route add default via {GATEWAY} dev eni onlink")  # as the primary link has one
        self.shell(
            f"""ip link set eth0 up; ip address add {GATEWAY}/24 dev eth0
            for end in $(seq 100 110); do ip neighbour replace 10.0.1.$end lladdr {ENI_MAC} dev eth0; done
            ip address add {CLIENT}/24 dev lo; ip address add {SERVERS[0]}/32 dev lo""",
            self.vpc,
        )

    def down(self) -> None:
        for space in (self.host, self.vpc):
            run("ip", "netns", "delete", space, check=False)

    def shell(self, script: str, space: str = "") -> str:
        files = "mount -t tmpfs none /run; mount -t tmpfs none /var/lib; mkdir -p /var/lib/pacemaker/cib"
        script = f"{files}; cp {self._cib} /var/lib/pacemaker/cib\n{script}"
        return run("ip", "netns", "exec", space or self.host, "sh", "-euc", script).stdout

    def trace(self) -> str:
        return self.shell(f"{self.tracing()} || true")

    def tracing(self) -> str:
        return f"python3 -I -S {self._library} trace http://{SERVERS[0]}"
