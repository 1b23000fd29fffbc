# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the subnets that are routed to the cluster with its client list. Used by vpc_path.py; no I/O.

If the playbook `site` has derived the list, a routed subnet without NAT is always a problem. A user's own list may omit
subnets on purpose, so only a newly routed one raises an alert, and only for a limited time.
"""

from __future__ import annotations

from ipaddress import IPv4Network, collapse_addresses

from _evernat_core import routes
from evernat.state.subnets import NOT_APPLIED, NOT_LISTED, UNKNOWN_TABLE, Unserved
from evernat.watcher.checks.subnet_baseline import EXPIRY_SECONDS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
    from typing import Any

    from _evernat_core.drift import Expected
    from _evernat_core.routes import AwsObject

SELF_UPDATE_SECONDS = 300.0  # time for the nodes of a Terraform cluster to add a new subnet by themselves


class RoutedSubnets:
    """The VPC's subnets, each with its CIDR, its route table and the time at which it got that table."""

    network: Any = IPv4Network

    def __init__(self) -> None:
        self._tables: Mapping[str, AwsObject] = {}
        self._cidrs: dict[str, IPv4Network | None] = {}  # None for a subnet without this address family
        self._since: dict[tuple[str, str], float] = {}

    def update(self, tables: Mapping[str, AwsObject], describe: Callable[[], Sequence[AwsObject]], now: float) -> None:
        """Record each subnet's route table. A subnet's CIDR never changes, so `describe` runs only for new subnets."""
        if tables.keys() - self._cidrs.keys():
            self._cidrs = {
                each["SubnetId"]: self.network(cidr) if (cidr := self._cidr_of(each)) else None for each in describe()
            }
        first_seen = now if self._since else float("-inf")
        associations = [(subnet, table.get("RouteTableId", "")) for subnet, table in tables.items()]
        self._tables, self._since = tables, {each: self._since.get(each, first_seen) for each in associations}

    def unserved(
        self, expected: Expected, clients: Sequence[str], auto_tables: Collection[str], now: float, grace: float
    ) -> Iterator[Unserved]:
        """Yield the subnets whose default route leads to this ENI, and that get no NAT.

        auto_tables: the route tables whose subnets should all be clients.
        grace: the seconds for which a newly routed subnet raises no alert.
        """
        networks = [*collapse_addresses(self.network(cidr) for cidr in clients)]
        for subnet, cidr, table, target in self._subnets():
            is_auto = table in auto_tables
            if target != expected.interface_id or any(map(cidr.subnet_of if is_auto else cidr.overlaps, networks)):
                continue
            cause = NOT_APPLIED if is_auto else NOT_LISTED if table in expected.tables else UNKNOWN_TABLE
            is_new = grace <= now - self._since[subnet, table] < EXPIRY_SECONDS
            yield Unserved(subnet, str(cidr), table, cause, is_auto or is_new)

    def clients_in_use(
        self, expected: Expected, clients: Sequence[str], auto_tables: Collection[str], vpc: Collection[IPv4Network]
    ) -> list[str]:
        """Return the client networks that network ACLs and security groups must admit.

        A default network, such as a whole CIDR block of the VPC, counts only if a subnet in it is routed to the
        cluster. In a derived list it stands for the subnets of `auto_tables`, each of which must be admitted.
        """
        routed = {
            cidr: table
            for _subnet, cidr, table, target in self._subnets()
            if table in expected.tables or target == expected.interface_id
        }
        found = []
        for client in clients:
            block = self.network(client)
            inside = [cidr for cidr in sorted(routed) if cidr.overlaps(block)]
            is_default = any(map(block.subnet_of, vpc)) if auto_tables else block in vpc
            if not is_default or not routed:
                found.append(client)
            elif inside:
                found += [str(cidr) for cidr in inside if routed[cidr] in auto_tables] or [client]
        return [*dict.fromkeys(found)]

    def without_addresses(self) -> list[str]:
        """Return the subnets that are known to lack this address family."""
        return [subnet for subnet, cidr in self._cidrs.items() if cidr is None]

    def _cidr_of(self, subnet: AwsObject) -> str | None:
        return subnet.get("CidrBlock")

    def _target_of(self, table: AwsObject) -> str:
        return routes.default_route_target(table.get("Routes") or ())

    def _subnets(self) -> Iterator[tuple[str, IPv4Network, str, str]]:
        """Yield the ID, CIDR, route table and route target of each subnet with this address family."""
        for subnet, table in self._tables.items():
            cidr = self._cidrs.get(subnet)
            if cidr and table:
                yield subnet, cidr, table["RouteTableId"], self._target_of(table)
