# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into EC2 and IMDS responses."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import fields
from typing import Any, Literal

from lab.aws.faults import IMDS, KINDS, Fault
from lab.aws.settings import AwsSettings
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

Kind = Literal[KINDS]  # type: ignore[valid-type]
Setting = Literal[tuple(field.name for field in fields(AwsSettings))]  # type: ignore[misc]


@injector
def api(
    scene: Scene,
    instance: str,
    *,
    what: Kind,
    action: str | None = None,
    probability: float = 1.0,
    seconds: float = 0.0,
    code: str = "InternalFailure",
    count: int | None = None,
    dry_runs: bool = True,
) -> Iterator[None]:
    """Make this node's EC2 calls fail. `what` is one of the emulator's fault kinds.

    A `count` is meant for the calls of a failover. The drift check's dry runs would use it up, so they are then exempt,
    as they are with `dry_runs: false`.
    """
    faults = scene.lab.aws.faults
    spared = bool(count) or not dry_runs
    number = faults.add(Fault(what, action, instance, count, probability, seconds, code, spares_dry_runs=spared))
    try:
        yield
    finally:
        faults.remove(number)


@injector
def imds(scene: Scene, instance: str, *, what: Kind, probability: float = 1.0, seconds: float = 0.0) -> Iterator[None]:
    """Make this node's instance metadata requests fail."""
    faults = scene.lab.aws.faults
    number = faults.add(Fault(what, IMDS, instance, probability=probability, seconds=seconds))
    try:
        yield
    finally:
        faults.remove(number)


@injector
def setting(scene: Scene, *, name: Setting, value: Any) -> Iterator[None]:
    """Change a setting of the emulator, such as stale_reads or dead_detach."""
    settings = scene.lab.aws.settings
    before = getattr(settings, name)
    setattr(settings, name, value)
    try:
        yield
    finally:
        setattr(settings, name, before)
