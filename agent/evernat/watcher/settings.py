# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parameters of ocf:evernat:watch, and their values with types."""

from __future__ import annotations

from evernat.pacemaker import ocf
from evernat.pacemaker.names import BARRED
from evernat.pacemaker.ocf import parameter
from evernat.util import parsers


def _repairable(text: str) -> str:
    from _evernat_core import drift  # only where something may be put right

    if text not in drift.REPAIRABLE:
        raise ValueError(f"not a list of any of {', '.join(drift.REPAIRABLE)}")
    return text


class Settings(ocf.Settings):
    """A parameter that was not given is None. A stop takes what it gets: there any other may be None, too."""

    mac_address: str = parameter("MAC address of the ENI.", parsers.mac, required=True)
    private_ip: str = parameter("Primary private IPv4 address of the ENI.", parsers.ipv4, required=True)
    region: str = parameter("AWS region.", parsers.region, required=True)
    endpoint: str | None = parameter(
        "URL of the EC2 API, to which a TCP connection must be possible. Empty: the region's own,"
        " https://ec2.REGION.amazonaws.com",
        parsers.http_url,
    )
    attribute: str = parameter(
        "Name of the node attribute.", parsers.word, default=BARRED, unique=True, reloadable=False
    )
    interval_ms: int = parameter("Time between two probes, in milliseconds.", parsers.integer(50, 10000), default="100")
    probes: int = parameter(
        "Number of unanswered probes in a row after which the ENI counts as silent, while its host answers.",
        parsers.integer(1, 100),
        default="3",
    )
    hosts: list[str] | None = parameter(
        "The primary private IPv4 addresses of the cluster's hosts, separated by commas. They are probed too. If a"
        " host answers but the ENI does not, the host has given the ENI up. If both are silent, it is off or paused.",
        parsers.list_of(parsers.ipv4),
    )
    patience_ms: int = parameter(
        "Milliseconds for which the ENI and its host must both be silent until the ENI counts as silent. A value just"
        " below Corosync's detection time does not delay a failover.",
        parsers.integer(0, 600000),
        default="1200",
    )
    replication: bool = parameter(
        "True if conntrackd runs on both hosts. The node attribute replica is then 1 if this host has all connections"
        " of the other one, else 0.",
        parsers.boolean,
        default="false",
    )
    interface_id: str | None = parameter(
        "Id of the ENI, for the slow check. Empty: there is none.", parsers.aws_id("eni")
    )
    check_interval: int = parameter(
        "Seconds between two checks of the ENI in EC2 by the host that has it: source/dest check,"
        " DeleteOnTermination, Elastic IP, security groups, routes. The monitor of the resource eni reports"
        " differences. 0: never.",
        parsers.integer(0, 86400),
        default="0",
    )
    elastic_ip: str | None = parameter(
        "Allocation id of the ENI's Elastic IP, eipalloc-... Empty: not checked.", parsers.aws_id("eipalloc")
    )
    security_groups: list[str] | None = parameter(
        "Ids of the ENI's security groups, separated by commas. Empty: not checked.",
        parsers.list_of(parsers.aws_id("sg")),
    )
    route_tables: list[str] | None = parameter(
        "Ids of the route tables whose default route leads to the ENI, separated by commas. Empty: not checked.",
        parsers.list_of(parsers.aws_id("rtb")),
    )
    repair_drift: list[str] | None = parameter(
        "Any of source_dest_check, delete_on_termination, elastic_ip and route, separated by commas. The host's IAM"
        " role needs the rights. Empty: differences are only reported.",
        parsers.list_of(_repairable),
    )
    data_path: str | None = parameter(
        "The same command as eni's. This agent runs it on the host without the ENI.", parsers.command
    )
    repair: bool = parameter(
        "Whether this agent's monitor restores what the command of the data path finds missing on the host without"
        " the ENI. False: it only reports that.",
        parsers.boolean,
        default="true",
    )
    path_targets: list[tuple[str, int]] | None = parameter(
        "Servers on the internet as NAME:PORT, separated by commas, to which both hosts open TCP connections every 2"
        " seconds. The host with the ENI uses its address, the other one the primary link. If only the host with the"
        " ENI has lost all of them, it gives the ENI up, once. Empty: the internet is not tested.",
        parsers.list_of(parsers.server),
    )
    path_holddown: int = parameter(
        "For this many seconds after taking the ENI, a host keeps it even if no target answers.",
        parsers.integer(0, 86400),
        default="600",
    )
    peer_ip: str | None = parameter(
        "For a service that the agent eip keeps: the address by which the other host answers while it serves. It"
        " differs by host, as private_ip and interface_id do. Empty: private_ip itself moves.",
        parsers.ipv4,
    )
    public_ip: str | None = parameter("The Elastic IP of a service that the agent eip keeps.", parsers.ipv4)
    mark: int | None = parameter(
        "For a service that the agent eip keeps: the mark of its clients' packets, as that agent has it.",
        parsers.integer(1, 255),
    )
    link: int = parameter(
        "The number of the conntrackd that replicates the service's connections, as the agent eip has it.",
        parsers.integer(1, 2),
        default="1",
    )
    home_after: int = parameter(
        "Seconds for which this host must have been able to serve until it asks for the service of its own clients"
        " back, by a planned move. 0: never.",
        parsers.integer(0, 86400),
        default="0",
    )

    @property
    def service_id(self) -> str | None:
        """As the agent that keeps the service has it."""
        return self.elastic_ip if self.peer_ip else self.interface_id

    @property
    def ip_elsewhere(self) -> str:
        """The address that answers while another host serves."""
        return self.peer_ip or self.private_ip

    def attribute_like(self, name: str) -> str:
        """The name of another attribute of the same watcher: replica-nat-a beside barred-nat-a."""
        return name + self.attribute[len(BARRED) :] if self.attribute.startswith(BARRED) else name

    @property
    def checks_drift(self) -> bool:
        return bool(self.interface_id and self.check_interval)
