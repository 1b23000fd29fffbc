# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the router role's rules in a network namespace between a client and two internet servers.

The client, the host and the internet each have a namespace. This module configures the host in place of the agents.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lab import ROOT, netns

CLIENTS = ("10.0.2.5", "10.0.2.6")
SERVERS = ("192.0.2.10", "192.0.2.20")
LINK_LOCAL = "169.254.7.7"  # in the internet's namespace; the host must not forward to it
ENI_ADDRESS, SERVICE_ADDRESS, ELASTIC_IP, SERVICE_MARK = "10.0.1.100", "10.0.1.101", "198.51.100.1", 70
LAST_ADDRESS = "10.0.1.103"  # of an interface with four in a row
ENI_MAC = "06:00:00:00:00:01"
SERVICE = {
    "public_ip": ELASTIC_IP,
    "address": SERVICE_ADDRESS,
    "mark": SERVICE_MARK,
    "client_cidrs": ["10.0.2.0/24"],
}
KINDS: dict[str, dict[str, Any]] = {
    "iptables": {},
    "nftables": {"router_firewall": "nftables"},
    "iptables-addresses": {"router_eni_last_ip": LAST_ADDRESS},
    "nftables-addresses": {"router_firewall": "nftables", "router_eni_last_ip": LAST_ADDRESS},
    "services": {"router_services": [SERVICE]},
}
SECONDS = 60.0


def write(
    out: Path, kinds: Mapping[str, Mapping[str, Any]], release: Path = ROOT, is_complete: bool = False
) -> dict[str, Path]:
    """Render a release's role for each of these settings, and return the command evernat-router of each.

    is_complete: also render the fast path's rules and the configuration of conntrackd.
    """
    collections = out / "ansible_collections"
    (collections / "evernat").mkdir(parents=True)
    (collections / "evernat/aws").symlink_to(release)
    variables = {
        "ansible_python_interpreter": sys.executable,
        "templates": str(release / "roles/router/templates"),
        "__router_command": f"{out}/{{{{ inventory_hostname }}}}/evernat-router",
        "__router_rules": f"{out}/{{{{ inventory_hostname }}}}/rules",
        "__router_egress_rules": f"{out}/{{{{ inventory_hostname }}}}/egress.rules",
        "__router_egress_exemption": f"{out}/{{{{ inventory_hostname }}}}/exemption",
        "__router_egress_revoke": "true",
        "__router_sysctl": f"{out}/{{{{ inventory_hostname }}}}/sysctl.conf",
        "__router_nat64_command": f"{out}/{{{{ inventory_hostname }}}}/evernat-nat64",
        "__router_nat64_rules": f"{out}/{{{{ inventory_hostname }}}}/nat64.rules",
        "__router_nat64_state": f"{out}/{{{{ inventory_hostname }}}}/state",
        "__router_nat64_program": str(release / "roles/router/files/nat64_connections.py"),
        "__router_nat64_user": "nobody",
        "__router_sync_link": "ens5",
        "__router_flows": 65536,
        "__router_connections_program": str(release / "roles/router/files/connections.py"),
        "is_complete": is_complete,
        **({"__router_fast_path": f"{out}/{{{{ inventory_hostname }}}}/fast-path.rules"} if is_complete else {}),
    }
    defaults = {
        "router_eni_ip": ENI_ADDRESS,
        "router_eni_mac": ENI_MAC,
        "router_client_cidrs": ["10.0.2.0/24"],
        "router_sync_address": "10.0.1.11",
        "router_sync_peer": "10.0.1.12",
    }
    inventory = out / "hosts.json"
    inventory.write_text(json.dumps({"all": {"hosts": kinds, "vars": defaults}}))
    for kind in kinds:
        (out / kind).mkdir()
    argv = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", str(inventory), "-e", json.dumps(variables)]
    playbook = str(Path(__file__).with_suffix(".yml"))
    seconds = SECONDS * len(kinds) * (2 if is_complete else 1)
    run(*argv, playbook, environment={"ANSIBLE_COLLECTIONS_PATH": str(out)}, seconds=seconds)
    return {kind: out / kind / "evernat-router" for kind in kinds}


class DataPath:
    """A host that forwards: `lan` leads to the clients, `eni` to the internet."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._sockets: list[socket.socket] = []

    def namespace(self, part: str) -> str:
        return f"{self._name}-{part}"

    def shell(self, part: str, script: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Run a script in one of the namespaces, with a folder /run of its own."""
        script = f"mount -t tmpfs none /run\n{script}"
        return run("ip", "netns", "exec", self.namespace(part), "sh", "-euc", script, check=check)

    def ip(self, part: str, *lines: str) -> None:
        for line in lines:
            run("ip", "-n", self.namespace(part), *line.split())

    def load(self, command: Path) -> None:
        """Load the rules, as the systemd unit does at boot."""
        self.shell("host", f"{command} apply")

    def udp(self, part: str, address: str, port: int = 0) -> socket.socket:
        return self._bound(part, socket.SOCK_DGRAM, address, port)

    def tcp(self, part: str, address: str, port: int = 0) -> socket.socket:
        return self._bound(part, socket.SOCK_STREAM, address, port)

    def close(self) -> None:
        """Close all sockets."""
        while self._sockets:
            self._sockets.pop().close()

    def _bound(self, part: str, kind: socket.SocketKind, address: str, port: int) -> socket.socket:
        made = netns.enter(self.namespace(part), lambda: socket.socket(socket.AF_INET, kind))
        self._sockets.append(made)
        made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        made.bind((address, port))
        made.settimeout(1.0)
        return made


@contextmanager
def data_path(name: str) -> Iterator[DataPath]:
    """The three namespaces, without rules."""
    made = DataPath(name)
    parts = ("client", "host", "internet")
    try:
        for part in parts:
            run("ip", "netns", "add", made.namespace(part))
            made.ip(part, "link set lo up")
        made.ip("host", f"link add lan type veth peer name eth0 netns {made.namespace('client')}")
        made.ip("host", f"link add eni address {ENI_MAC} type veth peer name eth0 netns {made.namespace('internet')}")
        made.ip("client", *(f"address add {address}/24 dev eth0" for address in CLIENTS), "link set eth0 up")
        made.ip("client", "route add default via 10.0.2.1")
        made.ip("host", "address add 10.0.2.1/24 dev lan", "link set lan up", "link set eni up")
        made.ip("host", *(f"address add {address}/32 dev eni" for address in (ENI_ADDRESS, SERVICE_ADDRESS)))
        # As the agents have it while the host serves.
        made.ip("host", *(f"route add {way} table 100" for way in ("10.0.1.1 dev eni", "10.0.2.0/24 dev lan")))
        made.ip("host", *(f"route add default via 10.0.1.1 dev eni onlink table {table}" for table in ("main", "100")))
        made.ip("host", f"rule add priority 99 fwmark {SERVICE_MARK}/0xff lookup 100")
        made.ip("internet", "address add 10.0.1.1/24 dev eth0", "link set eth0 up")
        # AWS brings the interface what is for its further addresses, too. The host has only the first one.
        further = ("10.0.1.102", LAST_ADDRESS)
        made.ip("internet", *(f"neighbour add {each} lladdr {ENI_MAC} dev eth0 nud permanent" for each in further))
        made.ip("internet", *(f"address add {address}/32 dev lo" for address in (*SERVERS, LINK_LOCAL)))
        yield made
    finally:
        made.close()
        for part in parts:
            run("ip", "netns", "delete", made.namespace(part), check=False)


def run(
    *argv: str, check: bool = True, environment: Mapping[str, str] | None = None, seconds: float = SECONDS
) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, **(environment or {})}
    done = subprocess.run(argv, capture_output=True, text=True, timeout=seconds, check=False, env=environment)
    assert not check or done.returncode == 0, f"{argv}: {done.returncode} {done.stdout[-3000:]} {done.stderr[-3000:]}"
    return done
