# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recorded Pacemaker output of two healthy clusters: one with a floating ENI and one in two Availability Zones."""

from __future__ import annotations

from pathlib import Path

from evernat.health import snapshot
from evernat.health.snapshot import Snapshot
from evernat.pacemaker import cluster
from evernat.watcher import decision

RECORDED = Path(__file__).parent / "pacemaker"
MONITOR, CIB = ((RECORDED / f"{name}.xml").read_text() for name in ("crm_mon", "cib"))
ZONES_MONITOR, ZONES_CIB = ((RECORDED / f"zones_{name}.xml").read_text() for name in ("crm_mon", "cib"))


def seen(here: str = "nat-a", monitor: str = MONITOR, cib: str = CIB) -> Snapshot:
    """Return the snapshot of a healthy node with a floating ENI."""
    found = Snapshot()
    found.cluster = cluster.parse(monitor, cib)
    found.cluster.takers = {name: True for name in found.cluster.hosts if name != found.cluster.holder}
    found.pair, found.name = found.cluster.name, here
    found.settings = snapshot._settings(found.cluster.parameters)
    found.here = here == "nat-a"
    _add_verdict(found)
    found.connections, found.connections_max = 120, 65536
    return found


def seen_in_zones(here: str = "nat-a", monitor: str = ZONES_MONITOR, cib: str = ZONES_CIB) -> list[Snapshot]:
    """Return a node's snapshots of two egress IPs, each of which is on its preferred node."""
    snapshots = []
    for service in cluster.services(cib):
        found = Snapshot()
        found.service = service
        found.cluster = cluster.parse(monitor, cib, service, here)
        found.cluster.takers = {name: True for name in found.cluster.hosts if name != found.cluster.holder}
        found.pair, found.name = found.cluster.name, here
        found.settings = snapshot._settings(found.cluster.parameters, service)
        found.elastic_ip = found.cluster.parameters["public_ip"]
        found.here = here == service.name
        _add_verdict(found)
        found.connections, found.connections_max = 120, 65536
        snapshots.append(found)
    return snapshots


def _add_verdict(found: Snapshot) -> None:
    found.barred, found.barred_code = (0, decision.ACTIVE) if found.here else (1, decision.ELSEWHERE)
    found.barred_why = decision.REASONS[found.barred_code]
