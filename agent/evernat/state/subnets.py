# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""State files about the subnets that are routed to the cluster, shared by Ansible, the watcher and `evernat status`."""

from __future__ import annotations

import os

from evernat.state import findings

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

AUTO_TABLES_FILE = "/etc/evernat/auto_client_tables"  # the role variable cluster_auto_client_tables
ACCEPTED_FILE = "/run/evernat-subnets.accepted"  # touched by the playbooks `site` and `configure`

# Why a subnet is not a client.
NOT_APPLIED = "not-applied"  # the client list is derived from the VPC, which has changed since
NOT_LISTED = "not-listed"  # the user's client list omits the subnet
UNKNOWN_TABLE = "unknown-table"  # its route table is not one of the service's


class Unserved:
    """A subnet that is routed to the cluster but is not a client. `alerts` is False if that may be intended."""

    def __init__(self, subnet_id: str, cidr: str, table_id: str, cause: str, alerts: bool) -> None:
        self.subnet_id = subnet_id
        self.cidr = cidr
        self.table_id = table_id
        self.cause = cause
        self.alerts = alerts


def read_unserved(service_id: str) -> list[Unserved]:
    rows = (line.split() for line in findings.read(service_id, findings.NO_NAT))
    return [Unserved(row[0], row[1], row[2], row[3], row[4] == "1") for row in rows if len(row) == 5]


def write_unserved(service_id: str, subnets: Iterable[Unserved]) -> None:
    """Replace the stored subnets. Raises OSError."""
    lines = [f"{each.subnet_id} {each.cidr} {each.table_id} {each.cause} {each.alerts:d}" for each in subnets]
    findings.write(service_id, lines, findings.NO_NAT)


def auto_tables() -> list[str]:
    """Return the route tables for which the user has set no client list, so that all their subnets should have NAT."""
    try:
        with open(AUTO_TABLES_FILE, encoding="ascii") as file:
            return file.read().split()
    except (OSError, ValueError):
        return []


def accepted_at() -> int:
    """Return a value that changes each time that the user accepts the current subnets as intended."""
    try:
        return os.stat(ACCEPTED_FILE).st_mtime_ns
    except OSError:
        return 0
