# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who has the Elastic IP, and the next step to have it here. No I/O.

EC2's association is the arbiter. Disassociate names an association id, and associate is refused while the address is in
use. So "end the association I read, take only what is free" is a compare-and-swap: of two hosts exactly one wins.
"""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection, Mapping


STRANGER = "that is none of this pair's hosts, so somebody has moved it there"
HERE, TAKE, POLL_INTERVAL, LOST = "here", "take", "look again", "lost"


class Association:
    """One read of the Elastic IP. association_id: empty where it leads to nobody.

    claim, mark: what the hosts have written on the address, see claim.py.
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
        """Whether it leads to none of these private addresses. Then somebody has moved it there, and it stays."""
        return bool(self.association_id) and self.private_ip not in addresses

    def __str__(self) -> str:
        where = f"leads to {self.private_ip} of {self.interface_id}" if self.association_id else "leads to nobody"
        return f"{self.allocation_id} {where}"


def next_step(seen: Association, is_here: bool, aimed: str | None, reads: int) -> str:
    """What to do after a read. aimed: the association of the first read, None before it: only this one is ever ended.

    reads: how often in a row this association was read. One read may be old, and show a holder of long ago.
    """
    if is_here:
        return HERE
    if aimed is None or seen.association_id in ("", aimed):
        return TAKE
    return POLL_INTERVAL if reads < 2 else LOST


def associate(allocation_id: str, interface_id: str, private_ip: str, from_other: bool = False) -> Mapping[str, str]:
    """The call that takes the address if it is free; also from another host, if that one gives it up by plan."""
    return {
        "Action": "AssociateAddress",
        "AllocationId": allocation_id,
        "NetworkInterfaceId": interface_id,
        "PrivateIpAddress": private_ip,
        "AllowReassociation": str(from_other).lower(),
    }


def default_route(action: str, table: str, interface_id: str) -> Mapping[str, str]:
    """The call that has a table's default route lead to an interface. action: ReplaceRoute or CreateRoute."""
    return {
        "Action": action,
        "RouteTableId": table,
        "DestinationCidrBlock": "0.0.0.0/0",
        "NetworkInterfaceId": interface_id,
    }
