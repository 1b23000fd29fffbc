# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect client subnets that have lost internet access since an earlier scan of the VPC. Used by vpc_path.py; no I/O.

A subnet may be isolated on purpose, for example for databases. A blocking network ACL or route table is therefore
reported only if the subnet had access before, or if all clients are cut off.
"""

from __future__ import annotations

from _evernat_core import firewalls, routes
from _evernat_core.drift import CLIENT_SETUP, NETWORK_ACL, Finding

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from _evernat_core.routes import AwsObject

EXPIRY_SECONDS = 86400.0  # after a day without access, a subnet counts as intentionally isolated


class SubnetBaseline:
    """The time at which each subnet last had internet access through the cluster, in monotonic seconds."""

    def __init__(self) -> None:
        self._last_open: dict[str, float] = {}

    def evaluate(
        self,
        tables: Sequence[AwsObject],
        acls: Sequence[AwsObject],
        clients: Sequence[str],
        now: float,
        ipv6_only: Sequence[str] = (),
    ) -> list[Finding]:
        """Update the baseline and return findings for the subnets that are cut off.

        tables, acls: all route tables and network ACLs of the VPC.
        clients: the IDs of the route tables that point to the cluster.
        ipv6_only: subnets to skip, because they need no IPv4 access.
        """
        table_by_subnet = {
            name: table for name, table in tables_by_subnet(tables, acls).items() if name not in ipv6_only
        }
        client_subnets = [subnet for subnet, table in table_by_subnet.items() if table.get("RouteTableId") in clients]
        blocked = {subnet: gaps for subnet in client_subnets if (gaps := firewalls.acl_of_clients(subnet, acls))}
        self._last_open.update({subnet: now for subnet in client_subnets if subnet not in blocked})
        self._last_open = {
            subnet: at
            for subnet, at in self._last_open.items()
            if now - at < EXPIRY_SECONDS and subnet in table_by_subnet
        }
        all_blocked = len(blocked) == len(client_subnets)
        acl_findings = [
            Finding(NETWORK_ACL, gap.text, cuts_off=True)
            for subnet, gaps in blocked.items()
            if all_blocked or subnet in self._last_open
            for gap in gaps
        ]
        return [*acl_findings, *self._reassociated(table_by_subnet, clients)]

    def _reassociated(self, table_by_subnet: dict[str, AwsObject], clients: Sequence[str]) -> Iterator[Finding]:
        """Yield findings for client subnets that were moved to a route table without a working default route."""
        for subnet in [*self._last_open]:
            table = table_by_subnet[subnet]
            name, target = table.get("RouteTableId"), routes.default_route_target(table.get("Routes") or ())
            if not name or name in clients:
                continue
            if not routes.leads_nowhere(target):
                del self._last_open[subnet]  # the subnet has another route and no longer uses the cluster
            else:
                where = f"points to {target} (a blackhole)" if target else "has no route for 0.0.0.0/0"
                text = f"{subnet}, whose clients used the cluster, is now associated with {name}, which {where}"
                yield Finding(CLIENT_SETUP, text, cuts_off=True)


def tables_by_subnet(tables: Sequence[AwsObject], acls: Sequence[AwsObject]) -> dict[str, AwsObject]:
    """Return each subnet's route table. The network ACLs also list the subnets that use the main table implicitly."""
    subnets = sorted({subnet for each in (*tables, *acls) for subnet in _subnets(each)})
    return {subnet: routes.table_of(subnet, tables) for subnet in subnets}


def _subnets(raw: AwsObject) -> Iterator[str]:
    for association in raw.get("Associations") or ():
        if association.get("SubnetId"):
            yield str(association["SubnetId"])
