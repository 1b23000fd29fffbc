# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat-router check` with a floating ENI and iptables, on the role's rules in a new network namespace."""

from __future__ import annotations

import argparse
from collections.abc import Iterator
from pathlib import Path

from lab.benchmark.growth.rows import Row, render, timed

NETWORKS = (5, 55, 550)
MAX_SECONDS = 0.5
VARIABLES = {
    "router_eni_ip": "10.0.1.100",
    "router_eni_mac": "06:00:00:00:00:01",
    "router_sync_address": "10.0.1.11",
    "router_sync_peer": "10.0.1.12",
    "__router_command": "{{ out }}/{{ inventory_hostname }}-evernat-router.sh",
    "__router_rules": "{{ out }}/{{ inventory_hostname }}-iptables.rules",
    "__router_sysctl": "{{ out }}/{{ inventory_hostname }}-sysctl.conf",
    "__router_flows": 65536,
}
LOAD = 'mount -t tmpfs none /run; "$0" apply; exec "$@"'


def measure(options: argparse.Namespace, folder: Path) -> Iterator[Row]:
    hosts = {f"n{count}": {"router_client_cidrs": _cidrs(count)} for count in NETWORKS}
    render(folder, Path(__file__).with_suffix(".yml"), {"all": {"hosts": hosts}}, VARIABLES)
    for count in NETWORKS:
        command = folder / f"n{count}-evernat-router.sh"
        loaded = ["unshare", "--net", "--mount", "sh", "-ec", LOAD, str(command)]
        samples = [timed(command, "check", within=loaded) for _run in range(options.runs)]
        yield Row("`evernat-router check` with iptables", f"{count} client networks", samples, MAX_SECONDS)


def _cidrs(count: int) -> list[str]:
    """Return networks that are not adjacent, so that the role cannot merge them."""
    return [f"10.{1 + number // 128}.{number % 128 * 2}.0/24" for number in range(count)]
