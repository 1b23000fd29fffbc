# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clients' own subnets, beside what they were at earlier looks. No I/O.

A subnet may be closed on purpose, as one for databases. So what a network ACL or a route table keeps back is told only
if it let packets pass before, or if all clients are cut off. After a day it counts as meant.
"""

from __future__ import annotations

from _evernat_core import firewalls, routes
from _evernat_core.drift import NETWORK_ACL, ROUTE, Finding

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from _evernat_core.routes import Raw

MEANT_SECONDS = 86400.0


class SubnetBaseline:
    """When each subnet was last seen with a way to the internet through the pair. Times are monotonic seconds."""

    def __init__(self) -> None:
        self._open: dict[str, float] = {}

    def evaluate(self, tables: Sequence[Raw], acls: Sequence[Raw], clients: Sequence[str], now: float) -> list[Finding]:
        """tables, acls: all of the VPC. clients: ids of the route tables that lead to the pair."""
        subnets = sorted({subnet for each in (*tables, *acls) for subnet in _subnets(each)})
        behind = {subnet: routes.table_of(subnet, tables) for subnet in subnets}
        ours = [subnet for subnet, table in behind.items() if table.get("RouteTableId") in clients]
        closed = {subnet: gaps for subnet in ours if (gaps := firewalls.acl_of_clients(subnet, acls))}
        self._open.update({subnet: now for subnet in ours if subnet not in closed})
        self._open = {subnet: at for subnet, at in self._open.items() if now - at < MEANT_SECONDS and subnet in behind}
        is_all = len(closed) == len(ours)
        found = [
            Finding(NETWORK_ACL, gap.text, cuts_off=True)
            for subnet, gaps in closed.items()
            if is_all or subnet in self._open
            for gap in gaps
        ]
        return [*found, *self._led_away(behind, clients)]

    def _led_away(self, behind: dict[str, Raw], clients: Sequence[str]) -> Iterator[Finding]:
        """Subnets that another route table has taken from the pair, without any way to the internet."""
        for subnet in [*self._open]:
            table = behind[subnet]
            name, led = table.get("RouteTableId"), routes.led_to(table.get("Routes") or ())
            if not name or name in clients:
                continue
            if not routes.leads_nowhere(led):
                del self._open[subnet]  # its clients have another way, and are ours no longer
            else:
                where = f"leads to {led}, which is gone" if led else "has no route for 0.0.0.0/0"
                text = f"{subnet}, whose clients used the pair, is now associated with {name}, which {where}"
                yield Finding(ROUTE, text, cuts_off=True)


def _subnets(raw: Raw) -> Iterator[str]:
    for association in raw.get("Associations") or ():
        if association.get("SubnetId"):
            yield str(association["SubnetId"])
