# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Declare the parameters of ocf:evernat:eip, the Pacemaker agent that moves an Elastic IP between NAT nodes.

The descriptions appear in the agent's meta-data. In them, "clients" are the instances that use the NAT, and the
"data path" is the node's firewall and routing rules.
"""

from __future__ import annotations

from _evernat_core.agent_parameters import PARSERS
from evernat.kernel.netconfig import PermanentLinkConfig
from evernat.pacemaker.ocf import parameter
from evernat.resources import settings as common_settings


class Settings(common_settings.Settings):
    """The parsed parameters of one Elastic IP resource."""

    allocation_id: str = parameter(
        "Allocation ID of the Elastic IP, such as eipalloc-0123456789abcdef0.",
        PARSERS["allocation_id"],
        required=True,
        unique=True,
        reloadable=True,
    )
    public_ip: str = parameter(
        "The Elastic IP itself. Both nodes track connections under this address, so entries are valid on either.",
        PARSERS["public_ip"],
        required=True,
        reloadable=True,
    )
    route_tables: list[str] | None = parameter(
        "IDs of the clients' route tables, separated by commas. Their default routes point to the active node."
        " Empty: the Elastic IP has no clients yet.",
        PARSERS["route_tables"],
        reloadable=True,
    )
    mark: int = parameter(
        "Packet mark (1 to 255) that the data path rules set on the clients' packets.",
        PARSERS["mark"],
        required=True,
    )
    interface_id: str = parameter(
        "ID of this node's client-facing network interface. Set per node.", PARSERS["interface_id"], required=True
    )
    mac_address: str = parameter("MAC address of that interface. Set per node.", PARSERS["mac_address"], required=True)
    private_ip: str = parameter(
        "Address on that interface that gets the Elastic IP while this node is active. Set per node.",
        PARSERS["private_ip"],
        required=True,
    )
    peer_ip: str = parameter(
        "The peer's private_ip, which answers pings while the peer is active. Set per node.",
        PARSERS["peer_ip"],
        required=True,
        reloadable=True,
    )
    subnet: tuple[str, int] = parameter(
        "CIDR block of that interface's subnet. Set per node.", PARSERS["subnet"], required=True
    )

    link: int = parameter(
        "The conntrackd that replicates the connections: 1 is conntrackd.service, 2 conntrackd-2.service. It"
        " may differ per node.",
        PARSERS["link"],
        default="1",
    )

    @property
    def service_id(self) -> str:
        return self.allocation_id

    @property
    def named(self) -> dict[str, str]:
        return {"eip": self.allocation_id}

    @property
    def ip_elsewhere(self) -> str:
        return self.peer_ip

    def link_config(self) -> PermanentLinkConfig:
        return PermanentLinkConfig(*self._link, mark=self.mark, nat_ip=self.public_ip)
