# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parameters of the OCF agent ocf:evernat:watch, with their types, defaults and help texts.

The agent runs the "watcher", a daemon that pings the ENI that carries client traffic. The watcher sets a node attribute
(BARRED by default) while this node must not take over.
"""

from __future__ import annotations

from _evernat_core.agent_parameters import PARSERS
from evernat.pacemaker import ocf
from evernat.pacemaker.names import BARRED, Service
from evernat.pacemaker.ocf import parameter


class Settings(ocf.Settings):
    """The parsed parameters. Unset ones are None. In the stop action, invalid ones are None too."""

    mac_address: str = parameter("MAC address of the ENI.", PARSERS["mac_address"], required=True)
    private_ip: str = parameter("Primary private IPv4 address of the ENI.", PARSERS["private_ip"], required=True)
    region: str = parameter("AWS region.", PARSERS["region"], required=True)
    endpoint: str | None = parameter(
        "URL of the EC2 API, to which a TCP connection must be possible. Empty: the region's own,"
        " https://ec2.REGION.amazonaws.com",
        PARSERS["endpoint"],
    )
    attribute: str = parameter(
        "Name of the node attribute.", PARSERS["attribute"], default=BARRED, unique=True, reloadable=False
    )
    interval_ms: int = parameter("Time between two probes, in milliseconds.", PARSERS["interval_ms"], default="100")
    probes: int = parameter(
        "Number of unanswered probes in a row after which the ENI counts as down, while the peer responds.",
        PARSERS["probes"],
        default="3",
    )
    hosts: list[str] | None = parameter(
        "The primary private IPv4 addresses of the cluster nodes, separated by commas. They are probed too. If a"
        " node responds but the ENI does not, the node has released it. If neither does, the node is down or paused.",
        PARSERS["hosts"],
    )
    patience_ms: int = parameter(
        "Milliseconds for which the ENI and the peer must both be silent before the ENI counts as down. A value just"
        " below Corosync's detection time does not delay a failover.",
        PARSERS["patience_ms"],
        default="1200",
    )
    replication: bool = parameter(
        "True if conntrackd runs on both nodes. The node attribute replica is then 1 if this node has all connections"
        " of its peer, else 0.",
        PARSERS["replication"],
        default="false",
    )
    interface_id: str | None = parameter(
        "ID of the ENI, for the drift check. Empty: no drift check.", PARSERS["interface_id"]
    )
    check_interval: int = parameter(
        "Seconds between drift checks of the ENI in EC2 by the active node: source/dest check,"
        " DeleteOnTermination, Elastic IP, security groups, routes. The monitor of the agent eip or eni reports"
        " differences. 0: never.",
        PARSERS["check_interval"],
        default="0",
    )
    elastic_ip: str | None = parameter(
        "Allocation ID of the ENI's Elastic IP, eipalloc-... Empty: not checked.", PARSERS["elastic_ip"]
    )
    security_groups: list[str] | None = parameter(
        "IDs of the ENI's security groups, separated by commas. Empty: not checked.",
        PARSERS["security_groups"],
    )
    route_tables: list[str] | None = parameter(
        "IDs of the route tables whose default route points to the ENI, separated by commas. Empty: not checked.",
        PARSERS["route_tables"],
    )
    repair_drift: list[str] | None = parameter(
        "Any of source_dest_check, delete_on_termination, elastic_ip and route, separated by commas. The node's IAM"
        " role needs the matching permissions. Empty: differences are only reported.",
        PARSERS["repair_drift"],
    )
    data_path: str | None = parameter(
        "The data path command, as for eip and eni. This agent runs it on the standby.", PARSERS["data_path"]
    )
    repair: bool = parameter(
        "Whether this agent's monitor restores what the data path command finds missing on the standby."
        " The same applies to NAT64 on any node. False: faults are only reported.",
        PARSERS["repair"],
        default="true",
    )
    path_failover: bool = parameter(
        "Whether the active node fails over if its clients get no replies, a trace confirms that, and the"
        " standby reaches the internet. A node that has failed is tried again only while no client can connect."
        " False: that is only reported. This does not affect path_targets.",
        PARSERS["path_failover"],
        default="true",
    )
    path_targets: list[tuple[str, int]] | None = parameter(
        "Servers on the internet as NAME:PORT, separated by commas, to which both nodes open TCP connections every 2"
        " seconds. The active node uses the ENI's address, the standby its primary link. If only the active node"
        " has lost all of them, it releases the ENI, unless the standby has failed too. Empty: no such connections.",
        PARSERS["path_targets"],
    )
    path_holddown: int = parameter(
        "For this many seconds after taking the ENI, a node keeps it even if no target responds.",
        PARSERS["path_holddown"],
        default="600",
    )
    peer_ip: str | None = parameter(
        "With the agent eip: the address on which the peer responds while it is active. It"
        " differs per node, as private_ip and interface_id do. Empty: private_ip itself moves.",
        PARSERS["peer_ip"],
    )
    peer_interface_id: str | None = parameter(
        "With the agent eip: the peer's interface_id. The active node repoints the routes that target it.",
        PARSERS["peer_interface_id"],
    )
    public_ip: str | None = parameter("With the agent eip: the Elastic IP address.", PARSERS["public_ip"])
    mark: int | None = parameter(
        "With the agent eip: the firewall mark of the clients' packets, as configured for that agent.",
        PARSERS["mark"],
    )
    link: int = parameter(
        "The number of the conntrackd that replicates the service's connections, as configured for the agent eip.",
        PARSERS["link"],
        default="1",
    )
    home_after: int = parameter(
        "Seconds for which this node must have been ready to take over before it requests failback of its own"
        " clients' egress IP. 0: never.",
        PARSERS["home_after"],
        default="0",
    )

    @property
    def service_id(self) -> str | None:
        """The ID that the agent `eip` or `eni` uses for the service: the allocation ID or the ENI ID."""
        return self.elastic_ip if self.peer_ip else self.interface_id

    @property
    def service(self) -> Service:
        """The service's names in Pacemaker. Its own is the suffix of its attribute names."""
        return Service(self.attribute_like("")[1:])

    @property
    def ip_elsewhere(self) -> str:
        """The address that replies to probes while the peer is active."""
        return self.peer_ip or self.private_ip

    def attribute_like(self, name: str) -> str:
        """Return the attribute `name` with this watcher's suffix, such as replica-nat-a for barred-nat-a."""
        return name + self.attribute[len(BARRED) :] if self.attribute.startswith(BARRED) else name

    @property
    def checks_drift(self) -> bool:
        return bool(self.interface_id and self.check_interval)
