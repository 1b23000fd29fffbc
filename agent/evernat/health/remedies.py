# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the fix for a problem. fixes.py and _evernat_core/problems.py have the texts. No I/O."""

from __future__ import annotations

from _evernat_core.drift import CUT_OFF, kinds_of
from _evernat_core.problems import KINDS
from evernat.health import fixes, reports, takeover
from evernat.health.catalog import Trouble

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster

BOOT_SECONDS = 60.0  # time for a node to join the cluster after a boot


def default(kind: str, tool: str) -> str:
    return fixes.BY_KIND[tool].get(kind, KINDS[kind].fix)


def port_names(snapshot: Snapshot) -> dict[str, str]:
    """Return the placeholders for the replication ports. With three or more nodes, each node has its own port."""
    return {"port": "ports" if "-" in snapshot.sync_ports else "port", "ports": snapshot.sync_ports}


def choose(trouble: Trouble, snapshot: Snapshot) -> None:
    """Set the default fix for a problem's kind, or a better one if waiting suffices or the default would not help."""
    names = {**vars(snapshot.service), **port_names(snapshot), "host": trouble.host or "HOST"}
    names["key"] = fixes.OTHER_KEY[snapshot.tool]
    trouble.remedy = trouble.remedy or default(trouble.kind, snapshot.tool).format(**names)
    if trouble.kind in ("no-cluster", "no-quorum") and snapshot.uptime < BOOT_SECONDS:
        trouble.passes = True
        trouble.remedy = f"wait: this node has just booted; it should be in the cluster within {BOOT_SECONDS:.0f} s"
    elif trouble.passes and takeover.is_joining(snapshot, trouble.host):
        trouble.remedy = f"wait: {trouble.host} is joining, which takes up to {takeover.JOINING_SECONDS:.0f} s"
    elif trouble.kind == "replication" and snapshot.blocked_by and not snapshot.no_replication:
        chains = " and ".join(f"'{chain}'" for chain in snapshot.blocked_by)
        ports = "{port} {ports}".format(**names)
        trouble.remedy = f"allow UDP {ports} (router_sync_port) from the other node in {chains} of the local firewall"
    elif trouble.kind == "broken" and snapshot.cluster and snapshot.cluster.is_maintained:
        trouble.remedy = f"{for_maintenance(snapshot.cluster)}: Pacemaker repairs nothing until then"


def for_maintenance(pair: Cluster) -> str:
    if not pair.is_unmanaged:
        return KINDS["maintenance"].fix
    command = f"crm_resource --resource {pair.service.resource} --meta --delete-parameter is-managed"
    return f"once the work is done, run {command}"


def remedy_in_aws(cuts: Sequence[str], tool: str) -> str:
    """Return the fix for `cut-off` findings. Redeploying does not repair unmanaged resources such as network ACLs."""
    if all(map(reports.needs_manual_fix, cuts)):
        return fixes.NOT_MANAGED[tool]
    return _for_findings(cuts, tool, default(CUT_OFF, tool))


def for_drift(found: Sequence[str], tool: str) -> str:
    """Return the fix for findings that do not block client traffic."""
    if all(map(reports.needs_manual_fix, found)):
        return fixes.ALLOW_IN_AWS
    return _for_findings(found, tool, default("drift", tool))


def _for_findings(found: Sequence[str], tool: str, deploy: str) -> str:
    """Return the fix `deploy` together with the steps that a deployment leaves to the user."""
    kinds = set(kinds_of("; ".join(found)))
    manual = [step for kind, step in fixes.INSTEAD_OF_DEPLOYING[tool].items() if kind in kinds]
    if manual and kinds <= fixes.INSTEAD_OF_DEPLOYING[tool].keys():
        return "; ".join(manual)
    further = [step for kind, step in fixes.FURTHER_STEPS[tool].items() if kind in kinds]
    return "; ".join([*manual, deploy, *further])
