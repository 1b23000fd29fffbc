# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interpret the watcher's findings, as stored on this node or joined in a peer's monitor message. No I/O."""

from __future__ import annotations

from _evernat_core import drift
from evernat.watcher import legacy_state


def cuts_off(stored: str) -> bool:
    """Return whether any of the findings blocks client traffic."""
    return f"{drift.CUT_OFF}: " in stored or (not drift.kinds_of(stored) and legacy_state.cuts_off(stored))


def needs_manual_fix(stored: str) -> bool:
    """Return whether any of the findings concerns a resource that a deployment does not change."""
    kinds = drift.kinds_of(stored)
    return any(kind in drift.UNMANAGED_KINDS for kind in kinds) if kinds else legacy_state.is_unmanaged(stored)


def message(stored: str, prefix: str = drift.CUT_OFF) -> str:
    """Return the text without its codes, for a line that already names the kind of problem, `prefix`."""
    return drift.without_kinds(stored).replace(f"{prefix}: ", "")
