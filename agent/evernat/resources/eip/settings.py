# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parameters of ocf:evernat:eip, and their values with types."""

from __future__ import annotations

from evernat.kernel.netconfig import OwnLink
from evernat.pacemaker.ocf import parameter
from evernat.resources import settings as common_settings
from evernat.util import parsers


class Settings(common_settings.Settings):
    allocation_id: str = parameter(
        "Allocation id of the Elastic IP, such as eipalloc-0123456789abcdef0.",
        parsers.aws_id("eipalloc"),
        required=True,
        unique=True,
    )
    public_ip: str = parameter(
        "The Elastic IP itself. Both hosts track the clients' connections with it, so that they fit either host.",
        parsers.ipv4,
        required=True,
    )
    route_tables: list[str] | None = parameter(
        "Ids of the clients' route tables, separated by commas. Their default routes lead to the host that serves."
        " Empty: the Elastic IP has no clients yet.",
        parsers.list_of(parsers.aws_id("rtb")),
        reloadable=True,
    )
    mark: int = parameter(
        "Mark of the clients' packets, from 1 to 255, as the rules of the data path set it.",
        parsers.integer(1, 255),
        required=True,
    )
    interface_id: str = parameter(
        "Id of this host's network interface for the clients. It differs by host.", parsers.aws_id("eni"), required=True
    )
    mac_address: str = parameter("MAC address of that interface. It differs by host.", parsers.mac, required=True)
    private_ip: str = parameter(
        "Address of that interface to which the Elastic IP leads while this host serves. It differs by host.",
        parsers.ipv4,
        required=True,
    )
    peer_ip: str = parameter(
        "The same of the other host. It answers while that one serves. It differs by host.",
        parsers.ipv4,
        required=True,
        reloadable=True,
    )
    subnet: tuple[str, int] = parameter(
        "CIDR block of that interface's subnet. It differs by host.", parsers.ipv4_subnet, required=True
    )

    link: int = parameter(
        "Which conntrackd of this host replicates the connections: 1 is conntrackd.service, 2 conntrackd-2.service. It"
        " may differ by host.",
        parsers.integer(1, 2),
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

    def link_config(self) -> OwnLink:
        return OwnLink(*self._link, mark=self.mark, nat_ip=self.public_ip)
