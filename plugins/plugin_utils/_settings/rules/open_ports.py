# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate provision_ssh_port and provision_open_ports. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, unusable
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidr_problem

SECURITY_GROUP_ID = re.compile("sg-[0-9a-f]{8,17}")


def problems(wanted: Settings) -> Iterator[Problem]:
    """Yield an error for each invalid port or source. `wanted` holds the provision role's variables."""
    ssh_port = wanted.get("ssh_port")
    ports_by_variable = {"provision_ssh_port": [] if ssh_port is None else [ssh_port]}
    ports_by_variable["provision_open_ports"] = [entry["port"] for entry in wanted["open_ports"]]
    for name, ports in ports_by_variable.items():
        for port in ports:
            if not 0 < port < 65536:
                yield unusable(name, f"{name}: {port} is not a valid port. Ports are from 1 to 65535.")
    for entry in wanted["open_ports"]:
        if not entry["sources"]:
            yield unusable(
                "provision_open_ports",
                f"provision_open_ports: port {entry['port']} has no sources. Name networks or security groups.",
            )
        for source in entry["sources"]:
            if not SECURITY_GROUP_ID.fullmatch(source) and (problem := cidr_problem(source)):
                yield unusable("provision_open_ports", f"provision_open_ports, port {entry['port']}: {problem}")
