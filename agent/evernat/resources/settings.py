# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Declare the parameters that the OCF agents `eni` and `eip` share. The descriptions appear in their meta-data."""

from __future__ import annotations

from _evernat_core.agent_parameters import PARSERS
from evernat.kernel.netconfig import LinkConfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import parameter

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Settings(ocf.Settings):
    """The parsed parameters common to both agents. Subclasses add those of the floating ENI or the Elastic IP.

    An omitted parameter without a default is None. The stop action tolerates invalid parameters, so in that action
    any of them may be None.
    """

    interface_id: str
    mac_address: str
    private_ip: str
    subnet: tuple[str, int]  # network address and prefix length
    link = 1  # which conntrackd replicates the connections: 1 is conntrackd.service, 2 is conntrackd-2.service
    region: str = parameter("AWS region.", PARSERS["region"], required=True)
    gateway: str | None = parameter(
        "Router of the subnet. Empty: the first address of the subnet.", PARSERS["gateway"], reloadable=False
    )
    endpoint: str | None = parameter(
        "URL of the EC2 API. Empty: the regional endpoint, https://ec2.REGION.amazonaws.com", PARSERS["endpoint"]
    )
    instance_id: str | None = parameter(
        "EC2 instance ID of this node. Empty: read from DMI or from the instance metadata service (version 2).",
        PARSERS["instance_id"],
    )
    route_table: int = parameter(
        "Number of the ENI's own routing table.", PARSERS["route_table"], default="100", reloadable=False
    )
    rule_priority: int = parameter(
        "Priority of the routing rules that select the ENI's table.",
        PARSERS["rule_priority"],
        default="100",
        reloadable=False,
    )
    fencing: bool = parameter(
        "True if the cluster fences (stonith-enabled=true). A node outside this partition is then known to be off."
        " A start therefore forces the detach at once, without a probe, hold-down or grace period.",
        PARSERS["fencing"],
        default="false",
    )
    replication: bool = parameter(
        "True if conntrackd runs on both nodes. A start then writes the replica of the peer's connections to"
        " the kernel before the link comes up, so that they survive.",
        PARSERS["replication"],
        default="false",
    )
    data_path: str | None = parameter(
        "Absolute path of the command that manages firewall rules and sysctl settings. Its check subcommand lists"
        " what is missing and exits with 1; apply restores it. The command runs if the rules or settings"
        " have changed since its last successful check. Empty: only IP forwarding and a SNAT rule are checked.",
        PARSERS["data_path"],
    )
    repair: bool = parameter(
        "Whether a recurring monitor on the active node restores what is missing: the ENI's link, address, routes and"
        " routing rules, and what the data_path command lists. False: every fault fails the monitor.",
        PARSERS["repair"],
        default="true",
    )

    @property
    def service_id(self) -> str:
        """The AWS ID of the floating ENI or the Elastic IP, used in the names of lock and state files."""
        raise NotImplementedError

    @property
    def named(self) -> dict[str, str]:
        """The service ID as a log field."""
        raise NotImplementedError

    @property
    def addresses(self) -> list[str]:
        """The identifiers to show to users in addition to the Elastic IP."""
        return []

    @property
    def ip_elsewhere(self) -> str:
        """The address that answers pings while the peer is active."""
        raise NotImplementedError

    @property
    def _link(self) -> tuple[Any, ...]:
        return self.mac_address, self.private_ip, self.subnet, self.gateway, self.route_table, self.rule_priority

    def link_config(self) -> LinkConfig:
        """Return the network configuration that this node needs while it is active."""
        return LinkConfig(*self._link)
