# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the failover method's code for the watcher, the daemon on each node that probes the peer.

A failover moves either a floating ENI (eni.py) or an Elastic IP (eip.py).
"""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType

    from evernat.watcher.settings import Settings


def mode_of(settings: Settings) -> ModuleType:
    """Return the module `eip` or `eni`. Both define these functions:

    is_here: return whether this node is active.
    dry_run_takeover: check that EC2 would allow a failover to this node.
    may_repair: return whether the drift check may write the Elastic IP or a route now.
    build_components: create the parts of the daemon that depend on the failover method.
    """
    if settings.peer_ip:  # set only with Elastic IP failover
        from evernat.watcher.modes import eip

        return eip
    from evernat.watcher.modes import eni

    return eni
