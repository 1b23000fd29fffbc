# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count the instructions that a NAT instance's kernel spends on a small packet and on a short TCP connection.

A QEMU VM with Debian's kernel counts them, so other load on this machine does not affect the result. The cluster's data
paths are compared with plain forwarding and with other NAT instances (`PATHS`). The cost of the client, VPC and server
is subtracted (lab/benchmark/instructions.py).
"""

from __future__ import annotations

import argparse
import json
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from lab import ROOT
from lab.account import FLOATING_ADDRESS, PRIVATE_CIDR
from lab.benchmark.instructions import CLIENT, GATEWAY, SERVER, WIRE, DataPath, Order, Sample
from lab.benchmark.results import median, names_of, versions
from lab.hosts import image
from lab.lab import LabError
from lab.pc import disk
from lab.pc.nat_host import ADDRESS, ELASTIC_IP, SERVICE_ADDRESS, SERVICE_MARK, WITH_SERVICES, NatHost, nat_host
from lab.pc.pc import PcError
from lab.report import table

# Time is then the number of instructions. The CPU has to be the only one, and doesn't wait while it has nothing to do.
COUNTING = ("-icount", "shift=0,sleep=off", "-smp", "1")
PROGRAM = "lab.benchmark.instructions"
FOLDER = "/run/packets"
LIMIT = 7200.0  # seconds; minutes on a machine with nothing else to do
LOADS = {"out": "packet out", "in": "packet in", "connection": "TCP connection"}
# A network entry needs no daemon. Once a connection is accepted, its packets take the same rule as with a name.
EGRESS = {"egress": {"mode": "enforce", "allow": [SERVER]}}
VARIANTS: Sequence[Mapping[str, Any]] = (
    {"name": "iptables-egress", **EGRESS},
    {"name": "fast-egress", "fast_path": True, **EGRESS},
    {"name": "services-egress", **WITH_SERVICES, **EGRESS},
    {"name": "services-fast-egress", "fast_path": True, **WITH_SERVICES, **EGRESS},
    {"name": "fast-nat64", "fast_path": True, "nat64": True},
    {"name": "services-fast-nat64", "fast_path": True, **WITH_SERVICES, "nat64": True},
)

FORWARDING = [
    "net.ipv4.ip_forward=1",
    *(f"net.ipv4.conf.{link}.send_redirects=0" for link in ("all", "eni")),  # else they are part of the cost
]
MASQUERADE = "iptables -t nat -A POSTROUTING -o eni -j MASQUERADE"
# The rules of conntrack-tools' own example with keepalived (https://conntrack-tools.netfilter.org/testcase.html). There
# a host has a link on each side, and here addresses tell the sides apart. It lets TCP pass only, and here all passes.
KEEPALIVED = f"""
iptables -P FORWARD DROP
iptables -A FORWARD -d {PRIVATE_CIDR} -m state --state ESTABLISHED,RELATED -j ACCEPT
iptables -A FORWARD -s {PRIVATE_CIDR} -m state --state NEW -j ACCEPT
iptables -A FORWARD -s {PRIVATE_CIDR} -m state --state ESTABLISHED -j ACCEPT
iptables -A FORWARD -m state --state INVALID -j LOG
iptables -t nat -I POSTROUTING -s {PRIVATE_CIDR} -j SNAT --to {FLOATING_ADDRESS}
"""


def own_link(address: str) -> str:
    return f"ip address add {address}/24 dev eni; ip link set eni up; ip route add default via {GATEWAY}\n"


def _pair(kind: str) -> DataPath:
    """What the role router has written for a kind of pair, and the link as the agents configure it."""
    return DataPath(setup=_load(kind), leaves_as=FLOATING_ADDRESS, link=[FLOATING_ADDRESS], replicated=True)


def _zones(kind: str) -> DataPath:
    """The same with a service, which comes to the link that the host has anyway."""
    setup = own_link(ADDRESS) + _load(kind)
    link: list[int | str] = [SERVICE_ADDRESS, SERVICE_MARK, ELASTIC_IP]
    return DataPath(setup=setup, leaves_as=SERVICE_ADDRESS, link=link, replicated=True)


def _load(kind: str) -> str:
    mounts = f"mount --bind {disk.OTHER}/{kind} /etc/evernat; mount -t tmpfs none /run"
    apply = "sh /etc/evernat/evernat-router apply"
    if kind.endswith("nat64"):  # the role has since removed its command, and the user that would own the device
        restore = "mount --bind /etc/evernat /usr/local/sbin; ip tuntap add evernat64 mode tun"
        return f"{mounts}; {restore}; {apply}; nft list table ip evernat_nat64"
    return f"{mounts}; {apply}"


def _other(rules: str, leaves_as: str = FLOATING_ADDRESS, replicated: bool = False) -> DataPath:
    setup = f"{own_link(FLOATING_ADDRESS)}sysctl -qw {' '.join(FORWARDING)}\n{rules}"
    return DataPath(setup=setup, leaves_as=leaves_as, link=[], replicated=replicated)


PATHS: Mapping[str, DataPath] = {
    "forwarding": _other("", leaves_as=CLIENT),
    "masquerade": _other(MASQUERADE),
    "keepalived": _other(KEEPALIVED, replicated=True),
    "iptables": _pair("iptables"),
    "nftables": _pair("nftables"),
    "fast-path": _pair("fast"),
    "zones": _zones("services"),
    "zones-fast-path": _zones("services-fast"),
    "iptables-egress": _pair("iptables-egress"),
    "fast-path-egress": _pair("fast-egress"),
    "zones-egress": _zones("services-egress"),
    "zones-fast-path-egress": _zones("services-fast-egress"),
    "fast-path-nat64": _pair("fast-nat64"),
    "zones-fast-path-nat64": _zones("services-fast-nat64"),
}


class Goal(NamedTuple):
    """One data path may need so much of what another one needs."""

    path: str
    other: str
    load: str
    most: float


GOALS = (
    Goal("fast-path", "iptables", "out", 0.25),
    Goal("fast-path", "iptables", "in", 0.25),
    Goal("fast-path", "forwarding", "out", 1.0),
    Goal("fast-path", "forwarding", "in", 1.0),
    Goal("fast-path", "iptables", "connection", 1.0),
    Goal("zones-fast-path", "zones", "out", 0.25),
    Goal("zones-fast-path", "zones", "in", 0.25),
    Goal("zones-fast-path", "forwarding", "out", 1.0),
    Goal("zones-fast-path", "forwarding", "in", 1.0),
    Goal("zones-fast-path", "zones", "connection", 1.0),
    *(
        Goal(f"{path}-egress", path, load, 1.1)
        for path in ("iptables", "fast-path", "zones", "zones-fast-path")
        for load in ("out", "in")
    ),
    *(Goal(f"{path}-nat64", path, load, 1.02) for path in ("fast-path", "zones-fast-path") for load in ("out", "in")),
)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=3)
    parser.add_argument(
        "--releases",
        type=names_of(image.RELEASES),
        default=image.RELEASES,
        metavar="NAMES",
        help=f"whose kernels are compared; default: {','.join(image.RELEASES)}",
    )


def run(options: argparse.Namespace) -> dict[str, Any]:
    releases, failures = {}, []
    for release in options.releases:
        with nat_host(release, *COUNTING, variants=VARIANTS) as host:
            kernel = host.shell("uname -r").stdout.strip()
            samples = measure(host, options.runs)
        rows = spent(samples)
        print(f"\n{release}, kernel {kernel}, instructions:\n{text_of(rows)}", flush=True)
        failures += [f"{release}: {miss}" for miss in missed(rows)]
        releases[release] = {"kernel": kernel, "versions": versions(release), "spent": rows, "samples": samples}
    return {"releases": releases, "failures": failures}


def measure(host: NatHost, rounds: int) -> list[Sample]:
    """Raises LabError."""
    for name in ("lab/netns.py", f"{PROGRAM.replace('.', '/')}.py"):
        put = ["sh", "-euc", 'mkdir -p "${1%/*}" && printf %s "$2" >"$1"', "sh", f"{FOLDER}/{name}"]
        host.pc.run([*put, (ROOT / name).read_text()])
    order = Order(paths=PATHS, mac=host.parameters["mac_address"], rounds=rounds)
    try:
        done = host.pc.run(["python3", "-m", PROGRAM, json.dumps(order)], {"PYTHONPATH": FOLDER}, LIMIT)
    except PcError as error:
        raise LabError(str(error)) from error
    if done.returncode != 0:
        raise LabError(f"the PC has measured nothing: {done.stderr}")
    samples: list[Sample] = json.loads(done.stdout)
    return samples


def spent(samples: Sequence[Sample]) -> list[dict[str, Any]]:
    """Pure: what the host alone needs, for each data path and load."""
    wire = {(each["round"], each["load"]): each["instructions"] for each in samples if each["path"] == WIRE}
    found: dict[tuple[str, str], list[float]] = {}
    for each in samples:
        if each["path"] != WIRE:
            own = each["instructions"] - wire[each["round"], each["load"]]
            found.setdefault((each["path"], each["load"]), []).append(own)
    return [
        {
            "path": path,
            "load": load,
            "n": len(values),
            "median": round(median(values)),
            "least": round(min(values)),
            "most": round(max(values)),
        }
        for (path, load), values in found.items()
    ]


def missed(rows: Sequence[Mapping[str, Any]]) -> list[str]:
    """Pure: the goals that these figures miss."""
    needs = {(row["path"], row["load"]): row["median"] for row in rows}
    ratios = {goal: needs[goal.path, goal.load] / needs[goal.other, goal.load] for goal in GOALS}
    return [
        f"a {LOADS[goal.load]}: {goal.path} needs {ratio:.2f} of what {goal.other} needs, wanted {goal.most}"
        for goal, ratio in ratios.items()
        if ratio > goal.most
    ]


def text_of(rows: Sequence[Mapping[str, Any]]) -> str:
    """Pure: a line for each data path."""
    lines: dict[str, list[str]] = {}
    for row in rows:
        text = f"{LOADS[row['load']]} {row['median']:,} ({row['least']:,} to {row['most']:,})"
        lines.setdefault(row["path"], []).append(text)
    return table([(path, ", ".join(texts)) for path, texts in lines.items()])
