# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A detected problem ("trouble"), and the names of the kinds that several modules use.

_evernat_core/problems.py has the table of all kinds.
"""

from __future__ import annotations

from _evernat_core import problems

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.names import Service


CRITICAL, WARNING, INFO = problems.CRITICAL, problems.WARNING, problems.INFO
UNSERVED = "unserved"  # the kind for a cluster without an active node
ELSEWHERE = "elsewhere"  # the kind that summarizes a problem that another node reports about itself
EVENTS = "events"  # the kind for undelivered events; it affects neither NAT nor failover
EGRESS_DOWN, EGRESS = "egress-down", "egress"  # the egress filter blocks allowed traffic, or has a lesser problem
NAT64_DOWN, NAT64 = "nat64-down", "nat64"  # the active node does not translate IPv6, or NAT64 has a lesser problem
BYPASS, CUTOVER = "bypass", "cutover"  # clients use NAT gateways, or have yet to be switched to the cluster
PATCHING, PATCH_FAILED = "patching", "patch-failed"  # a node is being patched, or the last patch run went wrong
ALARMS, SESSION_MANAGER = "alarms", "session-manager"


class Trouble:
    """One detected problem, with its severity and fix.

    host: the affected node; empty for the whole cluster.
    message, harm: the fact and its consequence.
    remedy: the fix; empty selects the default for the kind.
    alone: the services that are left without a standby.
    passes: the problem may clear by itself within moments.
    service: the affected service with Elastic IP failover; empty for a problem of the cluster or of a node.
    """

    def __init__(self, kind: str, host: str, message: str, remedy: str = "", harm: str = "") -> None:
        self.kind = kind
        self.host = host
        self.message = message
        self.harm = harm
        self.alone: list[Service] = []
        self.level = problems.KINDS[kind].severity
        self.remedy = remedy
        self.passes = problems.KINDS[kind].is_transient
        self.service = ""

    def blocks(self, operation: str) -> bool:
        return problems.blocks(self.kind, operation)

    def concerns(self, name: str) -> bool:
        """Return whether this is a problem of that node, or of the whole cluster."""
        return self.host in ("", name)

    @property
    def text(self) -> str:
        homes = " and ".join(service.name for service in self.alone)
        alone = (
            f"no standby could take over {f'the clients of {homes}' if homes else 'the floating ENI'}"
            if self.alone
            else ""
        )
        return ": ".join(filter(None, (self.message, self.harm or alone)))
