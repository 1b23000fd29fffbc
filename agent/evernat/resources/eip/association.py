# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Model an Elastic IP's association, which decides which node is active. No I/O."""

from __future__ import annotations

from evernat.resources.eip import claim_tags

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping


# Error text for an Elastic IP that is associated outside the cluster.
OUTSIDE_CLUSTER_MESSAGE = "it was moved to an address outside this cluster"
# Results of Association.location(). FOREIGN is an address outside the cluster.
HERE, WITH_PEER, UNASSOCIATED, FOREIGN = "this node", "the peer", "unassociated", "foreign"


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

    def location(self, private_ip: str, peer_ip: str) -> str:
        """Return HERE, WITH_PEER, UNASSOCIATED or FOREIGN. The cluster never takes it back from a foreign address."""
        if not self.association_id:
            return UNASSOCIATED
        return {private_ip: HERE, peer_ip: WITH_PEER}.get(self.private_ip, FOREIGN)

    def claimed_for(self, own_id: str, peer_ip: str, now: float) -> float:
        """Return the seconds for which a claim keeps this node from taking the Elastic IP, or 0.

        A claim protects the node that has the address, whichever node wrote it. Overwriting one is therefore harmless.
        `now` is the time that the response reflects, by EC2's clock.
        """
        protects_peer = self.private_ip == peer_ip if self.association_id else claim_tags.author(self.claim) != own_id
        return claim_tags.seconds_left(self.claim, now) if protects_peer else 0.0

    def __str__(self) -> str:
        where = (
            f"is associated with {self.private_ip} of {self.interface_id}"
            if self.association_id
            else "is not associated"
        )
        return f"{self.allocation_id} {where}"


def associate(allocation_id: str, interface_id: str, private_ip: str, from_other: bool = False) -> Mapping[str, str]:
    """Build an AssociateAddress call. It takes only a free address, unless `from_other` is set."""
    return {
        "Action": "AssociateAddress",
        "AllocationId": allocation_id,
        "NetworkInterfaceId": interface_id,
        "PrivateIpAddress": private_ip,
        "AllowReassociation": str(from_other).lower(),
    }
