# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject power and CPU faults into a host."""

from __future__ import annotations

from collections.abc import Iterator

from scene import Scene

from injectors.registry import injector
from lab import faults

BUSY_SECONDS = 600.0  # endless loops end by themselves after this, also if nobody heals them


@injector
def power_cut(scene: Scene, instance: str) -> Iterator[None]:
    """The host has no power while the block lasts; it boots at the end."""
    scene.lab.power_cut(instance)
    try:
        yield
    finally:
        scene.lab.power_on(instance)


@injector
def reboot(scene: Scene, instance: str) -> Iterator[None]:
    """The host falls over and boots at once, as after `reboot -f`."""
    scene.lab.power_cut(instance)
    scene.lab.power_on(instance)
    yield


@injector
def freeze(scene: Scene, instance: str) -> Iterator[None]:
    """User space stands still; the kernel goes on forwarding."""
    with faults.frozen(scene.lab, instance):
        yield


@injector
def pause(scene: Scene, instance: str) -> Iterator[None]:
    """The whole machine stands still: user space, and the kernel on the network."""
    with faults.paused(scene.lab, instance):
        yield


@injector
def throttle(scene: Scene, instance: str) -> Iterator[None]:
    """A tenth of one CPU, and something on the host that would use all."""
    with faults.throttled(scene.lab, instance, BUSY_SECONDS):
        yield


@injector
def busy(scene: Scene, instance: str) -> Iterator[None]:
    """Endless loops on every core."""
    with faults.busy([scene.lab.hosts[instance]], BUSY_SECONDS):
        yield


@injector
def out_of_memory(scene: Scene, instance: str) -> Iterator[None]:
    """Programs take all the memory that the host has, and its kernel kills some process, again and again."""
    with faults.out_of_memory(scene.lab.hosts[instance], BUSY_SECONDS):
        yield
