# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Declare the parameters of the OCF agent ocf:evernat:eni.

The agent attaches the floating ENI, which carries the NAT traffic, to the active node. The descriptions below appear in
the output of its meta-data action.
"""

from __future__ import annotations

from _evernat_core.agent_parameters import PARSERS
from evernat.pacemaker.ocf import parameter
from evernat.resources import settings as common_settings


class Settings(common_settings.Settings):
    """The parsed parameters of a floating ENI resource."""

    interface_id: str = parameter(
        "ID of the ENI, such as eni-0123456789abcdef0.", PARSERS["interface_id"], required=True, unique=True
    )
    mac_address: str = parameter(
        "MAC address of the ENI. It moves with the ENI, so it shows which node has the ENI.",
        PARSERS["mac_address"],
        required=True,
    )
    private_ip: str = parameter("Primary private IPv4 address of the ENI.", PARSERS["private_ip"], required=True)
    subnet: tuple[str, int] = parameter("CIDR block of the ENI's subnet.", PARSERS["subnet"], required=True)
    device_index: int = parameter(
        "Device index to try first on this node. The next free one is used if it is in use.",
        PARSERS["device_index"],
        default="1",
    )
    detach_grace: int = parameter(
        "Seconds that the detach from an unresponsive node may take before it is forced, once.",
        PARSERS["detach_grace"],
        default="5",
    )
    holddown: int = parameter(
        "Seconds for which a new attachment to the peer is left alone, even if the peer does not answer yet.",
        PARSERS["holddown"],
        default="10",
    )

    @property
    def service_id(self) -> str:
        """The ID that identifies this resource in the names of lock and state files."""
        return self.interface_id

    @property
    def named(self) -> dict[str, str]:
        """The log field that identifies this resource."""
        return {"eni": self.interface_id}

    @property
    def addresses(self) -> list[str]:
        """The identifiers to show to users in addition to the Elastic IP."""
        return [self.interface_id, self.private_ip]

    @property
    def ip_elsewhere(self) -> str:
        return self.private_ip
