# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The named fault injectors that cases use. Each is a context manager that keeps its fault active.

If a fault cannot be reverted (a killed daemon, a detached ENI), leaving the context does nothing, and the cluster must
recover by itself.
"""

from __future__ import annotations

from tests.faults.injectors import (
    account,
    actions,
    agents,
    aws,
    clients,
    daemons,
    datapath,
    disks,
    host,
    network,
    operator,
    playbooks,
    zones,
)
from tests.faults.injectors.daemons import DAEMONS
from tests.faults.injectors.registry import REGISTRY, Injector, fits

__all__ = [
    "DAEMONS",
    "REGISTRY",
    "Injector",
    "account",
    "actions",
    "agents",
    "aws",
    "clients",
    "daemons",
    "datapath",
    "disks",
    "fits",
    "host",
    "network",
    "operator",
    "playbooks",
    "zones",
]
