# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parameters that an agent has whatever it moves, and their values with types."""

from __future__ import annotations

from evernat.kernel.netconfig import LinkConfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import parameter
from evernat.util import parsers

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Settings(ocf.Settings):
    """Each kind of service adds what it moves, and says by which names it is known.

    A parameter that was not given is None. A stop takes what it gets: there any other may be None, too.
    """

    interface_id: str
    mac_address: str
    private_ip: str
    subnet: tuple[str, int]
    link = 1  # the number of the conntrackd that replicates the connections
    region: str = parameter("AWS region.", parsers.region, required=True)
    gateway: str | None = parameter(
        "Router of the subnet. Empty: the first address of the subnet.", parsers.ipv4, reloadable=False
    )
    endpoint: str | None = parameter(
        "URL of the EC2 API. Empty: the region's own, https://ec2.REGION.amazonaws.com", parsers.http_url
    )
    instance_id: str | None = parameter(
        "EC2 instance id of this host. Empty: read by DMI, or from the instance metadata service (version 2).",
        parsers.aws_id("i"),
    )
    route_table: int = parameter(
        "Number of the ENI's own routing table.", parsers.integer(1, 2**31 - 1), default="100", reloadable=False
    )
    rule_priority: int = parameter(
        "Priority of the routing rules that lead to the ENI's table.",
        parsers.integer(1, 32765),
        default="100",
        reloadable=False,
    )
    fencing: bool = parameter(
        "True if the cluster fences (stonith-enabled=true). A holder outside of this partition is then certainly off."
        " So a start forces the detach at once, without a probe, hold-down or grace.",
        parsers.boolean,
        default="false",
    )
    replication: bool = parameter(
        "True if conntrackd runs on both hosts. A start then writes the replica of the other host's connections to"
        " the kernel before the link comes up, so that they survive.",
        parsers.boolean,
        default="false",
    )
    data_path: str | None = parameter(
        "Absolute path of a command for all rules and kernel switches of this host. With the argument check it lists"
        " what is missing and exits with 1, with apply it restores that. It is run if the kernel's rules or switches"
        " have changed since its last good answer. Empty: only IP forwarding and a SNAT rule are checked.",
        parsers.command,
    )
    repair: bool = parameter(
        "Whether a recurring monitor on the active host restores what is missing: the ENI's link, address, routes and"
        " routing rules, and what the command of the data path lists. False: each fault is a failure.",
        parsers.boolean,
        default="true",
    )

    @property
    def service_id(self) -> str:
        """By which AWS knows what moves between the hosts; locks and notes have it in their names."""
        raise NotImplementedError

    @property
    def named(self) -> dict[str, str]:
        """The same for a log line."""
        raise NotImplementedError

    @property
    def addresses(self) -> list[str]:
        """By which people know it, beside the Elastic IP."""
        return []

    @property
    def ip_elsewhere(self) -> str:
        """The address that answers while another host serves."""
        raise NotImplementedError

    @property
    def _link(self) -> tuple[Any, ...]:
        return self.mac_address, self.private_ip, self.subnet, self.gateway, self.route_table, self.rule_priority

    def link_config(self) -> LinkConfig:
        """What this host's kernel is to have while it serves."""
        return LinkConfig(*self._link)
