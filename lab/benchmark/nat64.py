# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare NAT64's throughput per CPU second with that of plain TAYGA and masquerading, and measure its memory.

The data paths take turns with one TCP connection, in namespaces on this machine's kernel. The CPU time is that of
TAYGA, the client and the server, including the kernel's work in their system calls. The memory is that of an idle
cluster's nodes with and without NAT64. `lab/bench packets` measures the effect on IPv4 packets.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

from lab import ROOT, netns
from lab.account import FLOATING_ADDRESS, PRIVATE_CIDR
from lab.benchmark.instructions import GATEWAY, SERVER, DataPath, Way
from lab.benchmark.packets import FORWARDING, MASQUERADE, own_link
from lab.benchmark.results import delays_of, median
from lab.lab import LabError, LabSettings
from lab.pc import disk
from lab.pc.nat_host import ADDRESS, ELASTIC_IP, PEER, SERVICE_MARK
from lab.report import table
from lab.topologies import deploy

PLAIN, DIRECTIONS = "plain", ("download", "upload")
MIN_RATIO, MAX_EXTRA_MIB = 0.8, 10
MAC, CLIENTS, CLIENT, ROUTER = "06:00:00:00:00:01", "2001:db8:2::/64", "2001:db8:2::5", "fe80:ec2::1"
CHUNK_BYTES, TIMEOUT_SECONDS, IDLE_SECONDS = 1 << 20, 120, 30
# NAT64 does not change the CIB. These daemons take 40 MiB more or less each, depending on the cluster's history.
UNSTEADY_DAEMONS = ("pacemaker-based", "pacemaker-sched")
SERVICE = {"public_ip": ELASTIC_IP, "address": FLOATING_ADDRESS, "mark": SERVICE_MARK, "client_cidrs": [PRIVATE_CIDR]}
# For each data path of the role: its rules template and its services.
VARIANTS: Mapping[str, tuple[str, list[object]]] = {
    "elastic_ip": ("services", [{**SERVICE, "client_ipv6_cidrs": [CLIENTS]}]),
    "eni": ("iptables", []),
}
# The resource agent's configuration of an active node.
ACTIVE = f"""
ip route add default via {GATEWAY} dev eni table 100
ip link set eni group {SERVICE_MARK}
ip rule add priority 100 fwmark {SERVICE_MARK}/0xff lookup 100
"""
# As in TAYGA's README. It refuses the well-known prefix for the server's address, which is not public.
PLAIN_PREFIX, PLAIN_POOL = "2001:db8:64::", "192.168.255.0/24"
PLAIN_CONF = f"tun-device nat64\nipv4-addr 192.168.255.1\nprefix {PLAIN_PREFIX}/96\ndynamic-pool {PLAIN_POOL}\n"
PLAIN_SETUP = f"""
sysctl -qw net.ipv6.conf.all.forwarding=1 {" ".join(FORWARDING)}
ip tuntap add nat64 mode tun; ip link set nat64 txqueuelen 2000 up
ip route add {PLAIN_POOL} dev nat64; ip route add {PLAIN_PREFIX}/96 dev nat64
ip route add default via {ROUTER} dev eni
{MASQUERADE}
"""
VPC_SETUP = f"""
sysctl -qw net.ipv6.conf.all.forwarding=1
for link in clients host; do ip address add {ROUTER}/64 dev $link nodad; done
ip neighbour add fe80::99 lladdr {MAC} dev host
ip route add {CLIENTS} dev clients; ip route add default via fe80::99 dev host
"""
CLIENT_SETUP = f"ip address add {CLIENT} dev eth0 nodad; ip route add default via {ROUTER} dev eth0"


class Sample(NamedTuple):
    """One transfer, in Gbit: per second, per CPU second of all processes, and per CPU second of TAYGA."""

    path: str
    direction: str
    per_second: float
    per_cpu_second: float
    per_tayga_second: float


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=100)
    parser.add_argument("--mebibytes", type=int, default=10, metavar="N", help="per transfer; default: %(default)s")
    parser.add_argument("--no-cluster", action="store_true", help="measure only TAYGA's memory, not that of the nodes")


def run(options: argparse.Namespace) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as cleanup:
        paths = [Translator(name, Path(folder, name), options.release, cleanup) for name in (PLAIN, *VARIANTS)]
        turns = [(path, direction) for direction in DIRECTIONS for path in paths]
        samples = [path.transfer(direction, options.mebibytes) for path, direction in turns * (options.runs + 1)]
        memory = {"TAYGA's peak": paths[-1].peak_mib()}
    if not options.no_cluster:
        memory["added to an idle node"] = _idle_mib(options, True) - _idle_mib(options, False)
    return evaluate(samples[len(turns) :], memory)  # the first round is a warm-up


def evaluate(samples: Sequence[Sample], memory: Mapping[str, float]) -> dict[str, Any]:
    """Print and return the medians, and list the missed targets."""
    medians = {
        key: Sample(*key, *map(median, zip(*(each[2:] for each in samples if each[:2] == key))))
        for key in dict.fromkeys(each[:2] for each in samples)
    }
    rows = [(name, f"{mib:.1f} MiB") for name, mib in memory.items()]
    failures = [
        f"{name}: {text}, wanted at most {MAX_EXTRA_MIB}" for name, text in rows if memory[name] > MAX_EXTRA_MIB
    ]
    for each in medians.values():
        name = f"{each.path}, {each.direction}"
        ratio = median(_ratios(samples, each.path, each.direction))
        cost = f"{each.per_cpu_second:.2f} ({ratio:.2f} of plain), TAYGA alone {each.per_tayga_second:.2f}"
        rows.append((name, f"{each.per_second:.2f} Gbit/s; Gbit per CPU second: {cost}"))
        if ratio < MIN_RATIO:
            failures.append(f"{name}: {ratio:.2f} of plain TAYGA's throughput per CPU second, wanted {MIN_RATIO}")
    print(table(rows))
    return {
        "medians": [each._asdict() for each in medians.values()],
        "samples": [each._asdict() for each in samples],
        "memory_mib": memory,
        "failures": failures,
    }


def _ratios(samples: Sequence[Sample], path: str, direction: str) -> list[float]:
    """Return a path's efficiency relative to plain TAYGA in each round, because the machine's speed varies."""
    own, plain = ([each.per_cpu_second for each in samples if each[:2] == (name, direction)] for name in (path, PLAIN))
    return [value / reference for value, reference in zip(own, plain)]


class Translator:
    """A node with TAYGA, and an open connection through it."""

    def __init__(self, name: str, folder: Path, release: str, cleanup: contextlib.ExitStack) -> None:
        self._name, prefix = name, f"nat64-{os.getpid()}-{name}"
        for place in ("client", "vpc", "host", "server"):
            cleanup.callback(subprocess.run, ["ip", "netns", "delete", f"{prefix}-{place}"], capture_output=True)
        setup = own_link(FLOATING_ADDRESS) + _write(name, folder)
        way = Way(prefix, DataPath(setup=setup, leaves_as=FLOATING_ADDRESS, link=[], replicated=False), MAC)
        for place, script in (("vpc", VPC_SETUP), ("client", CLIENT_SETUP)):
            _run("ip", "netns", "exec", way.inside(place), "sh", "-euc", script)
        programs = disk.programs(release, disk.HOSTS, ["tayga"])
        libraries = f"{programs}/usr/lib/{disk.TRIPLET}"
        tayga = [f"{libraries}/ld-linux-x86-64.so.2", "--library-path", libraries, f"{programs}/usr/sbin/tayga"]
        argv = ["ip", "netns", "exec", way.inside("host"), *tayga, "-d", "--config", f"{folder}/tayga.conf"]
        self._tayga = cleanup.enter_context(subprocess.Popen(argv, stdout=subprocess.DEVNULL))
        cleanup.callback(self._tayga.kill)
        target = (PLAIN_PREFIX if name == PLAIN else "64:ff9b::") + SERVER, 7
        with netns.enter(way.inside("server"), lambda: socket.create_server((SERVER, 7))) as listener:
            listener.settimeout(TIMEOUT_SECONDS)
            client = netns.enter(way.inside("client"), lambda: socket.create_connection(target, TIMEOUT_SECONDS))
            self._ends = [cleanup.enter_context(each) for each in (listener.accept()[0], client)]
        for end in self._ends:
            end.settimeout(TIMEOUT_SECONDS)

    def transfer(self, direction: str, mebibytes: int) -> Sample:
        sender, receiver = self._ends if direction == "download" else self._ends[::-1]
        chunk, buffer, before = bytes(CHUNK_BYTES), bytearray(CHUNK_BYTES // 4), self._clocks()

        def send() -> None:
            for _ in range(mebibytes):
                sender.sendall(chunk)

        with ThreadPoolExecutor(1) as pool:
            pool.submit(send)
            left = mebibytes * CHUNK_BYTES
            while left:
                receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, min(left, len(buffer)))  # few wakeups
                left -= receiver.recv_into(buffer)
        elapsed, own, tayga = (now - then for now, then in zip(self._clocks(), before))
        gigabits = mebibytes * CHUNK_BYTES * 8e-9
        return Sample(self._name, direction, gigabits / elapsed, gigabits / (own + tayga), gigabits / tayga)

    def peak_mib(self) -> float:
        return int(Path(f"/proc/{self._tayga.pid}/status").read_text().partition("VmHWM:")[2].split()[0]) / 1024

    def _clocks(self) -> tuple[float, float, float]:
        tayga = int(Path(f"/proc/{self._tayga.pid}/schedstat").read_text().split()[0]) / 1e9
        return time.monotonic(), time.process_time(), tayga


def _write(name: str, folder: Path) -> str:
    """Write a data path's files, and return the script that loads them."""
    folder.mkdir()
    if name == PLAIN:
        (folder / "tayga.conf").write_text(PLAIN_CONF)
        return PLAIN_SETUP
    (folder / "ansible_collections/evernat").mkdir(parents=True)
    (folder / "ansible_collections/evernat/aws").symlink_to(ROOT)
    (folder / "systemctl").symlink_to("/bin/true")
    rules, services = VARIANTS[name]
    variables = {
        "out": str(folder),
        "templates": str(ROOT / "roles/router/templates"),
        "router_eni_ip": FLOATING_ADDRESS,
        "router_eni_mac": MAC,
        "router_client_cidrs": [PRIVATE_CIDR],
        "router_nat64": True,
        "router_client_ipv6_cidrs": [CLIENTS],
        "router_services": services,
        "router_sync_address": ADDRESS,
        "router_sync_peer": PEER,
        "__router_flows": 65536,
        "__router_nat64_user": "nobody",
        "__router_rules": f"{folder}/{rules}.rules",
        "__router_fast_path": f"{folder}/fast-path.rules",
        "__router_sysctl": f"{folder}/sysctl.conf",
        "__router_nat64_rules": f"{folder}/nat64.rules",
        "__router_nat64_command": f"{folder}/evernat-nat64.sh",
    }
    ansible, playbook = Path(sys.executable).with_name("ansible-playbook"), Path(__file__).with_suffix(".yml")
    _run("env", f"ANSIBLE_COLLECTIONS_PATH={folder}", str(ansible), "-e", json.dumps(variables), str(playbook))
    return f"{ACTIVE}mount -t tmpfs none /run; PATH={folder}:$PATH; evernat-router.sh apply"


def _idle_mib(options: argparse.Namespace, has_nat64: bool) -> float:
    """Return a node's mean memory use. The median over time leaves out the monitor actions."""
    settings = LabSettings("nat64memory", options.release, delays_of(options), ipv6=True)
    with deploy("elastic_ip", settings, provision_nat64=has_nat64) as cluster:
        samples = []
        for _ in range(IDLE_SECONDS):
            time.sleep(1)
            sizes = [host.memory_bytes(without=UNSTEADY_DAEMONS) for host in cluster.lab.pair_hosts()]
            samples.append(sum(sizes) / len(sizes) / 2**20)
        return median(samples)


def _run(*argv: str) -> None:
    done = subprocess.run(argv, input="", capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)
    if done.returncode:
        raise LabError(f"{' '.join(argv)} exited with {done.returncode}: {done.stdout}{done.stderr}")
