# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recorded Pacemaker output of two healthy clusters: one with a floating ENI and one in two Availability Zones."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from evernat.health import saved_config
from evernat.health.snapshot import Snapshot
from evernat.pacemaker import cluster
from evernat.watcher import decision

RECORDED = Path(__file__).parent / "recordings"
MONITOR, CIB = ((RECORDED / f"{name}.xml").read_text() for name in ("crm_mon", "cib"))
ZONES_MONITOR, ZONES_CIB = ((RECORDED / f"zones_{name}.xml").read_text() for name in ("crm_mon", "cib"))


def seen(here: str = "nat-a", monitor: str = MONITOR, cib: str = CIB) -> Snapshot:
    """Return the snapshot of a healthy node with a floating ENI."""
    found = Snapshot()
    found.cluster = cluster.parse(monitor, cib)
    found.cluster.takers = {name: True for name in found.cluster.hosts if name != found.cluster.holder}
    found.cluster_name, found.name = found.cluster.name, here
    found.settings = saved_config.parse_settings(found.cluster.parameters)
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
        found.cluster_name, found.name = found.cluster.name, here
        found.settings = saved_config.parse_settings(found.cluster.parameters, service)
        found.elastic_ip = found.cluster.parameters["public_ip"]
        found.here = here == service.name
        _add_verdict(found)
        found.connections, found.connections_max = 120, 65536
        snapshots.append(found)
    return snapshots


def _add_verdict(found: Snapshot) -> None:
    found.barred, found.barred_code = (0, decision.ACTIVE) if found.here else (1, decision.ELSEWHERE)
    found.barred_why = decision.REASONS[found.barred_code]


NOW = 1_800_000_000.0


def changed(here: str = "nat-a", pair: Any = (), a: Any = (), b: Any = (), **own: Any) -> Snapshot:
    """Return the snapshot of a healthy cluster with nat-a active, with changes to the cluster, nodes or this node."""
    found = seen(here)
    vars(found).update({"at": NOW, "uptime": 86400.0, **own})
    vars(found.cluster).update({"since": NOW - 3600, **dict(pair)})
    vars(found.cluster.hosts["nat-a"]).update(a)
    vars(found.cluster.hosts["nat-b"]).update(b)
    return found


STATISTICS = """cache internal:
current active connections:\t           3
connections created:\t\t          11\tfailed:\t           0
connections updated:\t\t           0\tfailed:\t           0
connections destroyed:\t\t           8\tfailed:\t           0

cache external:
current active connections:\t{flows:12d}
connections created:\t\t       20481\tfailed:\t           0
connections updated:\t\t           0\tfailed:\t           0
connections destroyed:\t\t           0\tfailed:\t           0

traffic processed:
                   0 Bytes                         0 Pckts

UDP traffic (active device=ens5):
                1272 Bytes sent                 1264 Bytes recv
                  80 Pckts sent {received:20d} Pckts recv
                   0 Error send                    0 Error recv

message tracking:
                   0 Malformed msgs                    0 Lost msgs
"""
