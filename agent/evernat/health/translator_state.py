# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the condition of this node's NAT64 translator from the watcher and from systemd."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, NamedTuple

from evernat.kernel import translator
from evernat.kernel.data_path import REPEATED_REPAIR_COUNT
from evernat.state import nat64
from evernat.util import process

if TYPE_CHECKING:
    from collections.abc import Sequence

SYSTEMCTL_SECONDS = 2.0
STABLE_SECONDS = 60.0  # a translator that has run this long counts as fixed, so that `verify` passes again


class TranslatorState(NamedTuple):
    """The translator's condition.

    problem: why this node cannot translate, or "".
    restarts: those by systemd, which are too quick for the watcher to detect. A manual restart resets the count. None
        if unknown.
    repairs: those by the watcher since the boot, of a hung translator or of missing rules.
    is_unstable: there have been several failures, the last one recently.
    """

    problem: str = ""
    restarts: int | None = 0
    repairs: int = 0
    is_unstable: bool = False


def read(missing: Sequence[str]) -> TranslatorState | None:
    """Return the condition, or None if NAT64 is off or unchecked. `missing` is what the NAT64 data path lacks."""
    health = nat64.read_health()
    if health is None:
        return TranslatorState("; ".join(missing), None) if missing else None
    command = ["systemctl", "show", "--property=NRestarts,ExecMainStartTimestampMonotonic", translator.UNIT]
    lines = (line.partition("=") for line in process.run(command, SYSTEMCTL_SECONDS).stdout.splitlines())
    unit = {name: int(value) for name, _equals, value in lines if value.isdecimal()}
    restarts = unit.get("NRestarts")
    is_repeated = health.is_unstable or (restarts or 0) >= REPEATED_REPAIR_COUNT
    works_since = max(health.since, unit.get("ExecMainStartTimestampMonotonic", 0) / 1e6)
    is_unstable = is_repeated and time.monotonic() - works_since < STABLE_SECONDS
    return TranslatorState(health.problem or "; ".join(missing), restarts, health.repairs, is_unstable)
