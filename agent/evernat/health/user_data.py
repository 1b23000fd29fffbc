# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report that cloud-init has failed on this node, so that the user data may be incomplete. No I/O."""

from __future__ import annotations

from evernat.health.catalog import Trouble
from evernat.state.cloud_init import OUTSIDE_MODULES

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from evernat.health.snapshot import Snapshot


def find(snapshot: Snapshot) -> Iterator[Trouble]:
    if not snapshot.cloud_init_failures:
        return
    modules = [name for name in snapshot.cloud_init_failures if name != OUTSIDE_MODULES]
    where = f" in {', '.join(modules)}" if modules else ""
    message = f"{snapshot.name or 'this node'}: cloud-init has failed{where}"
    yield Trouble("cloud-init", snapshot.name, message, harm="the instance may lack what its user data sets up")
