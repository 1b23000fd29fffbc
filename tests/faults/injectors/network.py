# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into the network between and around the hosts."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal

from lab import faults
from lab.vpc.faults import PARTNERS, LinkKind
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

REPLICATION_PORT = 3780
EVERYTHING = sorted(PARTNERS)
Partner = Literal[tuple(EVERYTHING)]  # type: ignore[misc]


@injector
def cut_ring(
    scene: Scene,
    *,
    way: Literal["both", "from holder", "from standby"] = "both",
    percent: float = 100.0,
    longer_than: int = 0,
) -> Iterator[None]:
    """Drop a share of Corosync's packets, in one or both directions, optionally only above a size."""
    first, second = scene.both if way != "from standby" else reversed(scene.both)
    one_way = way != "both"
    number = scene.lab.fabric.cut(first, second, [faults.RING_PORT], one_way, percent, longer_than)
    try:
        yield
    finally:
        scene.lab.fabric.heal(number)


@injector
def cut_replication(scene: Scene) -> Iterator[None]:
    """Drop conntrackd's packets between the nodes."""
    number = scene.lab.fabric.cut(*scene.both, [REPLICATION_PORT])
    try:
        yield
    finally:
        scene.lab.fabric.heal(number)


@injector
def delay_ring(scene: Scene, *, seconds: float, jitter: float = 0.0, duplicates: float = 0.0) -> Iterator[None]:
    """Delay Corosync's packets, add up to `jitter` seconds, and duplicate a share of them."""
    with faults.ring_delayed(scene.lab, seconds, jitter, duplicates):
        yield


@injector
def isolate(
    scene: Scene,
    instance: str,
    *,
    partners: list[Partner] = EVERYTHING,
    percent: float = 100.0,
    links: LinkKind = "all",
) -> Iterator[None]:
    """Drop packets between the node, or one kind of its links, and ring, api, internet, imds or clients."""
    number = scene.lab.fabric.isolate(instance, partners, percent, links)
    try:
        yield
    finally:
        scene.lab.fabric.heal(number)
