# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the watcher's mode: one floating ENI, or an Elastic IP per Availability Zone."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType

    from evernat.watcher.settings import Settings


def mode_of(settings: Settings) -> ModuleType:
    """Return the module `eip` or `eni`. Both define `is_here`, `dry_run_takeover` and `build_components`."""
    if settings.peer_ip:
        from evernat.watcher.modes import eip

        return eip
    from evernat.watcher.modes import eni

    return eni
