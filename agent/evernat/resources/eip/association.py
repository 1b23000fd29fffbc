# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Model an Elastic IP's association and choose the next step of a failover, for mover.py. No I/O.

The association in EC2 decides which node is active. To take over, a node removes the association that it has read, and
then creates its own. If two nodes race, exactly one wins, as in a compare-and-swap: DisassociateAddress removes only
the given association ID, and AssociateAddress fails while the address is in use.
"""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection, Mapping


# Error text for an Elastic IP that is associated outside the cluster.
OUTSIDE_CLUSTER_MESSAGE = "it was moved to an address outside this cluster"
# Results of next_step(): already associated here, take it over, read it again, lost the race.
# The values appear in the debug log as the field `step`.
ALREADY_HERE, TAKE_OVER, REREAD, LOST_RACE = "here", "take", "read again", "lost"


class Association:
    """The state of the Elastic IP in one DescribeAddresses response.

    association_id: empty if the address is not associated.
    claim: the tag value that holds the active node's lease, which blocks a takeover during a network partition.
    mark: the tag value that holds a timestamp, which shows how fresh this response is. See claim_tags.py for both.
    """

    def __init__(
        self,
        allocation_id: str,
        association_id: str = "",
        interface_id: str = "",
        private_ip: str = "",
        instance_id: str = "",
        claim: str = "",
        mark: str = "",
    ) -> None:
        self.allocation_id = allocation_id
        self.association_id = association_id
        self.interface_id = interface_id
        self.private_ip = private_ip
        self.instance_id = instance_id
        self.claim = claim
        self.mark = mark

    def leads_to(self, interface_id: str, private_ip: str) -> bool:
        return bool(self.association_id) and (self.interface_id, self.private_ip) == (interface_id, private_ip)

    def is_elsewhere(self, addresses: Collection[str]) -> bool:
        """Return whether it is associated with a private IP outside `addresses`. Such a move is never undone."""
        return bool(self.association_id) and self.private_ip not in addresses

    def __str__(self) -> str:
        where = (
            f"is associated with {self.private_ip} of {self.interface_id}"
            if self.association_id
            else "is not associated"
        )
        return f"{self.allocation_id} {where}"


def next_step(seen: Association, is_here: bool, first_id: str | None, reads: int) -> str:
    """Choose the next step after a read of the association.

    first_id: the association ID of the first read, the only one that is ever removed; None on the first read.
    reads: consecutive reads that showed this association. A single read may be stale and show an earlier holder.
    """
    if is_here:
        return ALREADY_HERE
    if first_id is None or seen.association_id in ("", first_id):
        return TAKE_OVER
    return REREAD if reads < 2 else LOST_RACE


def associate(allocation_id: str, interface_id: str, private_ip: str, from_other: bool = False) -> Mapping[str, str]:
    """Build an AssociateAddress call. It takes only a free address, unless `from_other` is set for a switchover."""
    return {
        "Action": "AssociateAddress",
        "AllocationId": allocation_id,
        "NetworkInterfaceId": interface_id,
        "PrivateIpAddress": private_ip,
        "AllowReassociation": str(from_other).lower(),
    }


def default_route(action: str, table: str, interface_id: str) -> Mapping[str, str]:
    """Build the ReplaceRoute or CreateRoute call that points a table's default route at an ENI."""
    return {
        "Action": action,
        "RouteTableId": table,
        "DestinationCidrBlock": "0.0.0.0/0",
        "NetworkInterfaceId": interface_id,
    }
