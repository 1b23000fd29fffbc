# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject power and CPU faults into a host."""

from __future__ import annotations

from collections.abc import Iterator

from lab import faults
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

BUSY_SECONDS = 600.0  # the busy loops exit after this time even without cleanup


@injector
def power_cut(scene: Scene, instance: str) -> Iterator[None]:
    """Cut the node's power, and boot it at the end."""
    scene.lab.power_cut(instance)
    try:
        yield
    finally:
        scene.lab.power_on(instance)


@injector
def reboot(scene: Scene, instance: str) -> Iterator[None]:
    """Crash the node and boot it at once, as `reboot -f` does."""
    scene.lab.power_cut(instance)
    scene.lab.power_on(instance)
    yield


@injector
def freeze(scene: Scene, instance: str) -> Iterator[None]:
    """Freeze user space. The kernel continues to forward."""
    with faults.frozen(scene.lab, instance):
        yield


@injector
def pause(scene: Scene, instance: str) -> Iterator[None]:
    """Pause the whole instance: freeze user space and drop its packets."""
    with faults.paused(scene.lab, instance):
        yield


@injector
def throttle(scene: Scene, instance: str) -> Iterator[None]:
    """Limit the node to a tenth of a CPU, and start a process that competes for it."""
    with faults.throttled(scene.lab, instance, BUSY_SECONDS):
        yield


@injector
def starve(scene: Scene, instance: str) -> Iterator[None]:
    """Limit the node to 3% of a CPU, with 20 busy loops. An action may then need more than its timeout."""
    with faults.throttled(scene.lab, instance, BUSY_SECONDS, share=0.03, loops=20):
        yield


@injector
def busy(scene: Scene, instance: str) -> Iterator[None]:
    """Run a busy loop on every core."""
    with faults.busy([scene.lab.hosts[instance]], BUSY_SECONDS):
        yield


@injector
def out_of_memory(scene: Scene, instance: str) -> Iterator[None]:
    """Exhaust the node's memory, so that the OOM killer runs repeatedly."""
    with faults.out_of_memory(scene.lab.hosts[instance], BUSY_SECONDS):
        yield
