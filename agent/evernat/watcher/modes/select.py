# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the topology-specific code for the watcher, the daemon on each node that probes the peer.

In a single-AZ cluster, a failover moves an ENI (eni.py). In a multi-AZ cluster, it moves an Elastic IP (eip.py).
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
    build_components: create the parts of the daemon that depend on the topology.
    """
    if settings.peer_ip:  # set only in a multi-AZ cluster
        from evernat.watcher.modes import eip

        return eip
    from evernat.watcher.modes import eni

    return eni
